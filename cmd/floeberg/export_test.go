package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

func TestExportIsReadByImport(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.fill(t)
	l.fillViews(t)
	l.post(t, "/v1/default/namespaces/sales/tables", `{"name":"a, b.c",`+oneColumn+`}`)
	list, stderr := l.run(t, exitDone, "export")
	if strings.Count(list, "\n") != 5 || !strings.Contains(stderr, "grants") {
		t.Errorf("%s%s", list, stderr)
	}
	target := serveInProcess(t, "allow-locations", "file://"+l.root)
	target.run(t, exitDone, "import", "--list", l.write(l.dir+"/tables.csv", []byte(list)))
	if again, _ := target.run(t, exitDone, "export", "sales"); again != list {
		t.Error(cmp.Diff(list, again))
	}
	if part, _ := target.run(t, exitDone, "export", `sales."eu.north"`); strings.Count(part, "\n") != 3 {
		t.Errorf("one namespace: %s", part)
	}
	l.says(t, exitFailed, "export nowhere", "nowhere")
}

// The response to an unregister would let the caller register the table under a name without the policy.
func TestUnregisterNeedsPermissionToRead(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	tables := []*lakeTable{l.table("hidden"), l.table("no_files"), l.table("masked")}
	l.says(t, exitDone, "import "+l.metastore.URL)
	var writer struct{ Key string }
	l.asJSON(t, &writer, "key", "create", "etl", "--group", "writer")
	const forbid = `forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"default/sales/%s") %s;`
	const permit = `permit (principal, action, resource); forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"ManageGrants", resource);`
	policies := permit + fmt.Sprintf(forbid, "hidden", "") + fmt.Sprintf(forbid, "no_files", `when { context.access == "read" }`)
	l.says(t, exitDone, "policy update --yes "+usertext.Path(l.write(l.dir+"/policies.cedar", []byte(policies))))
	l.says(t, exitDone, "filter create sales.masked --column id --in 1 --for group:writer")
	asWriter := []string{"--addr", l.url, "--key", writer.Key}
	if code, _, stderr := command(t, append([]string{"export"}, asWriter...)...); code != exitFailed || !strings.Contains(stderr, "sales.masked is left out") {
		t.Errorf("export: exit code %d: %s", code, stderr)
	}
	for _, table := range tables {
		args := []string{"table", "unregister", "sales." + table.name}
		if code, _, _ := command(t, append(args, asWriter...)...); code == exitDone {
			t.Errorf("the writer has unregistered %s", table.name)
		} else if stdout, _ := l.run(t, exitDone, args...); stdout != table.file+"\n" || table.fileHere() != "" {
			t.Errorf("%s: %s", table.name, stdout)
		}
	}
}

func TestPurgeOfAnEarlierDropSparesAnUnregisteredTable(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "other")
	n.newTable(t, "a", "t")
	file, _ := n.run(t, exitDone, "table", "unregister", "a.t", "--yes")
	register := func(name string) {
		n.post(t, "/v1/default/namespaces/a/register", fmt.Sprintf(`{"name":%q,"metadata-location":%q}`, name, strings.TrimSpace(file)))
	}
	register("t")
	n.says(t, exitDone, "table drop a.t --yes")
	n.says(t, exitDone, "table drop a.other --yes")
	register("again")
	n.says(t, exitDone, "table unregister a.again --yes")

	n.says(t, exitFailed, "table drop a.t --purge --now --yes", "it was registered again after this drop")
	n.says(t, exitDone, "table drop a.other --purge --now --yes")
	n.says(t, exitFailed, "table drop a.t --purge --now --force --yes", "it was registered again after this drop")
}
