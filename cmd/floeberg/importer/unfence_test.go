package importer_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// wantReturned asserts that the table has left the warehouse, and that its metastore entry points to the given metadata
// file and to the matching table location.
func (s *sourceTable) wantReturned(file string) {
	s.fixture.t.Helper()
	entry, _ := s.fixture.metastore.Table("sales", s.name)
	if entry.Parameters["metadata_location"] != file || !strings.HasPrefix(file, entry.Location+"/metadata/") || s.fileHere() != "" {
		s.fixture.t.Errorf("%s has %q here and %+v in the metastore, want only %s there", s.name, s.fileHere(), entry, file)
	}
}

func TestUnfence(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	tables, want := map[string]*sourceTable{}, importResults{}
	for _, name := range []string{"same", "changed", "aged", "renamed", "rebuilt"} {
		tables[name], want[name] = f.table(name), "registered"
	}
	f.want(want, "--fence")
	f.table("unfenced")
	tables["changed"].commitHere()
	f.Post(t, "/v1/default/namespaces/sales/tables/aged",
		`{"requirements":[],"updates":[{"action":"set-properties","updates":{"write.metadata.previous-versions-max":"1"}}]}`)
	tables["aged"].commitHere()
	f.Run(t, clitest.ExitDone, "table", "rename", "sales.renamed", "sales.other")
	f.Run(t, clitest.ExitDone, "table", "drop", "sales.rebuilt", "--purge", "-y")
	f.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"rebuilt",`+oneColumn+`}`)
	results := func(status string) importResults {
		return importResults{
			"same": status, "changed": status, "aged": status, "rebuilt": status + ": it replaces " + tables["rebuilt"].file,
			"unfenced": "omitted: no fence", "renamed": "skipped: give it this name again", "other": "omitted: it stays here",
		}
	}
	f.want(results("returnable"), "--unfence", "--dry-run")
	last, before := map[string]string{"renamed": tables["renamed"].file}, time.Now()
	for _, name := range []string{"same", "changed", "aged", "rebuilt"} {
		last[name] = tables[name].fileHere()
	}
	f.want(results("returned"), "--unfence")
	f.Run(t, clitest.ExitDone, "table", "rename", "sales.other", "sales.renamed")
	f.Run(t, clitest.ExitDone, "import", f.metastore.URL, "--unfence")

	// No undo, undrop or purge can affect a table that was returned to the metastore.
	f.Run(t, clitest.ExitFailed, "undo", "sales.changed", "--to", before.Format(time.RFC3339Nano), "--yes")
	f.Run(t, clitest.ExitFailed, "table", "undrop", "sales.changed")
	f.Run(t, clitest.ExitFailed, "table", "drop", "sales.changed", "--purge", "--now", "-y")
	for name, table := range tables {
		table.wantReturned(last[name])
	}
	f.Run(t, clitest.ExitDone, "import", f.metastore.URL)
	tables["changed"].wantAdopted(false)
}

func TestUnfenceKeepsConcurrentCommits(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "registered"}, "--fence")
	f.want(importResults{"orders": "skipped: stop its writers"}, append(f.atRequest("/unregister", func(http.ResponseWriter) bool {
		orders.commitHere()
		return false
	}), "--unfence")...)
	commit := sync.OnceValue(func() string { orders.commitHere(); return orders.fileHere() })
	f.beforeLock(func() { commit() })
	f.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(commit())
}

func TestUnfenceKeepsAConcurrentChangeOfAView(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.icebergView("latest")
	f.want(importResults{"latest": "registered"}, "--fence")
	change := func(value string) {
		f.Post(t, "/v1/default/namespaces/sales/views/latest", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"`+value+`"}}]}`)
	}
	change("1")
	f.beforeLock(func() { change("2") })
	f.want(importResults{"latest": "returned"}, "--unfence")
	if entry, _ := f.metastore.Table("sales", "latest"); !strings.Contains(entry.Parameters["metadata_location"], "/00002-") {
		t.Errorf("the metastore has %+v", entry)
	}
	f.Run(t, clitest.ExitFailed, "view", "show", "sales.latest")
}

