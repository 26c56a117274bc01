package admin_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const grants = warehouses + "/default/grants"

// teams is a node with the namespaces sales, sales.eu and hr. Each has the tables t and u. Ann is in the group analysts.
type teams struct {
	*apitest.Site
	t *testing.T
	h http.Handler
}

func newTeams(t *testing.T) teams {
	t.Helper()
	s, h := newNode(t)
	s.GiveKey("ann", "analysts")
	s.GiveKey("bob", "others")
	m := teams{s, t, h}
	for _, namespace := range []string{"sales", "sales.eu", "hr"} {
		m.want(200, "", "POST", "/v1/default/namespaces", client.Object{"namespace": strings.Split(namespace, ".")})
		m.createTable(namespace + ".t")
		m.createTable(namespace + ".u")
	}
	return m
}

// want sends a request and returns the body of the answer.
func (m teams) want(status int, as, method, path string, body any) string {
	m.t.Helper()
	return jsonAsk(m.t, as, method, path, body).Want(m.t, m.h, status).Body.String()
}

func jsonAsk(t *testing.T, as, method, path string, body any) apitest.Ask {
	t.Helper()
	a := apitest.Ask{Method: method, Path: path, As: as}
	if body != nil {
		a.Body = asJSON(t, body)
	}
	return a
}

func namespaceAt(name string) string {
	return "/v1/default/namespaces/" + strings.ReplaceAll(name, ".", "%1F")
}

func tableAt(name string) string {
	last := strings.LastIndexByte(name, '.')
	return namespaceAt(name[:last]) + "/tables/" + name[last+1:]
}

func (m teams) createTable(name string) {
	m.t.Helper()
	last := strings.LastIndexByte(name, '.')
	m.want(200, "", "POST", namespaceAt(name[:last])+"/tables", client.Object{"name": name[last+1:], "schema": client.Schema()})
}

// grantOf parses "LEVEL HOLDER [NAME [KIND]]".
func grantOf(text string) management.ChangeGrant {
	words := append(strings.Fields(text), "", "")
	return management.ChangeGrant{Level: words[0], Holder: words[1], Path: strings.FieldsFunc(words[2], func(r rune) bool { return r == '.' }), Kind: words[3]}
}

func (m teams) grant(status int, as, text string) string {
	m.t.Helper()
	return m.want(status, as, "POST", grants, grantOf(text))
}

func (m teams) revoke(status int, as, text string) string {
	m.t.Helper()
	return m.want(status, as, "POST", grants+"/revoke", grantOf(text))
}

// listed compares the grants that a principal sees for a query.
func (m teams) listed(as, query string, want ...string) management.GrantList {
	m.t.Helper()
	list := apitest.Decode[management.GrantList](m.t, jsonAsk(m.t, as, "GET", grants+"?"+strings.ReplaceAll(query, ".", "%1F"), nil).Want(m.t, m.h, 200))
	var got []string
	for _, g := range list.Grants {
		text := strings.TrimSpace(fmt.Sprint(g.Level, " ", g.Holder, " ", g.On.Kind, " ", strings.Join(g.On.Path, ".")))
		if g.Missing {
			text += " missing"
		}
		got = append(got, text)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Errorf("grants?%s as %q (-want +got):\n%s", query, as, diff)
	}
	return list
}

func (m teams) has(text string, wanted ...string) {
	m.t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			m.t.Errorf("%s lacks %q", text, want)
		}
	}
}

