package ui_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestHomeListsTheUsersTables(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "key:ann", "sales")
	n.grant("own", "key:olga", "sales")
	n.fillOrders()
	opened := n.open("ann", "/ui/catalog/table?in=sales&in=eu&in=neighbour")
	n.linkTo(opened, "orders") // the navigation tree must link to the sibling table
	cookie := opened.Result().Cookies()[0]
	home := func(as string) *httptest.ResponseRecorder {
		header := http.Header{"Cookie": {"floeberg_key=" + apitest.KeyOf(as) + "; " + cookie.Name + "=" + cookie.Value}}
		return apitest.Ask{Method: http.MethodGet, Path: "/ui/", As: apitest.NoKey, Header: header}.Of(n.h)
	}
	wantWords(t, home("ann"), "Recently opened Table | Description | Data updated | Rows | sales.eu.neighbour | | never | 0 |",
		"Rows | sales.eu.orders | All <orders> |", "15,554 | sales.eu.neighbour")
	wantNoText(t, home("olga"), "Recently opened", "salaries")
	apitest.Ask{Method: http.MethodDelete, Path: "/v1/default/namespaces/sales%1Feu/tables/neighbour"}.Want(t, n.h, http.StatusNoContent)
	wantNoText(t, home("ann"), "neighbour", "can't be shown")
}

func TestHomeListsQuietTables(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses[whoami] = caller("GetConfig", "ListNamespaces", "ListTables", "LoadTable")
	a.responses["GET /management/v1/warehouses/default/changes"] = `{}`
	wantWords(t, get(t, a, "/ui/"), "No recently changed tables")
	a.responses["GET /v1/default/namespaces"] = `{"namespaces":[["a"]]}`
	a.responses["GET /v1/default/namespaces/a/tables"] = `{"identifiers":[{"name":"b"}]}`
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/properties"] = `{"status":{"comment":"Countries"}}`
	wantWords(t, get(t, a, "/ui/"), "a.b | Countries |")
}