// A second run must complete an interrupted --unfence. The metastore starts to fail at its first, second or third write. The table is removed
// from the warehouse between the first write and the second. The third write removes the metastore's guard against drops.
func TestUnfenceGoesOnAfterAnInterruption(t *testing.T) {
	t.Parallel()
	const alter, drop = "alter_table_with_environment_context", "drop_table"
	for step := range int32(3) {
		f := newFixture(t)
		orders := f.table("orders")
		f.want(importResults{"orders": "registered"}, "--fence")
		orders.commitHere()
		last := orders.fileHere()
		var changes atomic.Int32
		f.metastore.Before(func(method string) {
			if (method == alter || method == drop) && changes.Add(1) == step+1 {
				f.metastore.Set(hivetest.Settings{Failing: []string{alter, drop}})
			}
		})
		f.Run(t, clitest.ExitFailed, "import", f.metastore.URL, "--unfence")
		f.metastore.Set(hivetest.Settings{})
		f.Run(t, clitest.ExitDone, "import", f.metastore.URL, "--unfence")
		orders.wantReturned(last)
		f.wantGuarded()
	}
}

// A trial import registers a table, and the table then gets a commit in the metastore. --unfence must not replace the metastore's newer
// version with the outdated version from the warehouse.
func TestUnfenceAfterAnInterruptedFence(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "registered"})
	orders.commit()
	f.fenceAndLoseNode(importResults{"orders": "skipped: FENCED"})
	f.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(orders.file)
}

func TestUnfenceKeepsATableWithTheFilesOfAnother(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders, owner := f.table("orders"), f.table("owner")
	f.want(importResults{"orders": "registered", "owner": "registered"}, "--fence")
	fenced, _ := f.metastore.Table("sales", "orders")
	orders.append(owner.folder + "/data")
	f.metastore.PutTable(fenced)
	f.Run(t, clitest.ExitDone, "table", "register", "--overwrite", "sales.orders", orders.file)
	f.want(importResults{"orders": "skipped: could delete later", "owner": "omitted"}, "--unfence", "--exclude", "sales.owner")
	f.Run(t, clitest.ExitDone, "warehouse", "update", "default", "--purge-delay", "7d")
	f.Run(t, clitest.ExitDone, "table", "drop", "sales.owner", "--purge", "-y")
	f.want(importResults{"orders": "skipped: could delete later", "owner": "skipped: undrop"}, "--unfence")
}

// A recovery or a repair may register a table again. The table can then be newer than the metastore's version, although it has
// had no commits since that registration.
func TestUnfenceKeepsATableThatWasRegisteredAgain(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "registered"}, "--fence")
	fenced, _ := f.metastore.Table("sales", "orders")
	orders.stream()
	f.metastore.PutTable(fenced)
	f.Run(t, clitest.ExitDone, "table", "register", "--overwrite", "sales.orders", orders.file)
	f.want(importResults{"orders": "skipped: --adopt"}, "--unfence")
	f.Post(t, "/management/v1/warehouses/default/namespaces/sales/tables/orders/adopt", `{}`)
	f.want(importResults{"orders": "returned"}, "--unfence")
	orders.wantReturned(orders.file)
}

func TestUnfenceReturnsAViewThatWasRebuiltInPlace(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	old := f.icebergView("latest")
	f.want(importResults{"latest": "registered"}, "--fence")
	f.Expect(t, clitest.ExitDone, "view drop sales.latest --yes")
	f.Post(t, "/v1/default/namespaces/sales/views", `{"name":"latest","location":"file://`+f.dir+`/sales.db/latest",`+oneColumn+`,`+viewVersion("SELECT 2")+`}`)
	f.want(importResults{"latest": "returned"}, "--unfence")
	if entry, _ := f.metastore.Table("sales", "latest"); entry.Parameters["metadata_location"] == old {
		t.Error("the metastore has the dropped view")
	}
}
