package main

import (
	"strings"
	"testing"
)

func TestMissingNameLeadsBack(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table rename a.t a.u")
	n.says(t, exitFailed, "table show a.t", "Table does not exist", "renamed it to a.u", "floeberg undo a.t")
	n.says(t, exitDone, "table drop a.u --yes")
	n.says(t, exitFailed, "table show a.u", "Table does not exist", "comes back with: floeberg table undrop a.u")
	n.says(t, exitDone, "namespace drop a --yes")
	n.says(t, exitFailed, "table list a", "floeberg namespace undrop a")
	n.says(t, exitDone, "history forget --yes")
	if _, stderr := n.run(t, exitFailed, "table", "show", "a.u"); strings.Contains(stderr, "undrop") {
		t.Errorf("after the history was erased: %s", stderr)
	}
}

func TestMisplacedCommandsNameTheRightOne(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"undrop a.t": "floeberg table undrop a.t", "undrop table a.t": "floeberg table undrop a.t", "undrop": "floeberg table undrop NAME",
		"table undo a.t": "floeberg undo a.t", "table undo a.t --to 10m": "floeberg undo a.t", "history a.t": "floeberg table history a.t",
		"namespace history a": "floeberg events a", "history shwo": "did you mean show",
	} {
		if code, _, stderr := command(t, strings.Fields(line)...); code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
	}
}

func TestWaitFollowsTheRowsOfAName(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.write(t, "t", 1, `"operation":"append"`)
	since := n.newestMoment(t)
	n.write(t, "t", 2, `"operation":"replace"`)
	n.swap(t, "t")
	n.says(t, exitDone, "table wait a.t --since "+since, "rename-table", "from a.t__tmp")
}
