package trino_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// A missing or ambiguous table name must fail the query. A denial is not safe, because Trino omits the mask of a column that was denied.
func TestUnsettledNameFailsTheQuery(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.Orders", ordersFields)
	for _, table := range []string{"lake/sales/gone", "lake/sales/orders"} {
		l.request("masks", "ann", masksOf(table, "id bigint", "region varchar", "salary integer")).Want(t, l.handler, 400)
		l.request("allow", "ann", object{"operation": "SelectFromColumns", "resource": on(table)}).Want(t, l.handler, 400)
	}
}

func TestInvokerViewIsRememberedWhileTrinoPlans(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, name := range []string{"definer", "table"} {
		l.createView("sales."+name, object{})
		apitest.Ask{Method: "DELETE", Path: "/v1/default/namespaces/sales/views/" + name}.Want(t, l.handler, 204)
	}
	l.createView("sales.definer", object{"trino.run-as-owner": "eve"})
	l.createTable("sales.table", ordersFields)
	const operation = "CreateViewWithSelectFromColumns"
	l.only("eve", operation, on("lake/sales/definer")) // She runs the same query either way.
	l.only("", operation, on("lake/sales/table"))
	l.Log.Leap(t, 2*time.Hour)
	l.createNamespace("later")
	l.only("ann eve ida root", operation, on("lake/sales/definer"))
}

func TestSwitchToDefinerWorksAtOnceOnlyWithTheSameDefinition(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	type version struct{ owner, sql, column string }
	invoker, definer := version{"", "SELECT 1", "a"}, version{"eve", "SELECT 1", "a"}
	for name, tc := range map[string]struct {
		versions []version
		owners   string
	}{
		"switched":      {[]version{invoker, invoker, definer}, "eve"},
		"changed_later": {[]version{invoker, definer, {"eve", "SELECT 2", "a"}}, "eve"},
		"other_query":   {[]version{{"", "SELECT 2", "a"}, invoker, definer}, ""},
		"other_column":  {[]version{{"", "SELECT 1", "b"}, definer}, ""},
		"other_owner":   {[]version{definer, invoker, {"ida", "SELECT 1", "a"}}, "ida"},
		"switched_back": {[]version{definer, invoker}, ""},
	} {
		for i, v := range tc.versions {
			if i > 0 {
				apitest.Ask{Method: "DELETE", Path: "/v1/default/namespaces/sales/views/" + name}.Want(t, l.handler, 204)
			}
			properties := object{}
			if v.owner != "" {
				properties["trino.run-as-owner"] = v.owner
			}
			l.createViewAs("sales."+name, v.sql, schemaOf(fieldsOf(v.column+" string")), properties)
		}
		l.only(tc.owners, readForView, on("lake/sales/"+name))
	}
}

func TestLocationOfAnExistingSchemaIsChecked(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.only("eve ida root", "CreateSchema", on("lake/sales"))
	l.only("root", "CreateSchema", on("lake/sales", "properties", object{"location": "s3://lake/hr"}))
	l.only("", "CreateSchema", on("lake/sales"+strings.Repeat(".a", 40)))
}

func TestRenameInTrinoMakesNoOwner(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	own := func(namespace string) {
		name := state.GrantName{Warehouse: "default", Holder: "user:trino:eve", Namespace: []string{namespace}}
		l.Log.Put(t, name.Key(), &state.Grants{Grants: []*state.Grant{{Level: "own"}}})
	}
	own("hr")
	l.only("root", "RenameTable", on("lake/sales/items"), on("lake/hr/mine"))
	l.only("eve root", "RenameTable", on("lake/hr/pay"), on("lake/sales/given"))
	own("sales")
	l.only("eve root", "RenameTable", on("lake/sales/items"), on("lake/hr/mine"))
}
