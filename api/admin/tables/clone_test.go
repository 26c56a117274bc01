package tables_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const cloneInOther = admintest.WarehousesPath + "/other/namespaces/sales/clone"

// newCloneFixture has the table sales.orders, and the warehouse "other" in which ann may write. It returns the request for a clone.
func newCloneFixture(t *testing.T) (fixture, management.CloneTable) {
	t.Helper()
	m := newFixture(t)
	table := m.foreignAt("sales/orders").commit("append", "sales/orders/a")
	m.registerOrders(204, table.save())
	m.Want(200, "", "POST", admintest.WarehousesPath+"/other/grants", admintest.GrantOf("write key:ann"))
	return m, management.CloneTable{Name: "orders", Source: management.TableToClone{
		Warehouse: "default", Namespace: []string{"sales"}, Name: "orders", UUID: table.uuid, SnapshotID: new(int64(1)),
	}}
}

func (m fixture) createSalesInOther() {
	m.T.Helper()
	m.Want(200, "", "POST", "/v1/other/namespaces", client.Object{"namespace": []string{"sales"}})
}

func TestDryRunOfCloneIgnoresNameAndNamespace(t *testing.T) {
	t.Parallel()
	m, req := newCloneFixture(t)
	m.Grant(200, "", "read key:ann sales")
	dry, before := req, m.Log.Index()
	dry.DryRun = true
	m.Want(204, "ann", "POST", cloneInOther, dry)
	m.Want(404, "ann", "POST", cloneInOther, req)
	if m.Log.Index() != before {
		t.Error("the state has changed")
	}
	m.createSalesInOther()
	m.Want(204, "ann", "POST", cloneInOther, req)
	m.Want(409, "ann", "POST", cloneInOther, req)
	m.Want(204, "ann", "POST", cloneInOther, dry)
	m.Has(m.Want(200, "ann", "GET", "/v1/other/namespaces/sales/tables/orders", nil), `"gc.enabled":"false"`, `"current-snapshot-id":1`)
	if empty := m.Clone("sales", "t"); empty.Source.SnapshotId != nil {
		t.Errorf("the source is %v", empty.Source)
	}
}

func TestCloneNeedsPermissions(t *testing.T) {
	t.Parallel()
	for _, dryRun := range []bool{false, true} {
		m, req := newCloneFixture(t)
		m.createSalesInOther()
		req.DryRun = dryRun
		m.Grant(200, "", "read key:ann sales.t table")
		missing := req
		missing.Source.Name = "ordery"
		m.Has(m.Want(404, "ann", "POST", cloneInOther, req), "Table does not exist: sales.orders")
		m.Has(m.Want(404, "ann", "POST", cloneInOther, missing), "Table does not exist: sales.ordery")
		m.Want(403, "reader", "POST", cloneInOther, req)

		m.Grant(200, "", "write key:ann sales")
		m.Want(200, "", "POST", admintest.TableAt("sales.orders"), client.Object{"requirements": []any{}, "updates": []client.Object{
			client.SetProperty("floeberg.maintenance", "all"), client.SetProperty("floeberg.erase-within", "30d"),
		}})
		m.Has(m.Want(403, "ann", "POST", cloneInOther, req), "erasure deadline")
		m.Grant(200, "", "own key:ann sales")
		m.Want(204, "ann", "POST", cloneInOther, req)

		// An owner could drop the filter, and is refused all the same.
		m.Want(200, "", "POST", admintest.WarehousesPath+"/default/restrictions",
			client.Object{"type": "filter", "path": []string{"sales", "orders"}, "column": "x", "in": []string{"1"}})
		req.Name = "filtered"
		m.Has(m.Want(403, "ann", "POST", cloneInOther, req), "a mask or filter")
	}
}

func TestCloneRefusesBadInput(t *testing.T) {
	t.Parallel()
	m, valid := newCloneFixture(t)
	m.createSalesInOther()
	for _, change := range []func(*management.CloneTable){
		func(r *management.CloneTable) { r.Name = "" },
		func(r *management.CloneTable) { r.Source.Warehouse = "" },
		func(r *management.CloneTable) { r.Source.Namespace = []string{} },
		func(r *management.CloneTable) { r.Source.Name = "" },
		func(r *management.CloneTable) { r.Source.UUID = "" },
		func(r *management.CloneTable) { r.Source.SnapshotID = new(int64(-1)) },
	} {
		req := valid
		change(&req)
		m.Want(400, "", "POST", cloneInOther, req)
	}
	valid.Source.Warehouse = "none"
	m.Want(404, "", "POST", cloneInOther, valid)
}