func TestGrantShowsTheWayAndNoNeighbour(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.want(404, "ann", "GET", "/v1/config?warehouse=default", nil)
	m.grant(200, "", "read group:analysts sales.eu.t")
	m.want(200, "ann", "GET", "/v1/config?warehouse=default", nil)
	m.has(m.want(200, "ann", "GET", "/v1/default/namespaces", nil), `"namespaces":[["sales"]]`)
	m.has(m.want(200, "ann", "GET", "/v1/default/namespaces?parent=sales", nil), `"namespaces":[["sales","eu"]]`)
	m.has(m.want(200, "ann", "GET", namespaceAt("sales")+"/tables", nil), `"identifiers":[]`)
	m.has(m.want(200, "ann", "GET", namespaceAt("sales.eu")+"/tables", nil), `"identifiers":[{"namespace":["sales","eu"],"name":"t"}]`)
	m.want(200, "ann", "GET", tableAt("sales.eu.t"), nil)
	for _, hidden := range []string{tableAt("sales.eu.u"), tableAt("sales.t"), namespaceAt("hr"), namespaceAt("sales.eu.t"), "/v1/config?warehouse=other"} {
		m.want(404, "ann", "GET", hidden, nil)
	}
	m.want(403, "ann", "DELETE", tableAt("sales.eu.t"), nil)
	m.want(403, "ann", "POST", namespaceAt("sales")+"/properties", client.Object{"updates": client.Object{"a": "b"}})
	m.want(403, "ann", "GET", warehouses+"/default", nil)
	if found := m.want(200, "ann", "GET", "/management/v1/search?q=sales", nil); strings.Contains(found, `"u"`) {
		t.Errorf("the search shows a neighbour: %s", found)
	}
	m.revoke(200, "", "read group:analysts sales.eu.t")
	m.want(404, "ann", "GET", "/v1/config?warehouse=default", nil)
}

// An owner has exactly these actions beyond those of a writer, and none outside of its name.
func TestActionsOfLevels(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	authorizer, ann := m.Authorizer(), authz.Principal{ID: "id-ann", Groups: []string{"analysts"}}
	table := authz.Resource{Kind: authz.KindTable, Warehouse: "default", Namespace: []string{"sales"}, Name: "t"}
	owned := []authz.Action{"LoadDropped", "ListReports", "MaintainTable", "ManageGrants", "ManageLabels", "ShowGrants"}
	for rank, level := range authz.Levels() {
		m.grant(200, "", string(level)+" key:ann")
		for _, on := range []authz.Resource{
			table, {Kind: authz.KindWarehouse, Warehouse: "default"}, {Kind: authz.KindWarehouse, Warehouse: "other"},
			{Kind: authz.KindCluster}, {Kind: authz.KindPolicySet, Warehouse: "default"},
		} {
			for _, action := range cedar.ActionsOn(on.Kind) {
				want := action.Class() == authz.ClassRead || rank > 0 && action.Class() == authz.ClassWrite || rank > 1 && slices.Contains(owned, action)
				want = want && on.Warehouse == "default"
				if got, err := authorizer.Authorize(t.Context(), authz.Request{Principal: ann, Action: action, Resource: on}, true); err != nil || got.Allowed != want {
					t.Errorf("%s: %s on %s is allowed: %t, %v", level, action, on, got.Allowed, err)
				}
			}
		}
	}
}

func TestOwnerGrantsThereAndNowhereElse(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.grant(200, "", "own key:ann sales.eu")
	m.grant(200, "", "read group:analysts hr")
	m.grant(200, "", "write group:etl sales")
	m.grant(200, "", "read group:spies sales.t")
	m.grant(200, "ann", "write group:others sales.eu.t")
	m.grant(403, "ann", "read group:others sales")
	m.grant(403, "ann", "read group:others")
	m.has(m.grant(403, "ann", "read group:others hr.t"), "ManageGrants on table hr.t")
	m.revoke(403, "ann", "write group:etl sales")
	m.grant(403, "bob", "own key:bob sales.eu.t")
	if hidden, missing := m.grant(404, "ann", "read group:others sales.t"), m.grant(404, "ann", "read group:others sales.x"); hidden != strings.ReplaceAll(missing, ".x", ".t") {
		t.Errorf("a hidden table gets %s, a missing one %s", hidden, missing)
	}

	m.listed("ann", "path=sales.eu", "write group:etl namespace sales", "write group:others table sales.eu.t", "own key:ann namespace sales.eu")
	m.listed("ann", "path=sales.eu&holder=group:etl", "write group:etl namespace sales")
	if list := m.listed("ann", "", "read group:analysts namespace hr", "own key:ann namespace sales.eu"); !list.OnlyOwn {
		t.Error("the list does not say that it is incomplete")
	}
	m.listed("bob", "path=sales.eu.t", "write group:others table sales.eu.t")
	m.want(403, "bob", "GET", grants+"?holder=key:ann", nil)

	m.want(204, "ann", "PATCH", labels+"?namespace=sales%1Feu&table=u", client.Object{"labels": client.Object{"a": "b"}})
	m.want(204, "bob", "DELETE", tableAt("sales.eu.t"), nil)
	m.want(204, "ann", "POST", warehouses+"/default/undrop", client.Object{"kind": "table", "path": []string{"sales", "eu", "t"}})
}

