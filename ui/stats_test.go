package ui_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const salesTables, changesPage = "/v1/default/namespaces/sales%1Feu/tables", "/ui/catalog/changes?warehouse=default"

func (n *node) createInSales(name string) {
	n.t.Helper()
	n.send(salesTables, object{"name": name, "schema": object{"type": "struct", "fields": []object{{"id": 1, "name": "id", "type": "long", "required": false}}}})
}

func (n *node) renameInSales(from, to string) {
	n.t.Helper()
	body := fmt.Sprintf(`{"source":{"namespace":["sales","eu"],"name":%q},"destination":{"namespace":["sales","eu"],"name":%q}}`, from, to)
	apitest.Ask{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: body}.Want(n.t, n.h, http.StatusNoContent)
}

func (n *node) dropInSales(name string) {
	n.t.Helper()
	apitest.Ask{Method: http.MethodDelete, Path: salesTables + "/" + name}.Want(n.t, n.h, http.StatusNoContent)
}

// The history must show each dbt build as one change. In this test, two dbt threads build at the same time, and their steps fill more than one
// page.
func TestDbtBuildIsOneChange(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	const runs = 5
	for range runs {
		for _, step := range []func(string){
			func(model string) { n.createInSales(model + "__dbt_tmp") },
			func(model string) { n.renameInSales(model, model+"__dbt_backup") },
			func(model string) { n.renameInSales(model+"__dbt_tmp", model) },
			func(model string) { n.dropInSales(model + "__dbt_backup") },
		} {
			step("orders")
			step("neighbour")
		}
	}
	first := n.open("admin", changesPage)
	both := first.Body.String() + n.open("admin", n.linkTo(first, "More")).Body.String()
	if strings.Count(both, "ran dbt to build") != 2*runs || strings.Contains(both, "__dbt") {
		t.Errorf("the pages show %s", both)
	}

	ofOrders := n.open("admin", changesPage+"&in=sales&in=eu&in=orders")
	wantNoText(t, ofOrders, "__dbt")
	wantWords(t, n.open("admin", n.linkTo(ofOrders, "Undo from here")), "renamed the table sales.eu.orders to sales.eu.orders__dbt_backup")
}

func TestIncrementalAndFailedDbtBuilds(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.createInSales("orders__dbt_tmp")
	n.fillOrders()
	n.dropInSales("orders__dbt_tmp")
	wantWords(t, n.open("admin", changesPage), "added 7,777 rows to sales.eu.orders")
	wantNoText(t, n.open("admin", changesPage), "__dbt")

	n.createInSales("orders__dbt_tmp")
	n.renameInSales("orders", "orders__dbt_backup")
	n.dropInSales("orders__dbt_backup?purgeRequested=true")
	wantWords(t, n.open("admin", changesPage), "created the table sales.eu.orders__dbt_tmp", "renamed the table sales.eu.orders to",
		"dropped, and asked to purge, the table sales.eu.orders__dbt_backup")
}

func TestDetailsOfChangesUnderAFilter(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales")
	n.fillOrders()
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "set-properties", "updates": object{"s3://secret/id=7": "x"}}}})
	n.restrict(management.ChangeRestriction{Type: management.TypeFilter, Column: "id", In: []string{"1"}})
	wantWords(t, n.open("admin", changesPage), "added 7,777 rows to", "set s3://secret/id=7 on")
	wantWords(t, n.open("ann", changesPage), "added rows to", "set properties on")
	wantNoText(t, n.open("ann", "/ui/catalog/changes"), "7,777", "s3://secret")
}

func TestOverviewCountsNoDroppedTables(t *testing.T) {
	t.Parallel()
	n, a := newNode(t), newAPI()
	n.dropInSales("orders")
	usage := apitest.Ask{Method: http.MethodGet, Path: "/management/v1/usage"}.Want(t, n.h, http.StatusOK)
	a.responses["GET /management/v1/usage"] = usage.Body.String()
	wantWords(t, get(t, a, "/ui/"), "Tables: 2 ", "1 dropped table")
}

func TestOverviewUsesTheCountedTotals(t *testing.T) {
	t.Parallel()
	const status = "GET /management/v1/warehouses/default/namespaces/a/tables/b/properties"
	a := newAPI()
	a.responses[tableAPI] = tableResponse(t, []object{snapshot(1, 0, summaryOf("total-records=777"))}, 1, nil)
	a.responses[status] = `{"status":{"maintenance":"enabled","checked_at":"2026-01-02T03:04:05Z","current_snapshot":{"id":1,"summary":
		{"total-records":"777","total-position-deletes":"777","added-position-deletes":"777","total-files-size":"5000"}}}}`
	wantWords(t, get(t, a, tablePage), "Health: No problems found", "Rows: about 0 Size: 5 kB")
	a.responses[status] = `{"status":{"misplaced_rows":true}}`
	wantWords(t, get(t, a, tablePage), "Health: Misplaced rows", "floeberg table verify")
}
