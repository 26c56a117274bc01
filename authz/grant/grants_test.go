package grant_test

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
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

type fixture struct{ admintest.Fixture }

func newFixture(t *testing.T) fixture {
	t.Helper()
	return fixture{admintest.NewTeams(t)}
}

func (m fixture) revoke(status int, as, text string) string {
	m.T.Helper()
	return m.Want(status, as, "POST", admintest.GrantsPath+"/revoke", admintest.GrantOf(text))
}

// listed checks the grants that a principal sees for a query.
func (m fixture) listed(as, query string, want ...string) management.GrantList {
	m.T.Helper()
	list := apitest.Decode[management.GrantList](m.T,
		admintest.JSONRequest(m.T, as, "GET", admintest.GrantsPath+"?"+strings.ReplaceAll(query, ".", "%1F"), nil).Want(m.T, m.Node, 200))
	var got []string
	for _, g := range list.Grants {
		text := strings.TrimSpace(fmt.Sprint(g.Level, " ", g.Holder, " ", g.On.Kind, " ", strings.Join(g.On.Path, ".")))
		if g.Missing {
			text += " missing"
		}
		got = append(got, text)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.T.Errorf("grants?%s as %q (-want +got):\n%s", query, as, diff)
	}
	return list
}

func TestGrantShowsTheWayAndNoNeighbour(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Want(404, "ann", "GET", "/v1/config?warehouse=default", nil)
	m.Grant(200, "", "read group:analysts sales.eu.t")
	m.Want(200, "ann", "GET", "/v1/config?warehouse=default", nil)
	m.Has(m.Want(200, "ann", "GET", "/v1/default/namespaces", nil), `"namespaces":[["sales"]]`)
	m.Has(m.Want(200, "ann", "GET", "/v1/default/namespaces?parent=sales", nil), `"namespaces":[["sales","eu"]]`)
	m.Has(m.Want(200, "ann", "GET", admintest.NamespaceAt("sales")+"/tables", nil), `"identifiers":[]`)
	m.Has(m.Want(200, "ann", "GET", admintest.NamespaceAt("sales.eu")+"/tables", nil), `"identifiers":[{"namespace":["sales","eu"],"name":"t"}]`)
	m.Want(200, "ann", "GET", admintest.TableAt("sales.eu.t"), nil)
	for _, hidden := range []string{
		admintest.TableAt("sales.eu.u"), admintest.TableAt("sales.t"), admintest.NamespaceAt("hr"),
		admintest.NamespaceAt("sales.eu.t"), "/v1/config?warehouse=other",
	} {
		m.Want(404, "ann", "GET", hidden, nil)
	}
	m.Want(403, "ann", "DELETE", admintest.TableAt("sales.eu.t"), nil)
	m.Want(403, "ann", "POST", admintest.NamespaceAt("sales")+"/properties", client.Object{"updates": client.Object{"a": "b"}})
	m.Want(403, "ann", "GET", admintest.WarehousesPath+"/default", nil)
	if found := m.Want(200, "ann", "GET", "/management/v1/search?q=sales", nil); strings.Contains(found, `"u"`) {
		t.Errorf("the search shows a neighbour: %s", found)
	}
	m.revoke(200, "", "read group:analysts sales.eu.t")
	m.Want(404, "ann", "GET", "/v1/config?warehouse=default", nil)
}

// Each grant level allows exactly the expected actions, and only within the granted resource.
func TestActionsOfLevels(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	authorizer, ann := m.Authorizer(), authz.Principal{ID: "id-ann", Groups: []string{"analysts"}}
	table := authz.Resource{Kind: authz.KindTable, Warehouse: "default", Namespace: []string{"sales"}, Name: "t"}
	owned := []authz.Action{"LoadDropped", "ListReports", "MaintainTable", "ManageGrants", "ManageLabels", "ShowGrants"}
	for rank, level := range authz.Levels() {
		m.Grant(200, "", string(level)+" key:ann")
		for _, on := range []authz.Resource{
			table, {Kind: authz.KindWarehouse, Warehouse: "default"}, {Kind: authz.KindWarehouse, Warehouse: "other"},
			{Kind: authz.KindCluster}, {Kind: authz.KindPolicySet, Warehouse: "default"},
		} {
			for _, action := range cedar.ActionsOn(on.Kind) {
				asWriter := rank > 0 && action.Class() == authz.ClassWrite
				asOwner := rank > 1 && slices.Contains(owned, action)
				want := action.Class() == authz.ClassRead || asWriter || asOwner
				want = want && on.Warehouse == "default"
				got, err := authorizer.Authorize(t.Context(), authz.Request{Principal: ann, Action: action, Resource: on}, true)
				if err != nil || got.Allowed != want {
					t.Errorf("%s: %s on %s is allowed: %t, %v", level, action, on, got.Allowed, err)
				}
			}
		}
	}
}

