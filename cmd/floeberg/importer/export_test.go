package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestExportIsReadByImport(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.CreateSampleTables(t)
	f.CreateSampleView(t)
	f.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"a, b.c",`+oneColumn+`}`)
	list, stderr := f.Run(t, clitest.ExitDone, "export")
	if strings.Count(list, "\n") != 5 || !strings.Contains(stderr, "grants") {
		t.Errorf("%s%s", list, stderr)
	}
	target := clitest.StartNode(t, "allow-locations", "file://"+f.Root)
	target.Run(t, clitest.ExitDone, "import", "--list", f.write(f.dir+"/tables.csv", []byte(list)))
	if again, _ := target.Run(t, clitest.ExitDone, "export", "sales"); again != list {
		t.Error(cmp.Diff(list, again))
	}
	if part, _ := target.Run(t, clitest.ExitDone, "export", `sales."eu.north"`); strings.Count(part, "\n") != 3 {
		t.Errorf("one namespace: %s", part)
	}
	f.Expect(t, clitest.ExitFailed, "export nowhere", "nowhere")
}

// The response to an unregister request contains the metadata location. With that location, a caller could register the table
// under another name, and so bypass the policy.
func TestUnregisterNeedsPermissionToRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	tables := []*sourceTable{f.table("hidden"), f.table("no_files"), f.table("masked")}
	f.Expect(t, clitest.ExitDone, "import "+f.metastore.URL)
	var writer struct{ Key string }
	f.RunJSON(t, &writer, "key", "create", "etl", "--group", "writer")
	const forbid = `forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"default/sales/%s") %s;`
	const permit = `permit (principal, action, resource); forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"ManageGrants", resource);`
	policies := permit + fmt.Sprintf(forbid, "hidden", "") + fmt.Sprintf(forbid, "no_files", `when { context.access == "read" }`)
	f.Expect(t, clitest.ExitDone, "policy update --yes "+usertext.Path(f.write(f.dir+"/policies.cedar", []byte(policies))))
	f.Expect(t, clitest.ExitDone, "filter create sales.masked --column id --in 1 --for group:writer")
	asWriter := []string{"--addr", f.URL, "--key", writer.Key}
	code, _, stderr := clitest.Command(t, append([]string{"export"}, asWriter...)...)
	if code != clitest.ExitFailed || !strings.Contains(stderr, "sales.masked is left out") {
		t.Errorf("export: exit code %d: %s", code, stderr)
	}
	for _, table := range tables {
		args := []string{"table", "unregister", "sales." + table.name}
		if code, _, _ := clitest.Command(t, append(args, asWriter...)...); code == clitest.ExitDone {
			t.Errorf("the writer has unregistered %s", table.name)
		} else if stdout, _ := f.Run(t, clitest.ExitDone, args...); stdout != table.file+"\n" || table.fileHere() != "" {
			t.Errorf("%s: %s", table.name, stdout)
		}
	}
}

func TestPurgeOfAnEarlierDropSparesAnUnregisteredTable(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "other")
	n.CreateTable(t, "a", "t")
	file, _ := n.Run(t, clitest.ExitDone, "table", "unregister", "a.t", "--yes")
	register := func(name string) {
		n.Post(t, "/v1/default/namespaces/a/register", fmt.Sprintf(`{"name":%q,"metadata-location":%q}`, name, strings.TrimSpace(file)))
	}
	register("t")
	n.Expect(t, clitest.ExitDone, "table drop a.t --yes")
	n.Expect(t, clitest.ExitDone, "table drop a.other --yes")
	register("again")
	n.Expect(t, clitest.ExitDone, "table unregister a.again --yes")

	n.Expect(t, clitest.ExitFailed, "table drop a.t --purge --now --yes", "it was registered again after this drop")
	n.Expect(t, clitest.ExitDone, "table drop a.other --purge --now --yes")
	n.Expect(t, clitest.ExitFailed, "table drop a.t --purge --now --force --yes", "it was registered again after this drop")
}
