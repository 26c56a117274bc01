package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestUndoSaysWhatIsNotBack(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	for _, name := range []string{"lost", "upgraded", "renamed"} {
		n.newTable(t, "a", name)
	}
	good := n.newestPointInTime(t)
	n.post(t, "/v1/default/namespaces/a/tables/upgraded", `{"requirements":[],"updates":[{"action":"upgrade-format-version","format-version":3}]}`)
	n.says(t, exitDone, "undo a.upgraded --yes --before "+n.lastChange(t, "a.upgraded"), "nothing was changed", "kept: a.upgraded (format version 3)")
	n.says(t, exitDone, "table drop a.lost --purge --yes")
	n.says(t, exitDone, "table rename a.renamed a.other")
	n.says(t, exitUsage, "undo a --before 10m", "use --to")
	n.says(t, exitUsage, "undo a --before r3 --to r2", "exclude each other")
	n.says(t, exitDone, "undo a --dry-run --to "+good, "ROWS AFTER", "not back: a.lost")
	n.says(t, exitFailed, "undo a --yes --to "+good, "nothing was changed", "not back: a.lost", "--partial")
	n.says(t, exitDone, "table show a.other")
	stdout, _ := n.run(t, exitDone, "undo", "a", "--yes", "--partial", "--to", good)
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if last := lines[len(lines)-1]; !strings.HasPrefix(last, "undone in part; not back: a.lost; kept: a.upgraded (format version 3); to take that back") {
		t.Error(last)
	}
	n.says(t, exitDone, "table show a.renamed")
}

func TestUndoByOnePrincipalFailsIfItSkipsATable(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "alone")
	n.newTable(t, "a", "shared")
	var key struct{ Key string }
	n.asJSON(t, &key, "key", "create", "leaked", "--group", "writer")
	good := n.newestPointInTime(t)
	for _, name := range []string{"a.alone", "a.shared"} {
		if code, _, stderr := command(t, "table", "rename", name, name+"2", "--addr", n.url, "--key", key.Key); code != exitDone {
			t.Fatal(stderr)
		}
	}
	n.says(t, exitDone, "table rename a.shared2 a.shared3")
	n.says(t, exitFailed, "undo a --yes --by leaked --to "+good, "undone in part; not back: a.shared")
	n.says(t, exitDone, "table list", "a.shared3")
	n.says(t, exitFailed, "table show a.alone2")
}

// lastChange returns the revision of a table's last change. The newest revision may be an entry of the node's own.
func (n *served) lastChange(t *testing.T, table string) string {
	t.Helper()
	changes, _ := n.run(t, exitDone, "undo", table)
	return regexp.MustCompile(`\br\d+\b`).FindString(changes)
}
