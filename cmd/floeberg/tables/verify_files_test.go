package tables_test

import (
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestVerifyPrintsARepairThatWorks(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	first := n.CreateAgedTable(t)
	repair := func(lost, flags, says string) {
		t.Helper()
		if err := os.Remove(lost); err != nil {
			t.Fatal(err)
		}
		n.Expect(t, clitest.ExitFailed, "table verify --all", lost+" is missing", says, "1 of 1 tables are damaged")
		n.Expect(t, clitest.ExitDone, "cluster status", "table a.t in warehouse default is damaged")
		if !n.HasMetric(t, "floeberg_damaged_tables 1") || !n.HasMetric(t, "floeberg_maintenance_stuck_tables 0") {
			t.Error("the metrics must count the table as damaged only")
		}
		stdout, _ := n.Run(t, clitest.ExitFailed, "table", "verify", "a.t")
		_, line, _ := strings.Cut(stdout, "  floeberg ")
		line, _, _ = strings.Cut(line, "#")
		n.Expect(t, clitest.ExitDone, line+flags)
		await.True(t, "the alert to end", func() bool { return n.HasMetric(t, "floeberg_damaged_tables 0") })
		n.Expect(t, clitest.ExitDone, "table verify a.t", "matches", "older snapshot")
	}
	repair(strings.Replace(first, "snap-1", "snap-2", 1), "--yes", "removes the commits after")
	var v tables.Verification
	n.RunJSON(t, &v, "table", "verify", "a.t", "--files=false")
	repair(strings.TrimPrefix(v.MetadataLocation, "file://"), "", "no row is lost")
	n.RunJSON(t, &v, "table", "verify", "a.t", "--files=false")
	if err := os.Truncate(strings.TrimPrefix(v.MetadataLocation, "file://"), 10); err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitFailed, "table verify a.t", "no row is lost")
	n.Expect(t, clitest.ExitDone, "cluster status", "is no valid metadata file")
	repair(first, "--yes", "removes ALL rows")
}

func TestVerifySparesMainIfOnlyATagIsDamaged(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	if err := os.Remove(n.CreateAgedTable(t)); err != nil {
		t.Fatal(err)
	}
	n.Post(t, "/v1/default/namespaces/a/tables/t", `{"requirements":[],"updates":[{"action":"set-snapshot-ref","ref-name":"audit","type":"tag","snapshot-id":1}]}`)
	n.Expect(t, clitest.ExitFailed, "table verify a.t", "# a.t: main is intact", "tags with an engine: audit")
}
