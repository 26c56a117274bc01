package grant_test

import (
	"encoding/json"
	"net/url"
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestGrantKeepsFoldersInsideItsNamespace(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann hr")
	m.Grant(200, "", "write key:bob")
	root := m.Root + "/default"
	m.Want(200, "", "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"empty"}})
	m.Want(200, "", "POST", "/v1/default/namespaces",
		client.Object{"namespace": []string{"guest"}, "properties": client.Object{"location": root + "/hr/guest"}})
	requests := func(folder string) map[string][2]any {
		table := func(more client.Object) client.Object {
			more["name"], more["schema"] = client.NewName("t"), client.Schema()
			return more
		}
		update := func(u client.Object) client.Object {
			return client.Object{"requirements": []any{}, "updates": []any{u}}
		}
		return map[string][2]any{
			"staged table":  {admintest.NamespaceAt("hr") + "/tables", table(client.Object{"location": folder + "1", "stage-create": true})},
			"table":         {admintest.NamespaceAt("hr") + "/tables", table(client.Object{"location": folder + "2"})},
			"data path":     {admintest.NamespaceAt("hr") + "/tables", table(client.Object{"properties": client.Object{"write.data.path": folder + "3"}})},
			"new location":  {admintest.TableAt("hr.t"), update(client.Object{"action": "set-location", "location": folder + "4"})},
			"new data path": {admintest.TableAt("hr.u"), update(client.SetProperty("write.data.path", folder+"5"))},
			"view": {admintest.NamespaceAt("hr") + "/views", json.RawMessage(`{"name":"` + client.NewName("v") + `","location":"` +
				folder + `6",` + admintest.OneColumn + `,` + admintest.OneQuery + `}`)},
			"namespace": {
				"/v1/default/namespaces",
				client.Object{"namespace": []string{"hr", client.NewName("n")}, "properties": client.Object{"location": folder + "7"}},
			},
		}
	}
	for _, tc := range []struct {
		as, folder string
		status     int
	}{
		{"ann", "/sales/x", 403}, {"ann", "/future", 403}, {"ann", "/hr/guest/x", 403}, {"ann", "/hr/../sales/x", 400}, {"ann", "/hr/own", 200},
		{"bob", "/anywhere", 200}, {"writer", "/sales/y", 200},
	} {
		for name, r := range requests(root + tc.folder) {
			if got := admintest.JSONRequest(t, tc.as, "POST", r[0].(string), r[1]).Of(m.Node); got.Code != tc.status {
				t.Errorf("%s of %s in %s: %d %s", name, tc.as, tc.folder, got.Code, got.Body)
			}
		}
	}
	for _, folder := range []string{"/empty", "/hr/guest"} {
		m.Want(403, "ann", "POST", admintest.NamespaceAt("hr")+"/tables",
			client.Object{"name": "x", "schema": client.Schema(), "location": root + folder, "stage-create": true})
		m.Want(403, "ann", "POST", admintest.NamespaceAt("hr")+"/properties", client.Object{"updates": client.Object{"location": root + folder}})
	}
	m.Want(200, "ann", "POST", admintest.NamespaceAt("hr")+"/properties", client.Object{"updates": client.Object{"location": root + "/hr", "comment": "x"}})

	// The principal "writer" has moved hr.t to a location that ann may not choose. Ann can still drop and undrop the table.
	m.Want(204, "ann", "DELETE", admintest.TableAt("hr.t"), nil)
	m.Want(204, "ann", "POST", admintest.WarehousesPath+"/default/undrop", client.Object{"kind": "table", "path": []string{"hr", "t"}})
}

func TestRenameMakesNoOwner(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann hr")
	m.Grant(200, "", "write key:ann sales")
	m.Grant(200, "", "own key:writer hr")
	rename := func(status int, as, from, name, to, newName string) string {
		return m.Want(status, as, "POST", "/v1/default/tables/rename", client.Object{
			"source": client.Object{"namespace": []string{from}, "name": name}, "destination": client.Object{"namespace": []string{to}, "name": newName},
		})
	}
	m.Has(rename(403, "ann", "sales", "t", "hr", "mine"), "ManageGrants on table sales.t", "would make you its owner")
	rename(403, "writer", "sales", "t", "hr", "mine")
	rename(204, "ann", "sales", "t", "sales", "x")
	rename(204, "ann", "hr", "t", "sales", "given")
	m.Want(204, "ann", "DELETE", admintest.TableAt("sales.x"), nil)
	undrop := client.Object{"kind": "table", "path": []string{"sales", "x"}, "as": []string{"hr", "mine"}}
	m.Want(403, "ann", "POST", admintest.WarehousesPath+"/default/undrop", undrop)
	m.Want(204, "", "POST", admintest.WarehousesPath+"/default/undrop", undrop)
}

func TestOwnerUndropsItsOwnName(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann sales.t")
	m.Grant(200, "", "own key:ann hr")
	for _, path := range []string{admintest.TableAt("sales.t"), admintest.TableAt("hr.t"), admintest.TableAt("hr.u"), admintest.NamespaceAt("hr")} {
		m.Want(204, "ann", "DELETE", path, nil)
	}
	table := client.Object{"kind": "table", "path": []string{"sales", "t"}}
	m.PutPolicies("default", `forbid (principal, action == Floeberg::Action::"CreateTable", resource);`)
	m.Want(403, "ann", "POST", admintest.WarehousesPath+"/default/undrop", table)
	m.PutPolicies("default", "")
	m.Want(204, "ann", "POST", admintest.WarehousesPath+"/default/undrop", table)
	m.Want(204, "ann", "POST", admintest.WarehousesPath+"/default/undrop", client.Object{"kind": "namespace", "path": []string{"hr"}})
}

// A policy that was written before grants existed must not let anyone create grants. Otherwise the principals of such a policy
// could give themselves access to rows.
func TestManagersDontGrant(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.PutPolicies("", cedar.DefaultText+`permit (principal in Floeberg::Group::"analysts", action in Floeberg::Action::"Manage", resource);`)
	m.Grant(404, "ann", "own key:ann sales")
}

func TestForbiddenViewGetsNoGrant(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/views", json.RawMessage(`{"name":"v",`+admintest.OneColumn+`,`+admintest.OneQuery+`}`))
	m.Grant(200, "", "own key:ann sales")
	m.Grant(200, "", "read key:reader sales.v")
	m.PutPolicies("default", `forbid (principal in Floeberg::Group::"analysts", action, resource == Floeberg::View::"default/sales/v");`)
	m.Grant(404, "ann", "read key:bob sales.v view")
	m.revoke(404, "ann", "read key:reader sales.v view")
	m.Want(403, "ann", "GET", admintest.GrantsPath+"?path=sales%1Fv&kind=view&holder=key:bob", nil)
}

func TestGrantToAGroupStaysInItsTenant(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	for name, tenant := range map[string]string{"boss": "acme", "near": "acme", "far": "globex"} {
		hash := authn.HashKey(apitest.KeyOf(name))
		m.Log.Put(t, state.APIKeyKey(hash), &state.APIKey{Id: "id-" + name, Name: name, Tenant: tenant, Groups: []string{"staff"}})
		m.Log.Put(t, state.KeyIDKey("id-"+name), &state.KeyEntry{Hash: hash})
	}
	m.Grant(200, "", "own key:boss sales")
	m.Grant(200, "boss", "read group:staff sales.eu.t")
	m.Want(200, "near", "GET", admintest.TableAt("sales.eu.t"), nil)
	m.Want(404, "far", "GET", admintest.TableAt("sales.eu.t"), nil)
	m.Want(404, "far", "GET", "/v1/default/namespaces", nil)
	m.Grant(404, "boss", "read key:far sales")

	m.Grant(200, "", "read group:staff sales.eu.u")
	m.Has(m.Want(200, "far", "GET", "/v1/default/namespaces", nil), `[["sales"]]`)
	m.Has(m.Want(200, "far", "GET", admintest.NamespaceAt("sales.eu")+"/tables", nil), `"identifiers":[{"namespace":["sales","eu"],"name":"u"}]`)
	m.listed("far", "", "read group:staff table sales.eu.u")
	preview := admintest.GrantsPath + "/rename?" + url.Values{"path": {"sales\x1feu\x1ft"}, "to": {"sales\x1feu\x1fu"}}.Encode()
	m.Has(m.Want(200, "", "GET", preview, nil), "this access begins: group:staff (read)")
	m.revoke(200, "", "read group:staff sales.eu.t")
	m.Want(404, "near", "GET", admintest.TableAt("sales.eu.t"), nil)
}