func TestOwnerGrantsThereAndNowhereElse(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann sales.eu")
	m.Grant(200, "", "read group:analysts hr")
	m.Grant(200, "", "write group:etl sales")
	m.Grant(200, "", "read group:spies sales.t")
	m.Grant(200, "ann", "write group:others sales.eu.t")
	m.Grant(403, "ann", "read group:others sales")
	m.Grant(403, "ann", "read group:others")
	m.Has(m.Grant(403, "ann", "read group:others hr.t"), "ManageGrants on table hr.t")
	m.revoke(403, "ann", "write group:etl sales")
	m.Grant(403, "bob", "own key:bob sales.eu.t")
	hidden, missing := m.Grant(404, "ann", "read group:others sales.t"), m.Grant(404, "ann", "read group:others sales.x")
	if hidden != strings.ReplaceAll(missing, ".x", ".t") {
		t.Errorf("a hidden table gets %s, a missing one %s", hidden, missing)
	}

	m.listed("ann", "path=sales.eu", "write group:etl namespace sales", "write group:others table sales.eu.t", "own key:ann namespace sales.eu")
	m.listed("ann", "path=sales.eu&holder=group:etl", "write group:etl namespace sales")
	if list := m.listed("ann", "", "read group:analysts namespace hr", "own key:ann namespace sales.eu"); !list.OnlyOwn {
		t.Error("the list does not say that it is incomplete")
	}
	m.listed("bob", "path=sales.eu.t", "write group:others table sales.eu.t")
	m.Want(403, "bob", "GET", admintest.GrantsPath+"?holder=key:ann", nil)

	m.Want(204, "ann", "PATCH", admintest.LabelsPath+"?namespace=sales%1Feu&table=u", client.Object{"labels": client.Object{"a": "b"}})
	m.Want(204, "bob", "DELETE", admintest.TableAt("sales.eu.t"), nil)
	m.Want(204, "ann", "POST", admintest.WarehousesPath+"/default/undrop", client.Object{"kind": "table", "path": []string{"sales", "eu", "t"}})
}

func TestGrantsFollowNames(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "read group:analysts sales.t")
	m.Grant(200, "", "write key:bob hr")
	preview := admintest.GrantsPath + "/rename?" + url.Values{"path": {"sales\x1ft"}, "to": {"hr\x1fmoved"}}.Encode()
	m.Has(m.Want(200, "", "GET", preview, nil), "ends: group:analysts (read)", "begins: key:bob (write)")
	if got := m.Want(200, "writer", "GET", preview, nil); strings.Contains(got, "analysts") || !strings.Contains(got, "ends: 1 of") {
		t.Errorf("a writer is told %s", got)
	}
	m.Has(m.Want(200, "reader", "GET", preview, nil), `"warnings":[]`)

	m.Want(204, "", "DELETE", admintest.TableAt("sales.t"), nil)
	m.Has(strings.Join(m.listed("", "path=sales.t", "read group:analysts table sales.t missing").Warnings, ""), "no namespace, table or view")
	m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/views", json.RawMessage(`{"name":"t",`+admintest.OneColumn+`,`+admintest.OneQuery+`}`))
	m.Want(200, "ann", "GET", admintest.NamespaceAt("sales")+"/views/t", nil)
	m.listed("", "path=sales.t", "read group:analysts view sales.t")
	m.Want(204, "", "DELETE", admintest.NamespaceAt("sales")+"/views/t", nil)
	m.Has(m.Grant(404, "", "write group:analysts sales.t"), "create it first")
	m.revoke(200, "", "read group:analysts sales.t")
}

func TestNameOfANamespaceAndATable(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.CreateTable("sales.eu")
	m.Has(m.Grant(400, "", "read group:analysts sales.eu"), "--kind")
	m.Grant(200, "", "read group:analysts sales.eu table")
	m.Want(200, "ann", "GET", admintest.TableAt("sales.eu"), nil)
	m.Want(404, "ann", "GET", admintest.TableAt("sales.eu.t"), nil)
	m.revoke(200, "", "read group:analysts sales.eu")
}

func TestPoliciesBeatGrants(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own group:analysts sales")
	m.Want(200, "", "PUT", "/management/v1/policies?warehouse=default", client.Object{"text": `
		forbid (principal in Floeberg::Group::"analysts", action, resource == Floeberg::Table::"default/sales/u");
		@row_filter("{\"type\":\"not-null\",\"term\":\"id\"}")
		permit (principal in Floeberg::Group::"analysts", action, resource == Floeberg::Table::"default/sales/eu/u");`})
	m.Want(200, "ann", "GET", admintest.TableAt("sales.t"), nil)
	m.Want(404, "ann", "GET", admintest.TableAt("sales.u"), nil)
	m.Has(m.Want(403, "ann", "GET", admintest.TableAt("sales.eu.u"), nil), "restrict")
	m.Has(m.Want(200, "ann", "GET", admintest.NamespaceAt("sales")+"/tables", nil), `"identifiers":[{"namespace":["sales"],"name":"t"}]`)
	m.Grant(404, "ann", "read group:others sales.u")

	explain := func(action string, on client.Object) string {
		on["warehouse"] = "default"
		return m.Want(200, "", "POST", "/management/v1/policies/explain",
			client.Object{"principal": client.Object{"id": "id-ann"}, "action": action, "resource": on})
	}
	m.Has(explain("LoadTable", client.Object{"type": "Table", "namespace": []string{"sales"}, "name": "t"}),
		"a grant permits it", "grant own on namespace sales to group:analysts")
	m.Has(explain("LoadTable", client.Object{"type": "Table", "namespace": []string{"sales"}, "name": "u"}),
		"a policy forbids it", "grant own on namespace sales")
	m.Has(explain("GetConfig", client.Object{"type": "Warehouse"}), "the way to grant own on namespace sales")
}

