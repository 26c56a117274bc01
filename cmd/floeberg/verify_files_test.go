package main

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// reportsMetric reports whether the metrics have a line.
func (n *served) reportsMetric(t *testing.T, line string) bool {
	t.Helper()
	_, metrics := request(t, testKey, http.MethodGet, n.url+"/metrics", "")
	return strings.Contains(metrics, "\n"+line+"\n")
}

func TestVerifyPrintsARepairThatWorks(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	first := n.agedTable(t)
	repair := func(lost, flags, says string) {
		t.Helper()
		if err := os.Remove(lost); err != nil {
			t.Fatal(err)
		}
		n.says(t, exitFailed, "table verify --all", lost+" is missing", says, "1 of 1 tables are damaged")
		n.says(t, exitDone, "cluster status", "table a.t in warehouse default is damaged")
		if !n.reportsMetric(t, "floeberg_damaged_tables 1") || !n.reportsMetric(t, "floeberg_maintenance_stuck_tables 0") {
			t.Error("the metrics must count the table as damaged only")
		}
		stdout, _ := n.run(t, exitFailed, "table", "verify", "a.t")
		_, line, _ := strings.Cut(stdout, "  floeberg ")
		line, _, _ = strings.Cut(line, "#")
		n.says(t, exitDone, line+flags)
		await.True(t, "the alert to end", func() bool { return n.reportsMetric(t, "floeberg_damaged_tables 0") })
		n.says(t, exitDone, "table verify a.t", "matches", "older snapshot")
	}
	repair(strings.Replace(first, "snap-1", "snap-2", 1), "--yes", "removes the commits after")
	var v tables.Verification
	n.asJSON(t, &v, "table", "verify", "a.t", "--files=false")
	repair(strings.TrimPrefix(v.MetadataLocation, "file://"), "", "no row is lost")
	n.asJSON(t, &v, "table", "verify", "a.t", "--files=false")
	if err := os.Truncate(strings.TrimPrefix(v.MetadataLocation, "file://"), 10); err != nil {
		t.Fatal(err)
	}
	n.says(t, exitFailed, "table verify a.t", "no row is lost")
	n.says(t, exitDone, "cluster status", "is no valid metadata file")
	repair(first, "--yes", "removes ALL rows")
}

func TestVerifySparesMainIfOnlyATagIsDamaged(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	if err := os.Remove(n.agedTable(t)); err != nil {
		t.Fatal(err)
	}
	n.post(t, "/v1/default/namespaces/a/tables/t", `{"requirements":[],"updates":[{"action":"set-snapshot-ref","ref-name":"audit","type":"tag","snapshot-id":1}]}`)
	n.says(t, exitFailed, "table verify a.t", "# a.t: main is intact", "tags with an engine: audit")
}