func TestGrantsFollowNames(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.grant(200, "", "read group:analysts sales.t")
	m.grant(200, "", "write key:bob hr")
	preview := grants + "/rename?" + url.Values{"path": {"sales\x1ft"}, "to": {"hr\x1fmoved"}}.Encode()
	m.has(m.want(200, "", "GET", preview, nil), "ends: group:analysts (read)", "begins: key:bob (write)")
	if got := m.want(200, "writer", "GET", preview, nil); strings.Contains(got, "analysts") || !strings.Contains(got, "ends: 1 of") {
		t.Errorf("a writer is told %s", got)
	}
	m.has(m.want(200, "reader", "GET", preview, nil), `"warnings":[]`)

	m.want(204, "", "DELETE", tableAt("sales.t"), nil)
	m.has(strings.Join(m.listed("", "path=sales.t", "read group:analysts table sales.t missing").Warnings, ""), "no namespace, table or view")
	m.want(200, "", "POST", namespaceAt("sales")+"/views", json.RawMessage(`{"name":"t",`+oneColumn+`,`+oneQuery+`}`))
	m.want(200, "ann", "GET", namespaceAt("sales")+"/views/t", nil)
	m.listed("", "path=sales.t", "read group:analysts view sales.t")
	m.want(204, "", "DELETE", namespaceAt("sales")+"/views/t", nil)
	m.has(m.grant(404, "", "write group:analysts sales.t"), "create it first")
	m.revoke(200, "", "read group:analysts sales.t")
}

func TestNameOfANamespaceAndATable(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.createTable("sales.eu")
	m.has(m.grant(400, "", "read group:analysts sales.eu"), "--kind")
	m.grant(200, "", "read group:analysts sales.eu table")
	m.want(200, "ann", "GET", tableAt("sales.eu"), nil)
	m.want(404, "ann", "GET", tableAt("sales.eu.t"), nil)
	m.revoke(200, "", "read group:analysts sales.eu")
}

func TestPoliciesBeatGrants(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.grant(200, "", "own group:analysts sales")
	m.want(200, "", "PUT", "/management/v1/policies?warehouse=default", client.Object{"text": `
		forbid (principal in Floeberg::Group::"analysts", action, resource == Floeberg::Table::"default/sales/u");
		@row_filter("{\"type\":\"not-null\",\"term\":\"id\"}")
		permit (principal in Floeberg::Group::"analysts", action, resource == Floeberg::Table::"default/sales/eu/u");`})
	m.want(200, "ann", "GET", tableAt("sales.t"), nil)
	m.want(404, "ann", "GET", tableAt("sales.u"), nil)
	m.has(m.want(403, "ann", "GET", tableAt("sales.eu.u"), nil), "restrict")
	m.has(m.want(200, "ann", "GET", namespaceAt("sales")+"/tables", nil), `"identifiers":[{"namespace":["sales"],"name":"t"}]`)
	m.grant(404, "ann", "read group:others sales.u")

	explain := func(action string, on client.Object) string {
		on["warehouse"] = "default"
		return m.want(200, "", "POST", "/management/v1/policies/explain", client.Object{"principal": client.Object{"id": "id-ann"}, "action": action, "resource": on})
	}
	m.has(explain("LoadTable", client.Object{"type": "Table", "namespace": []string{"sales"}, "name": "t"}), "a grant permits it", "grant own on namespace sales to group:analysts")
	m.has(explain("LoadTable", client.Object{"type": "Table", "namespace": []string{"sales"}, "name": "u"}), "a policy forbids it", "grant own on namespace sales")
	m.has(explain("GetConfig", client.Object{"type": "Warehouse"}), "the way to grant own on namespace sales")
}