func TestRevokeSaysWhatRemains(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	for _, text := range []string{
		"read group:analysts sales.eu", "write group:analysts sales.eu", "read group:analysts sales", "read group:analysts sales.eu.t",
	} {
		m.Has(m.Grant(200, "", text), `"unchanged":false`)
	}
	m.Has(m.Grant(200, "", "read group:analysts sales"), `"unchanged":true`)
	m.Has(m.revoke(404, "", "own group:analysts sales.eu"), "Nothing was revoked", "it has read on namespace sales, read on namespace sales.eu")
	m.Has(m.revoke(200, "", "read group:analysts sales.eu"),
		"still has read on namespace sales, write on namespace sales.eu, grants below namespace sales.eu (1)")

	repeated := admintest.JSONRequest(t, "", "POST", admintest.GrantsPath+"/revoke", admintest.GrantOf("write group:analysts sales.eu"))
	repeated.Header = http.Header{"Idempotency-Key": {"0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99"}}
	repeated.Want(t, m.Node, 200)
	repeated.Want(t, m.Node, 200)
}

func TestHoldersOfGrants(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	for holder, want := range map[string]string{
		"analysts": "write group:NAME", "group:": "write group:NAME", "team:a": "write group:NAME", "group: a": "space", "group:a\u200b": "invisible",
		"user:ann": "whoami", "user:oidc:https://idp#ann": "no --oidc-issuer", "user:oidc:https://idp": "subject",
		"user:trino:": "missing", "user:cert:spark": "cert:cn:spark",
	} {
		m.Has(m.Want(400, "", "POST", admintest.GrantsPath, management.ChangeGrant{Level: "read", Holder: holder}), want)
	}
	m.Has(m.Grant(400, "", "all group:g"), "read, write or own")
	m.Grant(404, "", "read key:nobody")
	m.Grant(404, "", "read key:key-0123456789abcdef")
	m.Has(m.Grant(200, "", "read group:analyst hr"), "no API key is in the group analyst", "analysts")
	if response := m.Grant(200, "", "read group:trusted-engine hr"); strings.Contains(response, "no API key") {
		t.Errorf("a built-in group gets a warning: %s", response)
	}

	// The grant belongs to the principal, so it still applies after a key rotation.
	m.Grant(200, "", "read key:bob hr")
	next := apitest.Decode[management.NewKey](t,
		admintest.JSONRequest(t, "", "POST", admintest.KeysPath+"/id-bob/rotate", client.Object{"overlap_seconds": 0}).Want(t, m.Node, 200))
	apitest.Ask{
		Method: "GET", Path: admintest.TableAt("hr.t"), As: apitest.NoKey, Header: http.Header{"Authorization": {"Bearer " + next.Key}},
	}.Want(t, m.Node, 200)
	m.Want(200, "", "POST", admintest.KeysPath+"/"+next.ID+"/revoke", nil)
	m.Has(m.Grant(404, "", "write key:bob hr"), "has ended")
	m.revoke(200, "", "read key:bob hr")
}

func TestGrantsEndWithTheirWarehouse(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	lake := &state.Warehouse{Name: "lake", Id: []byte("0123456789abcdef"), Root: m.Root + "/lake", Store: &state.WarehouseStore{}}
	m.Log.Put(t, state.WarehouseKey("lake"), lake)
	m.Want(200, "", "POST", admintest.WarehousesPath+"/lake/grants", admintest.GrantOf("read group:analysts"))
	m.Want(200, "ann", "GET", "/v1/config?warehouse=lake", nil)
	m.Want(204, "", "DELETE", admintest.WarehousesPath+"/lake", nil)
	m.Log.Put(t, state.WarehouseKey("lake"), lake)
	m.Want(404, "ann", "GET", "/v1/config?warehouse=lake", nil)
}

func TestGrantsHaveALimit(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Log.Put(t, state.GrantCountKey("default"), &state.GrantCount{Records: 99_999})
	m.Grant(200, "", "read group:a")
	m.Grant(200, "", "write group:a")
	m.Has(m.Grant(400, "", "read group:b"), "limit")
	m.revoke(200, "", "read group:a")
	m.revoke(200, "", "write group:a")
	m.Grant(200, "", "read group:b")
}
