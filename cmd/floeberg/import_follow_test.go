package main

import (
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

const setViewProperty = `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"b"}}]}`

func (l *lake) deleteFiles(location string) {
	l.t.Helper()
	if err := os.RemoveAll(usertext.Path(location)); err != nil {
		l.t.Fatal(err)
	}
}

func (s *lakeTable) renameAtSource(name string) {
	s.lake.metastore.DropTable("sales", s.name)
	s.name = name
	s.lake.metastore.PutTable(hivetest.Iceberg("sales", name, s.file))
}

// stream makes more commits than the metadata log keeps, and deletes the old metadata files.
func (s *lakeTable) stream() {
	for range 4 {
		s.lake.deleteFiles(s.file)
		s.commit()
	}
}

func TestImportFollowsItsSource(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.says(t, exitDone, "namespace create sales --property floeberg.purge-on-drop=true")
	tables, want := map[string]*lakeTable{}, importResults{"view": "registered"}
	for name := range strings.FieldsSeq("rebuilt in_place stream purged dropped renamed live next taken changed") {
		tables[name], want[name] = l.table(name), "registered"
	}
	l.icebergView("view")
	l.want(want)
	l.post(t, "/v1/default/namespaces/sales/tables", `{"name":"own",`+oneColumn+`}`)
	tables["changed"].commitHere()
	for _, name := range []string{"rebuilt", "purged", "changed", "view"} {
		l.deleteFiles(l.dir + "/sales.db/" + name)
	}
	tables["stream"].stream()
	tables["dropped"].stream()
	for _, name := range []string{"purged", "dropped", "view"} {
		l.metastore.DropTable("sales", name)
	}
	for _, name := range []string{"rebuilt", "taken", "changed"} {
		tables[name] = l.tableIn(name, l.dir+"/sales.db/"+name+"-2")
	}
	tables["in_place"] = l.table("in_place")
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
	l.want(results("importable", "importable", "removable"), "--dry-run")
	l.want(results("updated", "registered", "removed"), "--fence")
	for name := range strings.FieldsSeq("rebuilt in_place stream renamed live next") {
		tables[name].wantMoved(true)
	}
	if tables["purged"].fileHere() != "" || tables["dropped"].fileHere() == "" {
		t.Error("only the table without files may be removed")
	}
	for _, command := range [][]string{{"task", "list"}, {"table", "list", "sales", "--dropped"}} {
		if stdout, _ := l.run(t, exitDone, command...); strings.Contains(stdout, "sales") {
			t.Errorf("the import may have started a purge: %s", stdout)
		}
	}
}

func TestImportKeepsChangesHere(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	outdated := l.list(orders)
	l.want(importResults{"orders": "registered"})
	for range 2 {
		for range 4 {
			orders.commit()
		}
		l.want(importResults{"orders": "updated"})
	}
	l.says(t, exitFailed, "import "+strings.Join(outdated, " "), "skipped")

	l.says(t, exitDone, "table rename sales.orders sales.mine")
	l.want(importResults{"orders": "skipped", "mine": "absent"})
	l.says(t, exitDone, "table rename sales.mine sales.orders")

	before := *orders
	orders.renameAtSource("other")
	var committed atomic.Value
	l.want(importResults{"orders": "skipped: expected metadata file", "other": "skipped"}, l.atRequest("/unregister", func(http.ResponseWriter) bool {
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
	l := newLake(t)
	masked, labeled := l.table("masked"), l.table("labeled")
	l.want(importResults{"masked": "registered", "labeled": "registered"})
	l.says(t, exitDone, "filter create sales.masked --column id --in 1 --for group:reader")
	l.says(t, exitDone, "table label sales.labeled pii=yes")
	masked.renameAtSource("renamed")
	l.metastore.DropTable("sales", "labeled")
	l.deleteFiles(labeled.folder)
	l.want(importResults{"masked": "skipped: see the hidden data", "renamed": "skipped", "labeled": "absent: it has labels"})
	l.says(t, exitDone, "filter create sales --column id --in 1 --for group:reader")
	l.want(importResults{"masked": "removed", "renamed": "registered", "labeled": "absent"})
}

func TestImportOfAnOldListKeepsARebuiltTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	outdated := l.list(l.table("orders"))
	l.table("orders").commit()
	l.want(importResults{"orders": "registered"})
	l.says(t, exitFailed, "import "+strings.Join(outdated, " "), "the name is taken")
}

func TestImportKeepsAConcurrentChangeOfAView(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	put := func(sql string) {
		l.metastore.PutTable(trinoView("v", `{"originalSql":"`+sql+`","runAsInvoker":true,"columns":[{"name":"x","type":"integer"}]}`))
	}
	put("SELECT 1")
	l.want(importResults{"v": "created"})
	put("SELECT 2")
	l.want(importResults{"v": "skipped: both here and at the source"}, "--addr", l.inFront(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			l.post(t, r.URL.Path, setViewProperty)
		}
		return false
	}))
	l.says(t, exitDone, "view show sales.v", "SELECT 1")
}

func TestImportMarksATableThatWasRegisteredByHand(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.says(t, exitDone, "namespace create sales")
	l.says(t, exitDone, "table register sales.orders "+l.table("orders").file)
	l.want(importResults{"orders": "present"})
	l.says(t, exitDone, "table drop sales.orders --purge --yes", "its purge is on hold")
}
