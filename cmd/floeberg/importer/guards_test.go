package importer_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func (f *fixture) wantGuarded(want ...string) {
	f.t.Helper()
	if got := f.metastore.Guarded(); !slices.Equal(got, want) {
		f.t.Errorf("the guarded tables are %v, want %v", got, want)
	}
}

func TestGuardFollowsTheFences(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.table("orders")
	f.table("items")
	f.want(importResults{"orders": "importable", "items": "importable"}, "--fence", "--dry-run")
	f.want(importResults{"orders": "registered", "items": "registered"})
	f.wantGuarded()
	f.metastore.Before(func(method string) {
		if method == "lock" { // fencing begins with this call
			f.wantGuarded("orders")
		}
	})
	f.want(importResults{"orders": "present", "items": "omitted"}, "--fence", "--exclude", "sales.items")
	f.metastore.Before(nil)
	f.want(importResults{"orders": "omitted", "items": "present"}, "--fence", "--exclude", "sales.orders")
	f.wantGuarded("items", "orders")
	f.want(importResults{"orders": "returned", "items": "omitted"}, "--unfence", "--exclude", "sales.items")
	f.wantGuarded("items")
	f.want(importResults{"orders": "omitted", "items": "returned"}, "--unfence")
	f.wantGuarded()

	f.metastore.Set(hivetest.Settings{Failing: []string{"alter_table_with_environment_context"}})
	f.want(importResults{"orders": "skipped", "items": "skipped"}, "--fence")
	f.wantGuarded()
}

func TestFenceWithoutItsGuardSaysSo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.metastore.Set(hivetest.Settings{Failing: []string{"create_database"}})
	orders := f.table("orders")
	f.want(importResults{"orders": "registered", "": "skipped: can still DROP its fenced tables"}, "--fence")
	orders.wantMoved(true)
	f.metastore.Set(hivetest.Settings{})
	f.want(importResults{"orders": "present"}, "--fence")
	f.wantGuarded("orders")
}

func TestFenceWarnsOfDropsInHive2(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.metastore.Set(hivetest.Settings{Unknown: []string{"get_catalogs"}})
	f.table("orders")
	if _, stderr := f.want(importResults{"orders": "registered"}, "--fence"); !strings.Contains(stderr, "Hive 2 can still drop") {
		t.Errorf("no warning: %s", stderr)
	}
	f.wantGuarded()
}

// A sealed entry has a fence from release 0.4, here with the table type INDEX_TABLE. A single sealed entry breaks the listing of its database,
// so the import repairs the entry even if the table is excluded.
func TestFenceRepairsAllSealedEntries(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	f.want(importResults{"orders": "registered"}, "--fence")
	entry, _ := f.metastore.Table("sales", "orders")
	entry.Type, entry.Parameters["floeberg.before.type"] = "INDEX_TABLE", entry.Type
	f.metastore.PutTable(entry)
	f.want(importResults{"orders": "omitted"}, "--fence", "--exclude", "sales.orders")
	if entry, _ = f.metastore.Table("sales", "orders"); entry.Type != "EXTERNAL_TABLE" {
		t.Errorf("the entry is %+v", entry)
	}
	orders.wantMoved(true)
}
