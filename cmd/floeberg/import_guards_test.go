package main

import (
	"slices"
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
	for _, settings := range []hivetest.Settings{{Listeners: "AuthorizationPreEventListener"}, {Version: "4.0.1"}} {
		l := newLake(t)
		l.metastore.Set(settings)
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

		settings.Failing = []string{"alter_table_with_environment_context"}
		l.metastore.Set(settings)
		l.want(importResults{"orders": "skipped", "items": "skipped"}, "--fence")
		l.wantGuarded()
	}
}

func TestFenceWithoutItsGuardSaysSo(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.metastore.Set(hivetest.Settings{Version: "4.0.1", Failing: []string{"create_database"}})
	orders := l.table("orders")
	l.want(importResults{"orders": "registered", "": "skipped: can still DROP its fenced tables"}, "--fence")
	orders.wantMoved(true)
	l.metastore.Set(hivetest.Settings{Version: "4.0.1"})
	l.want(importResults{"orders": "present"}, "--fence")
	l.wantGuarded("orders")
}

func TestNoGuardWhereTheSealIsEnough(t *testing.T) {
	t.Parallel()
	for hiveType, settings := range map[string]hivetest.Settings{
		"EXTERNAL_TABLE": {}, "INDEX_TABLE": {Listeners: "AuthorizationPreEventListener", Unknown: []string{"get_catalogs"}},
	} {
		l := newLake(t)
		l.metastore.Set(settings)
		l.table("orders")
		l.want(importResults{"orders": "registered"}, "--fence")
		l.wantGuarded()
		fenced, _ := l.metastore.Table("sales", "orders")
		l.want(importResults{"orders": "returned"}, "--unfence")
		if returned, _ := l.metastore.Table("sales", "orders"); fenced.Type != hiveType || returned.Type != "EXTERNAL_TABLE" {
			t.Errorf("the types are %s and then %s, want %s first", fenced.Type, returned.Type, hiveType)
		}
	}
}
