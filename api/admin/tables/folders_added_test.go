package tables_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func (m fixture) update(status int, table string, u client.Object) {
	m.T.Helper()
	m.Want(status, "", "POST", admintest.TableAt(table), client.Object{"requirements": []any{}, "updates": []any{u}})
}

func TestWhichFoldersCanBeAdded(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann hr")
	m.update(200, "sales.u", client.SetProperty("write.data.path", m.at("data/u")))
	m.Want(200, "", "POST", "/v1/default/namespaces", client.Object{"namespace": []string{"empty"}})
	for _, tc := range []struct {
		as, namespace, folder string
		status                int
	}{
		{"reader", "sales", "free", 403}, {"ann", "hr", "free", 403}, {"ann", "hr", "hr/hive", 204},
		{"", "sales", "hr/hive/day=1", 409}, {"", "sales", "data", 409}, {"", "sales", "data/u", 409}, {"", "sales", "empty", 409},
		{"", "sales", m.Root + "/other/x", 403}, {"", "sales", m.Root + "/default", 403}, {"", "sales", "a/../b", 400},
	} {
		m.Want(tc.status, tc.as, "POST", managed(tc.namespace, "/tables/t/folders"), management.AddFolders{Locations: []string{m.at(tc.folder)}})
	}
	m.Want(400, "", "POST", managed("sales", "/tables/t/folders"), management.AddFolders{Locations: numbered(m.at("many/%d"), 101)})
	m.wantAdded("t")
	m.Want(409, "", "POST", admintest.NamespaceAt("sales")+"/tables", client.Object{"name": "x", "schema": client.Schema(), "location": m.at("hr/hive")})

	m.registerOrders(409, m.foreignAt("sales/orders").commit("append", "data/u/f").save(), "free", "data/u")
	m.Want(404, "", "GET", admintest.TableAt("sales.orders"), nil)
}

func TestAddedFolderStaysUntilItIsReleased(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	table := m.foreignAt("sales/orders").commit("append", "hive/orders/f")
	file := table.save()
	m.registerOrders(204, file, "hive/orders")
	again := func() {
		m.Want(200, "", "POST", admintest.TableAt("sales.orders")+"/unregister", nil)
		m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/register", client.Object{"name": "orders", "metadata-location": file})
	}
	for _, change := range []func(){
		again,
		func() { m.update(200, "sales.orders", client.SetProperty("k", "v")) },
		func() {
			m.update(400, "sales.orders", client.Object{"action": "set-location", "location": m.at("hive")})
		},
		func() { m.Want(200, "", "POST", managed("sales", "/tables/orders/rebuild"), nil) },
		func() {
			m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/register",
				client.Object{"name": "orders", "metadata-location": table.save(), "overwrite": true})
		},
		func() {
			m.Want(204, "", "DELETE", admintest.TableAt("sales.orders"), nil)
			m.Want(204, "", "POST", admintest.WarehousesPath+"/default/undrop", client.Object{"kind": "table", "path": []string{"sales", "orders"}})
		},
	} {
		change()
		m.wantAdded("orders", "hive/orders")
	}
	m.Want(204, "", "DELETE", managed("sales", "/tables/orders/folders?location="+m.at("hive/orders")), nil)
	again()
	m.wantAdded("orders")
}

func TestRegisterPassesOverAnAddedFolderThatIsTaken(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	file := m.foreignAt("sales/orders").commit("append", "hive/a/f").save()
	m.registerOrders(204, file, "hive/a", "hive/b")
	m.Want(200, "", "POST", admintest.TableAt("sales.orders")+"/unregister", nil)
	m.update(200, "hr.t", client.SetProperty("write.data.path", m.at("hive/a")))
	m.registerOrders(204, file)
	m.wantAdded("orders", "hive/b")
	m.update(200, "sales.orders", client.SetProperty("write.data.path", m.at("hive/b")))
	m.update(200, "sales.orders", client.SetProperty("write.data.path", m.at("hive/c")))
	m.wantAdded("orders")
}
