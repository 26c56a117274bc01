package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func (l *lake) wantGuarded(want ...string) {
	l.t.Helper()
	if got := l.metastore.Guarded(); !slices.Equal(got, want) {
		l.t.Errorf("the guarded tables are %v, want %v", got, want)
	}
}

func TestGuardFollowsTheFences(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.table("orders")
	l.table("items")
	l.want(importResults{"orders": "importable", "items": "importable"}, "--fence", "--dry-run")
	l.want(importResults{"orders": "registered", "items": "registered"})
	l.wantGuarded()
	l.metastore.Before(func(method string) {
		if method == "lock" { // the first call of a fence
			l.wantGuarded("orders")
		}
	})
	l.want(importResults{"orders": "present", "items": "omitted"}, "--fence", "--exclude", "sales.items")
	l.metastore.Before(nil)
	l.want(importResults{"orders": "omitted", "items": "present"}, "--fence", "--exclude", "sales.orders")
	l.wantGuarded("items", "orders")
	l.want(importResults{"orders": "returned", "items": "omitted"}, "--unfence", "--exclude", "sales.items")
	l.wantGuarded("items")
	l.want(importResults{"orders": "omitted", "items": "returned"}, "--unfence")
	l.wantGuarded()

	l.metastore.Set(hivetest.Settings{Failing: []string{"alter_table_with_environment_context"}})
	l.want(importResults{"orders": "skipped", "items": "skipped"}, "--fence")
	l.wantGuarded()
}

func TestFenceWithoutItsGuardSaysSo(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.metastore.Set(hivetest.Settings{Failing: []string{"create_database"}})
	orders := l.table("orders")
	l.want(importResults{"orders": "registered", "": "skipped: can still DROP its fenced tables"}, "--fence")
	orders.wantMoved(true)
	l.metastore.Set(hivetest.Settings{})
	l.want(importResults{"orders": "present"}, "--fence")
	l.wantGuarded("orders")
}

func TestFenceWarnsOfDropsInHive2(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.metastore.Set(hivetest.Settings{Unknown: []string{"get_catalogs"}})
	l.table("orders")
	if _, stderr := l.want(importResults{"orders": "registered"}, "--fence"); !strings.Contains(stderr, "Hive 2 can still drop") {
		t.Errorf("no warning: %s", stderr)
	}
	l.wantGuarded()
}

// One sealed entry breaks the listing of its database, also if the import leaves it out.
func TestFenceRepairsAllSealedEntries(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	entry, _ := l.metastore.Table("sales", "orders")
	entry.Type, entry.Parameters["floeberg.before.type"] = "INDEX_TABLE", entry.Type
	l.metastore.PutTable(entry)
	l.want(importResults{"orders": "omitted"}, "--fence", "--exclude", "sales.orders")
	if entry, _ = l.metastore.Table("sales", "orders"); entry.Type != "EXTERNAL_TABLE" {
		t.Errorf("the entry is %+v", entry)
	}
	orders.wantMoved(true)
}
