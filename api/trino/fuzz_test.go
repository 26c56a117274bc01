package trino_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// FuzzRequests checks that no request body makes an endpoint fail.
func FuzzRequests(f *testing.F) {
	l := newLake(f)
	for _, action := range []object{
		{"operation": "SelectFromColumns", "resource": on("lake/sales/orders")},
		{"operation": "RenameTable", "resource": on("lake/sales/items"), "targetResource": object{}},
		{"operation": "CreateSchema", "resource": on("lake")},
		{"operation": "ExecuteTableProcedure", "resource": on("lake/sales/items")},
		{"operation": "SetCatalogSessionProperty", "resource": on("lake/sales")},
		{"operation": "FilterColumns", "filterResources": []any{nil}},
		{"operation": "FilterTables", "filterResources": []object{on("lake/sales/$"), on("lake/\x00/\x00"), on("lake"), {}}},
		{"operation": "GetRowFilters", "resource": on("lake/sales/orders")},
		{"operation": "GetRowFilters"},
		masksOf("lake/sales/orders", "id bigint", "salary integer"),
	} {
		f.Add(l.request("allow", "ida", action).Body)
	}
	f.Add(`{"input":null}`)
	f.Fuzz(func(t *testing.T, body string) {
		for _, address := range []string{"allow", "batch", "rows", "masks"} {
			if w := (apitest.Ask{Method: "POST", Path: "/trino/v1/" + address + mapping, As: "trino", Body: body}).Of(l.handler); w.Code != 200 && w.Code != 400 {
				t.Errorf("%s: %d %s", address, w.Code, w.Body)
			}
		}
	})
}
