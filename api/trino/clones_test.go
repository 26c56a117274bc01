package trino_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestCloneNeedsItsSource(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.query = "?catalogs=lake=default,dev=other&applies=rows,masks"
	l.PutPolicies("other", `permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource in Floeberg::Warehouse::"other");`)
	for table, readers := range map[[2]string]string{{"sales", "orders"}: "eve root", {"sales", "items"}: salesReaders, {"hr", "pay"}: "root"} {
		l.Clone(table[:]...)
		name := "dev/" + table[0] + "/" + table[1]
		l.only(readers, "SelectFromColumns", on(name))
		l.only(readers, "SelectFromColumns", on(name+"$files"))
		l.only(readers, "DeleteFromTable", on(name))
		l.only(readers, "CreateTable", on(name))
		l.only("", readForView, on(name))
		l.only("", readForView, on(name+"$files"))
		l.only(everybody, "ShowColumns", on(name))
		l.only(everybody, "DropTable", on(name))
		l.only(everybody, "RenameTable", on(name), on(name+"2"))
	}
	same(t, l.filters("ann", "dev/sales/orders"), "false")
	same(t, l.visible("ann", "FilterTables", "dev/sales/orders", "dev/sales/items"), "dev/sales/orders", "dev/sales/items")

	// Trino may have loaded the clone just before another table took its name.
	const tables = "/v1/other/namespaces/sales/tables"
	apitest.Ask{Method: "DELETE", Path: tables + "/orders"}.Want(t, l.handler, 204)
	apitest.Ask{Method: "POST", Path: tables, Body: encode(t, object{"name": "orders", "schema": schemaOf(ordersFields)})}.Want(t, l.handler, 200)
	l.only("eve root", "SelectFromColumns", on("dev/sales/orders"))
}
