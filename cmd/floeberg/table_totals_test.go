package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
)

// firstColumn returns the first word of each line.
func firstColumn(table string) string { return regexp.MustCompile(` .*`).ReplaceAllString(table, "") }

// squeezed returns a table with one space between its cells.
func squeezed(table string) string { return regexp.MustCompile(` +`).ReplaceAllString(table, " ") }

func TestRowsAndSizeOfTables(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "read-restrictions", "on")
	n.says(t, exitDone, "namespace create a")
	const counts = `,"total-records":"54321","total-files-size":"2500000"`
	for table, summary := range map[string]string{
		"exact": counts, "uncounted": "", "keys": counts + `,"total-equality-deletes":"1"`,
		"positions": counts + `,"total-position-deletes":"21","total-equality-deletes":"0"`,
	} {
		n.newTable(t, "a", table)
		n.write(t, table, 1, `"operation":"append"`+summary)
	}
	n.newTable(t, "a", "empty")
	stdout, stderr := n.run(t, exitDone, "table", "list")
	want := "TABLE ROWS SIZE\na.empty 0 0 B\na.exact 54321 2.5 MB\na.keys at most 54321 2.5 MB\na.positions about 54300 2.5 MB\na.uncounted unknown unknown\n"
	if diff := cmp.Diff(want, squeezed(stdout+stderr)); diff != "" {
		t.Error(diff)
	}
	n.says(t, exitDone, "table show a.positions", "about 54300", "2.5 MB")
	n.says(t, exitDone, "table show a.positions -o json", `"rows": null`, `"estimated_rows": 54300`)
	n.says(t, exitDone, "table show a.exact -o json", `"rows": 54321`, `"size_bytes": 2500000`, `"uuid"`)
	n.says(t, exitDone, "table show a.keys -o json", `"rows": null`, `"max_rows": 54321`)

	before := n.newestPointInTime(t)
	n.write(t, "exact", 2, `"operation":"append","total-records":"77777"`)
	if stdout, stderr := n.run(t, exitDone, "table", "list", "--warehouse", "default@"+before); strings.Contains(stdout, "77777") || stderr != "" {
		t.Errorf("a past moment has today's rows, or a warning: %s%s", stdout, stderr)
	}
	stdout, _ = n.run(t, exitDone, "table", "snapshots", "a.exact")
	if !regexp.MustCompile(`^SNAPSHOT .*\n2 \S+ append 77777 unknown main\n1 \S+ append 54321 2.5 MB\n$`).MatchString(squeezed(stdout)) {
		t.Errorf("the snapshots are\n%s", stdout)
	}
	n.says(t, exitDone, "table snapshots a.exact --limit 1 -o json", "newest 1 of 2", `"parent_id": 1`)
	n.says(t, exitDone, "table snapshots a.empty -o json", "[]")

	policies := filepath.Join(t.TempDir(), "policies.cedar")
	if err := os.WriteFile(policies, []byte(`permit (principal in Floeberg::Group::"admin", action, resource);
		@row_filter("{\"type\":\"eq\",\"term\":\"id\",\"value\":1}")
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"reader", action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"default/a/keys");`), 0o600); err != nil {
		t.Fatal(err)
	}
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "reader", "--group", "reader")
	n.run(t, exitDone, "policy", "update", policies, "-y")
	for line, want := range map[string]string{
		"table list": "a.positions hidden hidden", "table list -o json": `"size_bytes": null`,
		"table show a.positions": "", "table snapshots a.positions": "", "table show a.keys": "", "table snapshots a.keys": "",
	} {
		_, stdout, stderr := command(t, append(strings.Fields(line), "--addr", n.url, "--key", key.Key)...)
		if !strings.Contains(squeezed(stdout), want) || regexp.MustCompile(`54321|77777|2\.5 MB|2500000`).MatchString(stdout) {
			t.Errorf("with a row filter, %s prints %s%s", line, stdout, stderr)
		}
	}
}

func TestTotalsOfALongList(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	const tables = 101 // more than a page of totals
	for i := range tables {
		n.newTable(t, "a", fmt.Sprint("t", i))
	}
	if stdout, _ := n.run(t, exitDone, "table", "list"); strings.Count(stdout, " 0 B\n") != tables {
		t.Errorf("totals are missing:\n%s", stdout)
	}
}
