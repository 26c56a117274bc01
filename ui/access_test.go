package ui_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const (
	ordersPage   = "/ui/catalog/table?in=sales&in=eu&in=orders&warehouse=default"
	ordersAccess = ordersPage + "&tab=access"
	salesAccess  = "/ui/catalog?in=sales&warehouse=default&tab=access"
)

// withoutSuggestions removes the grant form's suggested names from a response. For an admin, the suggestions include API keys that have no
// access to the object.
func withoutSuggestions(w *httptest.ResponseRecorder) *httptest.ResponseRecorder {
	w.Body = bytes.NewBuffer(regexp.MustCompile(`<datalist.*?</datalist>`).ReplaceAll(w.Body.Bytes(), nil))
	return w
}

func TestAccessShowsLevelsAndOrigins(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, name := range []string{"idle", "Zoe", "gone"} {
		n.GiveKey(name, "nobody")
	}
	n.GiveKey("intern", "analysts")
	n.grant("read", "group:analysts", "sales")
	n.grant("own", "key:olga", "sales")
	n.grant("write", "key:Zoe", "sales", "eu", "orders")
	n.grant("read", "key:gone")
	n.grant("read", "user:cert:cn:carl", "sales", "eu", "neighbour")
	n.RevokeKey("gone")
	n.PutPolicies("", cedar.DefaultText+`@id("no-interns") forbid (principal == Floeberg::User::"id-intern", action, resource is Floeberg::Table);
		@id("keep") forbid (principal == Floeberg::User::"id-Zoe", action == Floeberg::Action::"DropTable", resource);
		@id("guest") @column_mask("{\"id\":\"replace-with-null\"}") permit (principal == Floeberg::User::"cert:gus", action == Floeberg::Action::"LoadTable", resource);`)

	w := n.open("admin", ordersAccess)
	wantWords(t, w, "Name | Kind | Level | Origin | admin | group | own | policy admin | analysts | group | read | grant read on namespace sales | "+
		"reader | group | read | policy reader | writer | group | write | policy writer | cert:gus | user | read only some rows or columns | policy guest | admin id-admin | key | own |",
		"ann id-ann | key | read | member of analysts | gone id-gone | key | the key has ended | grant read on warehouse default | "+
			"intern id-intern | key | none | member of analysts forbidden by policy no-interns | olga id-olga | key | own | grant own on namespace sales |",
		"Zoe id-Zoe | key | write without DropTable | grant write on this table Revoke forbidden by policy keep |")
	wantNoText(t, withoutSuggestions(w), "idle", "auditor", "carl", "Revoke read", "only a part")
	if got := n.linkTo(w, "namespace sales"); got != salesAccess {
		t.Errorf("a grant from above leads to %s", got)
	}
	// A grant on a table gives its holder no access level on the namespaces above the table.
	wantNoText(t, withoutSuggestions(n.open("admin", salesAccess)), "Zoe", "carl")
	wantWords(t, n.open("admin", salesAccess+"&list=grants"), "cert:cn:carl | user | read | table sales.eu.neighbour Revoke |")

	owner := n.open("olga", ordersAccess)
	wantWords(t, owner, "Origin | admin | group | own | policy admin | analysts | group | read |", "cert:gus | user | read", "Zoe id-Zoe | key | write without DropTable |")
	wantNoText(t, owner, "id-ann", "intern")
	reader := n.open("ann", ordersAccess)
	wantWords(t, reader, "may read", "may not grant", "Origin | analysts | group | read | grant read on namespace sales | Only your own grants")
	wantNoText(t, reader, "olga", "Zoe", "/grant?", "Revoke")
	for _, query := range []string{"path=payroll", "path=payroll%1Fsalaries&kind=table", "path=nothing"} {
		apitest.Ask{Method: http.MethodGet, Path: "/management/v1/warehouses/default/access?" + query, As: "ann"}.Want(t, n.h, http.StatusNotFound)
	}
	for _, query := range []string{"kind=table", "kind=x", "page_token=*"} {
		apitest.Ask{Method: http.MethodGet, Path: "/management/v1/warehouses/default/access?" + query}.Want(t, n.h, http.StatusBadRequest)
	}
}

func TestAccessShowsNoKeysOfOtherTenants(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.Log.Put(t, state.APIKeyKey(authn.HashKey(apitest.KeyOf("boss"))), &state.APIKey{Id: "id-boss", Name: "boss", Groups: []string{"admin"}, Tenant: "acme"})
	w := n.open("boss", ordersAccess)
	wantWords(t, w, "boss id-boss | key | own |")
	wantNoText(t, w, "id-admin", "id-reader")
}
