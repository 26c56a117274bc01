package ui_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestOwnerGrantsAndRevokesOnEachKind(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "group:owners")
	for _, page := range []string{"/ui/catalog?warehouse=default", "/ui/catalog?in=sales", ordersPage, "/ui/catalog/view?in=sales&in=eu&in=recent"} {
		form := strings.Replace(page, "?", "/grant?", 1)
		wantText(t, n.open("olga", n.linkTo(n.open("olga", page), "Access")), http.StatusOK, "<button>Grant</button>")
		wantText(t, n.submit("olga", form, url.Values{"level": {"write"}, "holder": {"<b>"}}), http.StatusOK, "write group:NAME", `value="&lt;b&gt;"`, "<option selected>write")
		wantWords(t, n.submit("olga", form, url.Values{"holder_kind": {"key"}, "holder": {" ann "}}), "The grant applies on all nodes.", "ann id-ann | key | read | grant read on this")
		again := n.submit("olga", form, url.Values{"holder_kind": {"group"}, "holder": {"key:ann"}})
		wantWords(t, again, "already has this grant")
		wantText(t, n.open("ann", page), http.StatusOK)
		wantWords(t, n.submit("ann", form, url.Values{"level": {"own"}, "holder": {"key:ann"}}), "ManageGrants")

		revoke := n.linkTo(again, "Revoke read from key:ann")
		wantWords(t, n.open("olga", revoke), "from key:id-ann (ann)?", "All nodes refuse the grant")
		wantText(t, n.open("ann", page), http.StatusOK)
		done := n.submit("olga", revoke, url.Values{})
		wantWords(t, done, "The grant was revoked.")
		wantNoText(t, done, "id-ann")
		wantText(t, n.open("ann", page), http.StatusNotFound)
		wantWords(t, n.submit("olga", revoke, url.Values{}), "Nothing was revoked")
	}
}

func TestWarningsAboutGrants(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	wantWords(t, n.submit("admin", "/ui/catalog/grant?in=sales", url.Values{"holder": {"group:analyts"}}), "The grant applies", "no API key is in the group analyts")
	n.grant("own", "key:olga", "sales")
	n.grant("write", "key:olga", "sales", "eu", "orders")
	revoke := n.linkTo(n.open("olga", ordersAccess), "Revoke write from key:olga")
	wantWords(t, n.submit("olga", revoke, url.Values{}), "The grant was revoked.", "key:olga still has own on namespace sales")

	n.grant("read", "key:ann", "sales", "eu", "neighbour")
	apitest.Ask{Method: http.MethodDelete, Path: "/v1/default/namespaces/sales%1Feu/tables/neighbour"}.Want(t, n.h, http.StatusNoContent)
	all := n.open("olga", salesAccess+"&list=grants")
	wantWords(t, all, "table sales.eu.neighbour does not exist now")
	done := n.submit("olga", n.linkTo(all, "Revoke read from key:ann"), url.Values{})
	wantWords(t, done, "The grant was revoked.", "Level | On | Given")
	wantNoText(t, done, "neighbour")

	wantWords(t, n.open("olga", n.linkTo(done, "Recent readers")), "Readers of “sales”")
	wantWords(t, n.open("olga", n.linkTo(done, "Revoke own from key:olga")), "key:olga is the last owner of namespace sales")
	last := n.submit("olga", n.linkTo(done, "Revoke own from key:olga"), url.Values{})
	wantWords(t, last, "you can no longer open the namespace sales")
	wantWords(t, n.open("olga", n.linkTo(last, "Continue")), "You have no permissions yet")
}

func TestRenameAsksIfAccessChanges(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales", "eu")
	n.grant("own", "group:owners", "payroll")
	page := n.linkTo(n.open("admin", ordersPage), "Rename")
	asked := n.submit("admin", page, filled(n.open("admin", page), "namespace", "sales", "name", "orders"))
	wantWords(t, asked, "Nothing was renamed yet", "this access ends: group:analysts (read)", "Rename anyway")
	other := n.submit("admin", page, filled(asked, "namespace", "payroll", "name", "orders"))
	wantWords(t, other, "Nothing was renamed yet", "this access begins: group:owners (own)")
	wantText(t, n.open("ann", ordersPage), http.StatusOK)
	renamed := n.submit("admin", page, filled(other, "namespace", "payroll", "name", "orders"))
	wantWords(t, renamed, "The name was changed.")
	page = n.linkTo(renamed, "Rename")
	wantWords(t, n.submit("admin", page, filled(n.open("admin", page), "namespace", "payroll", "name", "same_readers")), "The name was changed.")
}

