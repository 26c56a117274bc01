package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// says runs a command that must end with an exit code, and print some texts.
func (n *served) says(t *testing.T, code int, line string, texts ...string) {
	t.Helper()
	stdout, stderr := n.run(t, code, strings.Fields(line)...)
	for _, text := range texts {
		if !strings.Contains(stdout+stderr, text) {
			t.Errorf("%s: no %q in\n%s%s", line, text, stdout, stderr)
		}
	}
}

func (n *served) newestPointInTime(t *testing.T) string {
	t.Helper()
	var h management.History
	n.asJSON(t, &h, "history", "show")
	return fmt.Sprint("r", h.NewestRevision)
}

func (n *served) newTable(t *testing.T, namespace, name string) {
	t.Helper()
	n.post(t, "/v1/default/namespaces/"+namespace+"/tables", `{"name":"`+name+`","schema":`+ordersSchema+`}`)
}

func TestUndropCommands(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.says(t, exitDone, "namespace create a.b")
	n.newTable(t, "a%1Fb", "t")
	n.newTable(t, "a", "u")
	n.says(t, exitDone, "table drop a.b.t --yes", "floeberg table undrop a.b.t")
	n.says(t, exitDone, "warehouse update default --purge-delay 7d", "7d")
	n.says(t, exitDone, "table drop a.u --purge --yes", "floeberg table undrop a.u")
	n.says(t, exitDone, "namespace drop a.b --yes")
	n.says(t, exitDone, "namespace drop a --yes")
	n.says(t, exitDone, "table list --dropped", "a.b.t", "then purged")
	n.says(t, exitFailed, "table undrop a.u", "Namespace does not exist")
	n.says(t, exitDone, "namespace undrop a --recursive --since 1h --as c", "namespace c is back", "table c.b.t is back", "table c.u is back")
	n.says(t, exitUsage, "table drop c.u --now --yes", "--purge")
	if _, stderr := n.run(t, exitDone, "table", "drop", "c.u", "--purge", "--now", "--yes"); stderr != "" {
		t.Errorf("after a purge without the delay: %s", stderr)
	}
	n.says(t, exitFailed, "table undrop c.u", "No dropped table")
	n.says(t, exitDone, "task list", "c.u")
}

func TestUndoAndEventCommands(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "first")
	n.says(t, exitDone, "search first", "a.first")
	good := n.newestPointInTime(t)
	n.says(t, exitDone, "table rename a.first a.second")
	n.newTable(t, "a", "third")
	n.post(t, "/v1/default/namespaces/a/tables/second", `{"requirements":[],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":7,"sequence-number":1,"timestamp-ms":1,"manifest-list":"file://`+n.root+`/a/list","summary":{"operation":"append","added-records":"3"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":7}]}`)
	bad := n.newestPointInTime(t)
	n.says(t, exitDone, "search second", "a.second")
	n.says(t, exitDone, "table history a.second --limit 2", "append +3 rows", "from a.first", "older changes")
	n.says(t, exitDone, "table wait a.second --since "+good, "update-table", "append +3 rows")
	n.says(t, exitFailed, "table wait a.second --for 50ms", "got no snapshot")
	n.says(t, exitDone, "undo a --dry-run --to "+good, "gets its name back from a.second", "is dropped", "--unchanged-since ")
	n.says(t, exitFailed, "undo a --yes --unchanged-since "+good[1:]+" --to "+good, "has changed since")
	n.says(t, exitDone, "undo a --yes --to "+good, "to take that back: floeberg undo a --to r")
	n.says(t, exitDone, "undo a --yes --to "+good, "nothing to undo")
	if stdout, _ := n.run(t, exitDone, "search", "a", "--output", "json"); !strings.Contains(stdout, "first") || strings.Contains(stdout, "second") || strings.Contains(stdout, "third") {
		t.Errorf("the search has not followed the undo: %s", stdout)
	}
	n.says(t, exitDone, "table list --warehouse default@"+bad, "a.second", "a.third")
	n.says(t, exitDone, "events a.third --since 1h", "create-table", "drop-table")
	n.says(t, exitDone, "history set --max-age 30d --max-mb 2", "30d", "2 MB")
	n.says(t, exitDone, "history forget --yes", "0.0 MB")
	n.says(t, exitFailed, "undo a --yes --to "+bad, "oldest")
	n.says(t, exitDone, "cluster status", "oldest moment")
}
