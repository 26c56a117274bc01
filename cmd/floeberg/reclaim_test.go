package main

import (
	"fmt"
	"testing"
)

func TestReclaimPurgesDroppedTables(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, namespace := range []string{"a", "a.b", "c"} {
		n.says(t, exitDone, "namespace create "+namespace)
	}
	for _, name := range [][2]string{{"a", "b"}, {"a", "t"}, {"a", "t"}, {"c", "t"}} {
		n.newTable(t, name[0], name[1])
		n.says(t, exitDone, "table drop "+name[0]+"."+name[1]+" --yes")
	}
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "reclaim --yes", "nothing to purge", "left out: 4 tables", "less than 30d ago")
	n.says(t, exitDone, "reclaim a.b --older-than 0s --yes", "nothing to purge")
	n.says(t, exitDone, "reclaim a --older-than 0s --dry-run", "a.t", "just now", "total: 3 tables", "moved to another catalog")
	n.says(t, exitUsage, "reclaim a --older-than 0s", "--yes")
	n.says(t, exitUsage, "reclaim --older-than -1h", "--older-than")
	n.says(t, exitDone, "reclaim a --older-than 0s --yes", "purged 3 tables")
	n.says(t, exitDone, "table show a.t")

	var left struct {
		Tables []struct {
			Path        []string `json:"path"`
			Undroppable bool     `json:"undroppable"`
		} `json:"tables"`
	}
	n.asJSON(t, &left, "reclaim", "--older-than", "0s", "--dry-run")
	if len(left.Tables) != 1 || fmt.Sprint(left.Tables[0].Path) != "[c t]" || !left.Tables[0].Undroppable {
		t.Errorf("left are %+v, want c.t", left)
	}
}