func TestFirstPageLeadsToAnyWarehouse(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	wantWords(t, n.open("ann", "/ui/"), "You have no permissions yet", "floeberg grant read NAME --to key:ann")
	n.send("/v1/other/namespaces", object{"namespace": []string{"logs"}})
	n.send("/management/v1/warehouses/other/grants", management.ChangeGrant{Level: "read", Holder: "key:ann", Path: []string{"logs"}})
	wantText(t, n.open("ann", "/ui/"), http.StatusOK, "/ui/catalog?in=logs&amp;warehouse=other", "/ui/connect?warehouse=other")
	n.crawl("ann", "warehouse=default")
	n.grant("read", "key:ann", "sales")
	wantText(t, n.open("ann", "/ui/"), http.StatusOK, "/ui/catalog?in=sales&amp;warehouse=default", "/ui/catalog?warehouse=other")
}

func TestCommandForNewUserIsQuoted(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses[whoami] = `{"id":"x","holder":"user:oidc:https://id.test#a b's"}`
	wantWords(t, get(t, a, "/ui/account"), `floeberg grant read NAME --to 'user:oidc:https://id.test#a b'\''s'`)
}

func TestHoldersOfGrantsMeetNoErrorAndNoNeighbour(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales", "eu", "orders")
	n.grant("own", "key:olga", "sales", "eu")
	n.grant("read", "group:secretaries", "payroll")
	reached := n.crawl("ann", "neighbour", "sales.eu.recent", "in=recent", "payroll", "salaries", "secretaries", "olga", "warehouse=other", `method="post" action="/ui/catalog`)
	if !strings.Contains(reached, ordersAccess+"\n") || regexp.MustCompile(`/(drop|labels|rename|new|register|maintain|revoke|undo)\?|/dropped\?in=`).MatchString(reached) {
		t.Errorf("a reader reaches:\n%s", reached)
	}
	reached = n.crawl("olga", "payroll", "salaries", "secretaries", "warehouse=other")
	if regexp.MustCompile(`/(drop|labels|new|register|revoke)\?(in=sales&)?(warehouse|$)|/dropped\?in=sales&warehouse`).MatchString(reached) {
		t.Errorf("an owner is offered a change above its namespace:\n%s", reached)
	}

	table := n.open("olga", ordersPage)
	submit := func(page string, fields ...string) *httptest.ResponseRecorder {
		t.Helper()
		return n.submit("olga", page, filled(n.open("olga", page), fields...))
	}
	wantWords(t, submit(n.linkTo(table, "Edit labels"), "name", "tier", "value", "gold"), "The change was saved.")
	wantWords(t, submit(n.linkTo(table, "Maintain")), "Maintenance of “orders”")
	namespace := submit(n.linkTo(table, "Drop"), "confirm", "orders")
	wantWords(t, submit(n.linkTo(namespace, "Recently dropped")), "It was restored.", "tier: gold")
	wantWords(t, submit(n.linkTo(namespace, "New namespace"), "name", "north"), "The namespace was created.")
}

func TestGrantsInRecords(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas("", "")
	const b = `"object":{"kind":"Table","warehouse":"default","namespace":["a"],"name":"b"}`
	a.responses["GET /management/v1/audit"] = `{"default_warehouse":"default","records":[
		{"event":"outcome","status":200,"operation":"RevokeGrant","mode":"read",` + b + `,"to":{"kind":"Group","name":"analysts"}},
		{"event":"decision","decision":"allow","operation":"Grant","mode":"own",` + b + `,"to":{"kind":"Key","name":"etl","id":"key-1"},
			"policies":["grant own on namespace a to user:oidc:https://id.test/x#1"]}]}`
	log := get(t, a, "/ui/audit")
	wantWords(t, log, "RevokeGrant (read) | table a.b from group analysts |", "Grant (own) | table a.b to key etl (key-1) |", "grant own on namespace a to user:")
	wantText(t, log, http.StatusOK, ">table a.b</a>")
	wantNoText(t, log, "analysts</a>", "(key-1)</a>", "#1</a>")
	wantWords(t, get(t, a, tablePage+"&tab=changes"), "RevokeGrant (read) from group analysts |", "Grant (own) to key etl (key-1) |")

	a = newPolicyAPI()
	a.responses["POST /management/v1/policies/try"] = `{"changed":[{"principal":"ann","action":"LoadNamespace",
		"now":[{"policy":"the way to grant read on table a.b to group:analysts","grant":true}]}]}`
	wantWords(t, postPolicies(t, a, "new", ""), "until now permitted by the way to the grant “read on table a.b to group:analysts”")
}
