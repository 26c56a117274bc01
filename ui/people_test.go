package ui_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestPersonHasGrantsAndRestrictionsOfGroups(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.GiveKey("otto", "auditor")
	n.grant("read", "group:analysts", "sales")
	n.grant("write", "key:ann", "sales", "eu", "orders")
	n.grant("own", "group:owners", "payroll")
	for _, one := range []management.ChangeRestriction{
		{Type: management.TypeMask, Path: []string{"sales"}, Column: "data", For: []string{"group:analysts"}},
		{Type: management.TypeFilter, Path: []string{"sales"}, Column: "id", In: []string{"1", "2"}, For: []string{"key:ann"}},
		{Type: management.TypeMask, Path: []string{"payroll"}, Column: "id", Except: []string{"group:analysts"}},
	} {
		n.send("/management/v1/warehouses/default/restrictions", one)
	}
	page := n.linkTo(n.open("admin", "/ui/people"), "ann")
	w := n.open("admin", page)
	wantWords(t, w, "reads namespace sales in default through analysts", "writes table sales.eu.orders in default directly", "API key id-ann",
		"data is masked (replace-with-null) in namespace sales", "Only rows where id is 1 or 2")
	wantNoText(t, w, "namespace payroll", "Others may apply")

	w = n.open("otto", page)
	wantWords(t, w, "analysts", "Others may apply")
	wantNoText(t, w, "sales", "Offboard")
	wantText(t, n.open("olga", page), http.StatusForbidden)
	wantText(t, n.open("admin", "/ui/people/access?id=nobody"), http.StatusNotFound)
}

func TestOffboardingRevokesAlsoARotatedKey(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "key:ann", "sales")
	n.send("/management/v1/keys/id-ann/rotate", management.RotateKey{})
	wantNoText(t, n.open("admin", "/ui/people/access?id=id-admin"), "Offboard")
	const page = "/ui/people/access?id=id-ann"
	offboard := n.linkTo(n.open("admin", page), "Offboard")
	wantWords(t, n.open("admin", offboard), "It revokes 1 direct grant.")
	w := n.submit("admin", offboard, url.Values{})
	wantWords(t, w, "Revoked 1 grant and the API key of ann.")
	wantNoText(t, w, "keeps the access")
	wantNoText(t, n.open("admin", page), ">active<", ">rotated<", "namespace sales")
	apitest.Ask{Method: http.MethodGet, Path: "/v1/config", As: "ann"}.Want(t, n.h, http.StatusUnauthorized)
}

func TestOffboardingEndsTheLoginsOfAUser(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	const id = "oidc:https://id.test#7"
	n.Log.Put(t, state.PersonKey(id), &state.Person{Id: id, VerifiedName: "kim@example.com", Groups: []string{"reader"}})
	for hash, token := range map[string]*state.LoginToken{
		"valid":   {Person: &state.LoginPerson{Id: id}, ExpiresMs: 1 << 43},
		"expired": {Person: &state.LoginPerson{Id: id}, ExpiresMs: 1},
		"other":   {Person: &state.LoginPerson{Id: id + "8"}, ExpiresMs: 1 << 43},
	} {
		n.Log.Put(t, state.LoginTokenKey([]byte(hash)), token)
	}
	page := n.linkTo(n.open("admin", "/ui/people"), "kim@example.com")
	w := n.open("admin", page)
	wantWords(t, w, "reads all data", "1 login token")
	wantWords(t, n.submit("admin", n.linkTo(w, "Offboard"), url.Values{}), "all logins of kim@example.com", "disable the account")
	wantWords(t, n.open("admin", page), "Logins None")
}

func TestPeopleAndKeysAreSortedByName(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/people"] = `{"people":[{"id":"oidc:x#1","name":"kim"}]}`
	a.responses["GET /management/v1/keys"] = `{"keys":[{"id":"key-1","name":"zoe","status":"active","expires_soon":true},
		{"id":"key-2","name":"gone","status":"revoked"},{"id":"key-3","name":"dbt","status":"active"}]}`
	for page, names := range map[string]string{"/ui/people": "dbt kim zoe", "/ui/keys": "dbt gone zoe"} {
		w := get(t, a, page)
		wantRows(t, w, 3, names)
		wantWords(t, w, "expires soon")
	}
}
