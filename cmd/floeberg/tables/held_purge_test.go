package tables_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestOwnerLearnsThatAPurgeIsHeld(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	list := n.CreateAgedTable(t)
	intact, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	clitest.EditFile(t, list, func(string) string { return "damaged" })
	n.RunAll(t, "namespace create crm", "grant own crm --to group:crm")
	n.CreateTable(t, "crm", "first")
	n.CreateTable(t, "crm", "people")
	owner, stranger := n.WithNewKey(t, "owner", "crm"), n.WithNewKey(t, "stranger", "others")
	n.RunAll(t, "grant read a --to group:others")
	held := func(n *clitest.Node) (list []management.Dropped) {
		n.RunJSON(t, &list, "table", "list", "--dropped")
		return list
	}

	owner.Expect(t, clitest.ExitDone, "table drop crm.first --purge --now --yes")
	await.True(t, "the hold", func() bool { return len(held(owner)) == 1 })
	for _, line := range []string{"table drop crm.people --purge --now --yes", "table list --dropped"} {
		stdout, stderr := owner.RunLine(t, clitest.ExitDone, line)
		if !strings.Contains(stderr, "is on hold: another table can't be read") || strings.Contains(stdout+stderr, "a.t") {
			t.Errorf("%s prints:\n%s%s", line, stdout, stderr)
		}
	}
	n.ExpectStatus(t, 400, "GET", "/management/v1/warehouses/default/dropped?kind=view&purging=true", "")
	if list := held(stranger); len(list) > 0 {
		t.Errorf("another team sees %+v", list)
	}
	n.Expect(t, clitest.ExitDone, "cluster status", "table a.t in warehouse default can't be read", "floeberg table release-hold a.t --warehouse default")
	owner.Expect(t, clitest.ExitFailed, "table release-hold a.t --yes")
	n.Expect(t, clitest.ExitDone, "table verify a.t", "holds the deletion of files in its warehouse", "snap-1.avro")

	clitest.EditFile(t, list, func(string) string { return string(intact) })
	if stdout, _ := n.RunLine(t, clitest.ExitDone, "table verify a.t"); strings.Contains(stdout, "holds") {
		t.Errorf("after the repair, table verify prints:\n%s", stdout)
	}
	await.True(t, "the purges to continue", func() bool { return len(held(owner)) == 0 })
}

func TestStatusNamesTheCommandThatEndsTheHoldOfADroppedTable(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	list := n.CreateAgedTable(t)
	clitest.EditFile(t, list, func(string) string { return "damaged" })
	n.CreateTable(t, "a", "gone")
	n.RunAll(t, "grant write a --to group:jobs", "table drop a.t --yes", "table drop a.gone --purge --now --yes")
	var line string
	await.True(t, "the hold", func() bool {
		stdout, _ := n.RunLine(t, clitest.ExitDone, "cluster status")
		line = regexp.MustCompile(`table release-hold a\.t --warehouse default --id \S+`).FindString(stdout)
		return line != ""
	})
	n.WithNewKey(t, "job", "jobs").Expect(t, clitest.ExitFailed, line+" --yes")
	n.Expect(t, clitest.ExitDone, line+" --yes", "no longer holds")
	n.Expect(t, clitest.ExitFailed, line+" --yes", "holds no deletion")
	n.Expect(t, clitest.ExitDone, "table list --dropped", "a.t")
	if _, err := os.Stat(list); err != nil {
		t.Errorf("the table has lost a file: %v", err)
	}
}
