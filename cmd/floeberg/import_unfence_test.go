package main

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// wantReturned checks that only the metastore has the table, with a metadata file and its directory.
func (s *lakeTable) wantReturned(file string) {
	s.lake.t.Helper()
	entry, _ := s.lake.metastore.Table("sales", s.name)
	if entry.Parameters["metadata_location"] != file || !strings.HasPrefix(file, entry.Location+"/metadata/") || s.fileHere() != "" {
		s.lake.t.Errorf("%s has %q here and %+v in the metastore, want only %s there", s.name, s.fileHere(), entry, file)
	}
}

func TestUnfence(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	tables, want := map[string]*lakeTable{}, importResults{}
	for _, name := range []string{"same", "changed", "aged", "renamed", "rebuilt"} {
		tables[name], want[name] = l.table(name), "registered"
	}
	l.want(want, "--fence")
	l.table("unfenced")
	tables["changed"].commitHere()
	l.post(t, "/v1/default/namespaces/sales/tables/aged", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"write.metadata.previous-versions-max":"1"}}]}`)
	tables["aged"].commitHere()
	l.run(t, exitDone, "table", "rename", "sales.renamed", "sales.other")
	l.run(t, exitDone, "table", "drop", "sales.rebuilt", "--purge", "-y")
	l.post(t, "/v1/default/namespaces/sales/tables", `{"name":"rebuilt",`+oneColumn+`}`)
	results := func(status string) importResults {
		return importResults{
			"same": status, "changed": status, "aged": status, "rebuilt": status + ": it replaces " + tables["rebuilt"].file,
			"unfenced": "omitted: no fence", "renamed": "skipped: give it this name again", "other": "omitted: it stays here",
		}
	}
	l.want(results("returnable"), "--unfence", "--dry-run")
	last, before := map[string]string{"renamed": tables["renamed"].file}, time.Now()
	for _, name := range []string{"same", "changed", "aged", "rebuilt"} {
		last[name] = tables[name].fileHere()
	}
	l.want(results("returned"), "--unfence")
	l.run(t, exitDone, "table", "rename", "sales.other", "sales.renamed")
	l.run(t, exitDone, "import", l.metastore.URL, "--unfence")

	// Nothing here can reach a returned table.
	l.run(t, exitFailed, "undo", "sales.changed", "--to", before.Format(time.RFC3339Nano), "--yes")
	l.run(t, exitFailed, "table", "undrop", "sales.changed")
	l.run(t, exitFailed, "table", "drop", "sales.changed", "--purge", "--now", "-y")
	for name, table := range tables {
		table.wantReturned(last[name])
	}
	l.run(t, exitDone, "import", l.metastore.URL)
	tables["changed"].wantAdopted(false)
}

func TestUnfenceKeepsConcurrentCommits(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	l.want(importResults{"orders": "skipped: stop its writers"}, append(l.atRequest("/unregister", func(http.ResponseWriter) bool {
		orders.commitHere()
		return false
	}), "--unfence")...)
	commit := sync.OnceValue(func() string { orders.commitHere(); return orders.fileHere() })
	l.beforeLock(func() { commit() })
	l.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(commit())
}

func TestUnfenceKeepsAConcurrentChangeOfAView(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.icebergView("latest")
	l.want(importResults{"latest": "registered"}, "--fence")
	change := func(value string) {
		l.post(t, "/v1/default/namespaces/sales/views/latest", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"`+value+`"}}]}`)
	}
	change("1")
	l.beforeLock(func() { change("2") })
	l.want(importResults{"latest": "returned"}, "--unfence")
	if entry, _ := l.metastore.Table("sales", "latest"); !strings.Contains(entry.Parameters["metadata_location"], "/00002-") {
		t.Errorf("the metastore has %+v", entry)
	}
	l.run(t, exitFailed, "view", "show", "sales.latest")
}

// The metastore fails from its first, second or third change on: before the unregister, after it, and at the guard.
func TestUnfenceGoesOnAfterAnInterruption(t *testing.T) {
	t.Parallel()
	const alter, drop = "alter_table_with_environment_context", "drop_table"
	for step := range int32(3) {
		l := newLake(t)
		orders := l.table("orders")
		l.want(importResults{"orders": "registered"}, "--fence")
		orders.commitHere()
		last := orders.fileHere()
		var changes atomic.Int32
		l.metastore.Before(func(method string) {
			if (method == alter || method == drop) && changes.Add(1) == step+1 {
				l.metastore.Set(hivetest.Settings{Failing: []string{alter, drop}})
			}
		})
		l.run(t, exitFailed, "import", l.metastore.URL, "--unfence")
		l.metastore.Set(hivetest.Settings{})
		l.run(t, exitDone, "import", l.metastore.URL, "--unfence")
		orders.wantReturned(last)
		l.wantGuarded()
	}
}

// The copy of a trial import must not replace a newer table in the metastore.
func TestUnfenceAfterAnInterruptedFence(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"})
	orders.commit()
	l.fenceAndLoseNode(importResults{"orders": "skipped: FENCED"})
	l.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(orders.file)
}

func TestUnfenceKeepsATableWithTheFilesOfAnother(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders, owner := l.table("orders"), l.table("owner")
	l.want(importResults{"orders": "registered", "owner": "registered"}, "--fence")
	fenced, _ := l.metastore.Table("sales", "orders")
	orders.append(owner.folder + "/data")
	l.metastore.PutTable(fenced)
	l.run(t, exitDone, "table", "register", "--overwrite", "sales.orders", orders.file)
	l.want(importResults{"orders": "skipped: could delete later", "owner": "omitted"}, "--unfence", "--exclude", "sales.owner")
	l.run(t, exitDone, "warehouse", "update", "default", "--purge-delay", "7d")
	l.run(t, exitDone, "table", "drop", "sales.owner", "--purge", "-y")
	l.want(importResults{"orders": "skipped: could delete later", "owner": "skipped: undrop"}, "--unfence")
}

// After a recovery or a repair, a table has no commits since its register, and yet is newer than the metastore's version.
func TestUnfenceKeepsATableThatWasRegisteredAgain(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	fenced, _ := l.metastore.Table("sales", "orders")
	orders.stream()
	l.metastore.PutTable(fenced)
	l.run(t, exitDone, "table", "register", "--overwrite", "sales.orders", orders.file)
	l.want(importResults{"orders": "skipped: --adopt"}, "--unfence")
	l.post(t, "/management/v1/warehouses/default/namespaces/sales/tables/orders/adopt", `{}`)
	l.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(orders.file)
}

func TestUnfenceReturnsAViewThatWasRebuiltInPlace(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	old := l.icebergView("latest")
	l.want(importResults{"latest": "registered"}, "--fence")
	l.says(t, exitDone, "view drop sales.latest --yes")
	l.post(t, "/v1/default/namespaces/sales/views", `{"name":"latest","location":"file://`+l.dir+`/sales.db/latest",`+oneColumn+`,`+viewVersion("SELECT 2")+`}`)
	l.want(importResults{"latest": "returned"}, "--unfence")
	if entry, _ := l.metastore.Table("sales", "latest"); entry.Parameters["metadata_location"] == old {
		t.Error("the metastore has the dropped view")
	}
}
