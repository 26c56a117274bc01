package tables_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestAdoptManyTables(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	for _, namespace := range []string{"a", "a.b", "c"} {
		n.Expect(t, clitest.ExitDone, "namespace create "+namespace)
		n.CreateTable(t, strings.ReplaceAll(namespace, ".", "%1F"), "t")
		var table client.Table
		n.RunJSON(t, &table, "table", "show", namespace+".t")
		n.Expect(t, clitest.ExitDone, fmt.Sprintf("table drop %s.t --yes", namespace))
		n.Expect(t, clitest.ExitDone, fmt.Sprintf("table register %s.t %s", namespace, table.MetadataLocation))
	}
	n.CreateTable(t, "a", "own")
	n.Expect(t, clitest.ExitUsage, "table maintain --adopt", "--warehouse")
	n.Expect(t, clitest.ExitUsage, "table maintain a", "a namespace and a name")
	n.Expect(t, clitest.ExitUsage, "table maintain a --adopt --only expire", "starts no run")
	n.Expect(t, clitest.ExitFailed, "table maintain nothing --adopt", "does not exist")
	n.Expect(t, clitest.ExitDone, "table maintain a --adopt --dry-run", "would adopt  a.b.t", "would adopt 2 tables; 1 needed no adoption")
	n.Expect(t, clitest.ExitDone, "table maintain a.b --adopt", "adopted  a.b.t", "adopted 1 table; 0 needed")
	n.Expect(t, clitest.ExitDone, "table maintain a.b.t --only expire", "expired 0 snapshots")

	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", "owner", "--group", "reader")
	policy := filepath.Join(t.TempDir(), "policy")
	err := os.WriteFile(policy, []byte(`permit (principal, action == Floeberg::Action::"MaintainTable", resource in Floeberg::Namespace::"default/c");`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitDone, "policy update "+policy+" --warehouse default --yes")
	code, stdout, stderr := clitest.Command(t, "table", "maintain", "--adopt", "--warehouse", "default", "--addr", n.URL, "--key", key.Key)
	if code != clitest.ExitFailed || !strings.Contains(stdout, "adopted  c.t") || !strings.Contains(stdout, "failed   a.t") ||
		!strings.Contains(stderr, "3 of 4 tables could not be adopted") {
		t.Errorf("with the right to one table, the exit code is %d:\n%s%s", code, stdout, stderr)
	}
	await.True(t, "the audit record of the adoption", func() bool {
		stdout, _ := n.Run(t, clitest.ExitDone, "audit", "list", "--resource", "c.t", "--changes")
		return strings.Contains(stdout, "MaintainTable")
	})
	var result tables.Adoptions
	n.RunJSON(t, &result, "table", "maintain", "--adopt", "--warehouse", "default")
	if len(result.Adopted) != 1 || result.Adopted[0].Namespace.String() != "a" || result.NotNeeded != 3 {
		t.Errorf("the last adoption has %+v", result)
	}
}

// registerAgain turns a.t into a registered table.
func registerAgain(t *testing.T, n *clitest.Node) {
	t.Helper()
	var table client.Table
	n.RunJSON(t, &table, "table", "show", "a.t")
	n.RunAll(t, "table unregister a.t --yes", "table register a.t "+table.MetadataLocation)
}

// registerAged returns a node whose table a.t is registered, and has a snapshot that is due to expire.
func registerAged(t *testing.T, settings ...string) (n *clitest.Node, snapshots func() int) {
	t.Helper()
	n = clitest.StartNode(t, settings...)
	n.CreateAgedTable(t)
	registerAgain(t, n)
	return n, func() int {
		var table client.Table
		n.RunJSON(t, &table, "table", "show", "a.t")
		return table.SnapshotCount
	}
}

func TestAdoptStartsNoRun(t *testing.T) {
	t.Parallel()
	n, snapshots := registerAged(t)
	before := snapshots()
	n.Expect(t, clitest.ExitUsage, "table maintain a.t --adopt --force", "starts no run without --only")
	n.Expect(t, clitest.ExitFailed, "table maintain a.missing --adopt", "does not exist")
	n.Expect(t, clitest.ExitFailed, "table maintain a.t --adopt --only nothing", "must have some of")
	n.Expect(t, clitest.ExitDone, "table maintain a.t --adopt --dry-run", "would adopt 1 table")
	stdout, stderr := n.RunLine(t, clitest.ExitDone, "table maintain a.t --adopt")
	if !strings.Contains(stdout, "adopted 1 table") || stderr != "" {
		t.Errorf("without maintenance, the adoption says:\n%s%s", stdout, stderr)
	}
	n.Expect(t, clitest.ExitDone, "table maintain a.t --adopt", "1 needed no adoption")
	if tasks, _ := n.RunLine(t, clitest.ExitDone, "task list"); snapshots() != before || strings.Contains(tasks, "maintain") {
		t.Errorf("%d of %d snapshots are left after the tasks:\n%s", snapshots(), before, tasks)
	}
	n.Expect(t, clitest.ExitDone, "table maintain a.t --adopt --only expire", "expired 1 snapshot")
}

func TestAdoptWarnsOfExpiry(t *testing.T) {
	t.Parallel()
	const warning = "it can expire the old snapshots of an adopted table"
	n, _ := registerAged(t, "warehouse-maintenance", "all")
	n.Expect(t, clitest.ExitDone, "table maintain a --adopt --dry-run", "on for tables such as a.t", warning, "NAMESPACE --warehouse default", "has its own")
	n.Expect(t, clitest.ExitDone, "table maintain a.t --adopt --dry-run", warning, "floeberg table update a.t --property floeberg.maintenance=off")
	n.RunAll(t, "table update a.t --property floeberg.maintenance=compact")
	if _, stderr := n.RunLine(t, clitest.ExitDone, "table maintain a.t --adopt --dry-run"); stderr != "" {
		t.Errorf("without the part expire: %s", stderr)
	}
	n.RunAll(t, "table update a.t --property floeberg.maintenance=expire")
	n.Expect(t, clitest.ExitDone, "table maintain a.t --adopt --only manifests", warning, "nothing to merge")
}