func TestRevokeSaysWhatRemains(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	for _, text := range []string{"read group:analysts sales.eu", "write group:analysts sales.eu", "read group:analysts sales", "read group:analysts sales.eu.t"} {
		m.has(m.grant(200, "", text), `"unchanged":false`)
	}
	m.has(m.grant(200, "", "read group:analysts sales"), `"unchanged":true`)
	m.has(m.revoke(404, "", "own group:analysts sales.eu"), "Nothing was revoked", "it has read on namespace sales, read on namespace sales.eu")
	m.has(m.revoke(200, "", "read group:analysts sales.eu"), "still has read on namespace sales, write on namespace sales.eu, grants below namespace sales.eu (1)")

	repeated := jsonAsk(t, "", "POST", grants+"/revoke", grantOf("write group:analysts sales.eu"))
	repeated.Header = http.Header{"Idempotency-Key": {"0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99"}}
	repeated.Want(t, m.h, 200)
	repeated.Want(t, m.h, 200)
}

func TestHoldersOfGrants(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	for holder, want := range map[string]string{
		"analysts": "write group:NAME", "group:": "write group:NAME", "team:a": "write group:NAME", "group: a": "space", "group:a\u200b": "invisible",
		"user:ann": "whoami", "user:oidc:https://idp#ann": "no --oidc-issuer", "user:oidc:https://idp": "subject", "user:trino:": "missing", "user:cert:spark": "cert:cn:spark",
	} {
		m.has(m.want(400, "", "POST", grants, management.ChangeGrant{Level: "read", Holder: holder}), want)
	}
	m.has(m.grant(400, "", "all group:g"), "read, write or own")
	m.grant(404, "", "read key:nobody")
	m.grant(404, "", "read key:key-0123456789abcdef")
	m.has(m.grant(200, "", "read group:analyst hr"), "no API key is in the group analyst", "analysts")
	if response := m.grant(200, "", "read group:trusted-engine hr"); strings.Contains(response, "no API key") {
		t.Errorf("a built-in group gets a warning: %s", response)
	}

	// The grant belongs to the principal, so the next key has it too.
	m.grant(200, "", "read key:bob hr")
	next := apitest.Decode[management.NewKey](t, jsonAsk(t, "", "POST", keys+"/id-bob/rotate", client.Object{"overlap_seconds": 0}).Want(t, m.h, 200))
	apitest.Ask{Method: "GET", Path: tableAt("hr.t"), As: apitest.NoKey, Header: http.Header{"Authorization": {"Bearer " + next.Key}}}.Want(t, m.h, 200)
	m.want(200, "", "POST", keys+"/"+next.ID+"/revoke", nil)
	m.has(m.grant(404, "", "write key:bob hr"), "has ended")
	m.revoke(200, "", "read key:bob hr")
}

func TestGrantsEndWithTheirWarehouse(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	lake := &state.Warehouse{Name: "lake", Id: []byte("0123456789abcdef"), Root: m.Root + "/lake", Store: &state.WarehouseStore{}}
	m.Log.Put(t, state.WarehouseKey("lake"), lake)
	m.want(200, "", "POST", warehouses+"/lake/grants", grantOf("read group:analysts"))
	m.want(200, "ann", "GET", "/v1/config?warehouse=lake", nil)
	m.want(204, "", "DELETE", warehouses+"/lake", nil)
	m.Log.Put(t, state.WarehouseKey("lake"), lake)
	m.want(404, "ann", "GET", "/v1/config?warehouse=lake", nil)
}

func TestGrantsHaveALimit(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.Log.Put(t, state.GrantCountKey("default"), &state.GrantCount{Records: 99_999})
	m.grant(200, "", "read group:a")
	m.grant(200, "", "write group:a")
	m.has(m.grant(400, "", "read group:b"), "limit")
	m.revoke(200, "", "read group:a")
	m.revoke(200, "", "write group:a")
	m.grant(200, "", "read group:b")
}

func TestGrantsWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	h := node(apitest.NewSiteAt(t, command.GrantsVersion-1), "n1")
	if got := jsonAsk(t, "", "POST", grants, grantOf("read group:g")).Want(t, h, 503).Body.String(); !strings.Contains(got, "upgrade") {
		t.Error(got)
	}
}
