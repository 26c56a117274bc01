package importer_test

import (
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

const setViewProperty = `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"b"}}]}`

func (f *fixture) deleteFiles(location string) {
	f.t.Helper()
	if err := os.RemoveAll(usertext.Path(location)); err != nil {
		f.t.Fatal(err)
	}
}

func (s *sourceTable) renameAtSource(name string) {
	s.fixture.metastore.DropTable("sales", s.name)
	s.name = name
	s.fixture.metastore.PutTable(hivetest.Iceberg("sales", name, s.file))
}

// stream makes more commits than the metadata log keeps, and deletes the old metadata files.
func (s *sourceTable) stream() {
	for range 4 {
		s.fixture.deleteFiles(s.file)
		s.commit()
	}
}

func TestImportFollowsItsSource(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Expect(t, clitest.ExitDone, "namespace create sales --property floeberg.purge-on-drop=true")
	tables, want := map[string]*sourceTable{}, importResults{"view": "registered"}
	for name := range strings.FieldsSeq("rebuilt in_place stream purged dropped renamed live next taken changed") {
		tables[name], want[name] = f.table(name), "registered"
	}
	f.icebergView("view")
	f.want(want)
	f.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"own",`+oneColumn+`}`)
	tables["changed"].commitHere()
	for _, name := range []string{"rebuilt", "purged", "changed", "view"} {
		f.deleteFiles(f.dir + "/sales.db/" + name)
	}
	tables["stream"].stream()
	tables["dropped"].stream()
	for _, name := range []string{"purged", "dropped", "view"} {
		f.metastore.DropTable("sales", name)
	}
	for _, name := range []string{"rebuilt", "taken", "changed"} {
		tables[name] = f.tableIn(name, f.dir+"/sales.db/"+name+"-2")
	}
	tables["in_place"] = f.table("in_place")
	tables["renamed"].renameAtSource("new_name")
	tables["live"].renameAtSource("backup")
	tables["next"].renameAtSource("live")
	results := func(updated, registered, removed string) importResults {
		return importResults{
			"rebuilt": updated, "in_place": updated, "stream": updated, "purged": removed + ": files are gone", "view": removed, "dropped": "absent",
			"renamed": removed + ": sales.new_name", "new_name": registered, "live": removed + ": sales.backup", "backup": registered, "next": removed,
			"taken": "skipped: table unregister", "changed": "skipped: table unregister",
		}
	}
	f.want(results("importable", "importable", "removable"), "--dry-run")
	f.want(results("updated", "registered", "removed"), "--fence")
	for name := range strings.FieldsSeq("rebuilt in_place stream renamed live next") {
		tables[name].wantMoved(true)
	}
	if tables["purged"].fileHere() != "" || tables["dropped"].fileHere() == "" {
		t.Error("only the table without files may be removed")
	}
	for _, command := range [][]string{{"task", "list"}, {"table", "list", "sales", "--dropped"}} {
		if stdout, _ := f.Run(t, clitest.ExitDone, command...); strings.Contains(stdout, "sales") {
			t.Errorf("the import may have started a purge: %s", stdout)
		}
	}
}

func TestImportKeepsChangesHere(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	outdated := f.list(orders)
	f.want(importResults{"orders": "registered"})
	for range 2 {
		for range 4 {
			orders.commit()
		}
		f.want(importResults{"orders": "updated"})
	}
	f.Expect(t, clitest.ExitFailed, "import "+strings.Join(outdated, " "), "skipped")

	f.Expect(t, clitest.ExitDone, "table rename sales.orders sales.mine")
	f.want(importResults{"orders": "skipped", "mine": "absent"})
	f.Expect(t, clitest.ExitDone, "table rename sales.mine sales.orders")

	before := *orders
	orders.renameAtSource("other")
	var committed atomic.Value
	f.want(importResults{"orders": "skipped: expected metadata file", "other": "skipped"}, f.atRequest("/unregister", func(http.ResponseWriter) bool {
		before.commitHere()
		committed.Store(before.fileHere())
		return false
	})...)
	if before.fileHere() != committed.Load() {
		t.Errorf("the concurrent commit is lost: the table has %q", before.fileHere())
	}
}

func TestImportKeepsMasksAndLabels(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	masked, labeled := f.table("masked"), f.table("labeled")
	f.want(importResults{"masked": "registered", "labeled": "registered"})
	f.Expect(t, clitest.ExitDone, "filter create sales.masked --column id --in 1 --for group:reader")
	f.Expect(t, clitest.ExitDone, "table label sales.labeled pii=yes")
	masked.renameAtSource("renamed")
	f.metastore.DropTable("sales", "labeled")
	f.deleteFiles(labeled.folder)
	f.want(importResults{"masked": "skipped: see the hidden data", "renamed": "skipped", "labeled": "absent: it has labels"})
	f.Expect(t, clitest.ExitDone, "filter create sales --column id --in 1 --for group:reader")
	f.want(importResults{"masked": "removed", "renamed": "registered", "labeled": "absent"})
}

func TestImportOfAnOldListKeepsARebuiltTable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	outdated := f.list(f.table("orders"))
	f.table("orders").commit()
	f.want(importResults{"orders": "registered"})
	f.Expect(t, clitest.ExitFailed, "import "+strings.Join(outdated, " "), "the name is taken")
}

func TestImportKeepsAConcurrentChangeOfAView(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	put := func(sql string) {
		f.metastore.PutTable(trinoView("v", `{"originalSql":"`+sql+`","runAsInvoker":true,"columns":[{"name":"x","type":"integer"}]}`))
	}
	put("SELECT 1")
	f.want(importResults{"v": "created"})
	put("SELECT 2")
	f.want(importResults{"v": "skipped: both here and at the source"}, "--addr", f.StartProxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			f.Post(t, r.URL.Path, setViewProperty)
		}
		return false
	}))
	f.Expect(t, clitest.ExitDone, "view show sales.v", "SELECT 1")
}

func TestImportMarksATableThatWasRegisteredByHand(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Expect(t, clitest.ExitDone, "namespace create sales")
	f.Expect(t, clitest.ExitDone, "table register sales.orders "+f.table("orders").file)
	f.want(importResults{"orders": "present"})
	f.Expect(t, clitest.ExitDone, "table drop sales.orders --purge --yes", "its purge is on hold")
}
