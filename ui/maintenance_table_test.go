package ui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const ordersManagement = "/management/v1/warehouses/default/namespaces/sales%1Feu/tables/orders"

func (n *node) setOnOrders(properties object) {
	n.t.Helper()
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "set-properties", "updates": properties}}})
}

func TestOwnerTurnsMaintenanceOnAndOff(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.grant("write", "key:ann", "sales")
	n.fillOrders()
	n.send("/v1/default/namespaces/sales/properties", object{"updates": object{"history.expire.max-snapshot-age-ms": "172800000"}})
	wantNoText(t, n.open("ann", ordersPage), "Turn maintenance")
	wantWords(t, n.open("olga", ordersPage), "Next maintenance: unscheduled Turn maintenance on")

	on := n.linkTo(n.open("olga", ordersPage), "Turn maintenance on")
	asked := n.open("olga", on)
	wantWords(t, asked, "Turn maintenance on for “orders”?", "Snapshots expire 2 days after", "does not adopt the table")
	wantWords(t, n.submit("olga", on, filled(asked)), "Next maintenance: when changes need it Turn maintenance off")
	committed := n.detail("metadata file")
	wantWords(t, n.submit("olga", on, filled(asked)), "Next maintenance: when changes need it")
	if n.detail("metadata file") != committed {
		t.Error("the repeated form has made a second commit")
	}

	off := n.linkTo(n.open("olga", ordersPage), "Turn maintenance off")
	asked = n.open("olga", off)
	wantNoText(t, asked, "erasure deadline")
	n.setOnOrders(object{"floeberg.erase-within": "30d"})
	asked = n.submit("olga", off, filled(asked))
	wantWords(t, asked, "Nothing was changed", "the deadline will be missed")
	wantWords(t, n.submit("olga", off, filled(asked)), "Turn maintenance on")
	wantWords(t, n.open("olga", ordersPage+"&tab=details"), "floeberg.maintenance: off")
	wantText(t, n.open("olga", strings.Replace(off, "to=off", "to=compact", 1)), http.StatusNotFound)
}

func TestTurningMaintenanceOnAdoptsNoTable(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	file := n.detail("metadata file")
	apitest.Ask{Method: http.MethodPost, Path: ordersAPI + "/unregister"}.Want(t, n.h, http.StatusOK)
	n.send("/v1/default/namespaces/sales%1Feu/register", object{"name": "orders", "metadata-location": file})
	adoption := func() string {
		ask := apitest.Ask{Method: http.MethodPost, Path: ordersManagement + "/adopt", Body: `{"dry_run":true}`}
		return ask.Want(t, n.h, http.StatusOK).Body.String()
	}
	before, on := adoption(), n.linkTo(n.open("admin", ordersPage), "Turn maintenance on")
	wantWords(t, n.submit("admin", on, filled(n.open("admin", on))), "Next maintenance: unscheduled until the first write Turn maintenance off")
	if after := adoption(); !strings.Contains(before, `"needed":true`) || !strings.Contains(after, `"needed":true`) {
		t.Errorf("a dry run of the adoption gave %s, and now gives %s", before, after)
	}
}

func TestMaintenanceOfAReplacedTableIsNotSwitched(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	on := n.linkTo(n.open("admin", ordersPage), "Turn maintenance on")
	form := filled(n.open("admin", on))
	n.dropInSales("orders")
	n.send(salesTables, object{"name": "orders", "schema": client.Schema()})
	wantWords(t, n.submit("admin", on, form), "Another table has got the name")
	wantWords(t, n.open("admin", ordersPage), "Turn maintenance on")
}

func TestWarehouseMaintenanceSavesOnlyTheChangedParts(t *testing.T) {
	t.Parallel()
	const page = "/ui/warehouses/maintenance?name=default"
	n := newNode(t)
	first, second := n.open("admin", page), n.open("admin", page)
	n.submit("admin", page, filled(first, "compact", "yes"))
	n.submit("admin", page, filled(second, "expire", "yes"))
	wantWords(t, n.open("admin", page), "The setting is compact,expire.")

	a := newAPI()
	a.responses["GET /management/v1/warehouses/default"] = `{"name":"default","maintenance":"expire"}`
	a.refusals = map[string]string{"PATCH /management/v1/warehouses/default": "CommitFailedException"}
	w := visit{method: http.MethodPost, path: page, key: key, form: url.Values{"expire_shown": {"yes"}, "orphans": {"yes"}}}.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "refused", `name="orphans" value="yes" checked`, `name="expire" value="yes">`)
}
