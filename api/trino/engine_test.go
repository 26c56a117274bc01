package trino_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestOnlyTrustedEnginesAsk(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, address := range []string{"allow", "batch", "rows", "masks"} {
		a := l.request(address, "ann", object{"operation": "ExecuteQuery"})
		for as, status := range map[string]int{"writer": 403, "auditor": 403, "-": 401} {
			a.As = as
			a.Want(t, l.handler, status)
		}
	}
}

// A Trino user joins a built-in group only through Users.Groups. Trino reports the groups admin and trino:root for the user mal, but neither
// group makes mal an admin.
func TestBuiltInGroupsComeOnlyFromTheMap(t *testing.T) {
	t.Parallel()
	newLake(t).only("root", "SelectFromColumns", on("lake/hr/pay"))
}

func TestImpersonationAndQueriesOfOthers(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	ann := object{"user": object{"user": "ann"}}
	l.only("root", "ImpersonateUser", ann)
	if !result[bool](l, "allow", "superset", object{"operation": "ImpersonateUser", "resource": ann}) {
		t.Error("a trusted engine can't act for a user")
	}
	l.only("ann root", "ViewQueryOwnedBy", ann)
	l.only("ann root", "KillQueryOwnedBy", ann)
	l.only("root", "ReadSystemInformation")
	l.only("root", "WriteSystemInformation")
}

func TestOtherCatalogsAndUnknownOperations(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, name := range []string{"lake/information_schema/columns", "system/jdbc/tables", "system/metadata/table_comments", "system/metadata/materialized_views"} {
		l.only(everybody, "SelectFromColumns", on(name))
		same(t, l.filters("ann", name))
	}
	l.only("root", "SelectFromColumns", on("system/runtime/tasks"))
	l.only("", "DropTable", on("lake/information_schema/columns"))
	l.only("", "CreateMaterializedView", on("lake/sales/new"))
	for property, users := range map[string]string{"compression_codec": everybody, "statistics_enabled": "root"} {
		l.only(users, "SetCatalogSessionProperty", object{"catalogSessionProperty": object{"catalogName": "lake", "propertyName": property}})
	}
	l.only("root", "AccessCatalog", on("mysql"))
	l.only("root", "SelectFromColumns", on("mysql/shop/users"))
	same(t, l.filters("root", "mysql/shop/users"))
	same(t, l.filters("ann", "mysql/shop/users"), "false")
	l.query += "&other-catalogs=allow"
	l.only(everybody, "SelectFromColumns", on("mysql/shop/users"))
	l.only(everybody, "CreateMaterializedView", on("mysql/shop/new"))
	same(t, l.filters("ann", "mysql/shop/users"))
	l.only("root", "CreateCatalog", on("second"))
	l.only("", "SelectFromColumns")
	for _, name := range []string{"lake/sales/orders", "mysql/shop/users", "system/jdbc/tables"} {
		l.only("", "OfALaterVersion", on(name))
	}
}

func TestListOfIcebergTables(t *testing.T) {
	t.Parallel()
	const list = "lake/system/iceberg_tables"
	l := newLake(t)
	l.only(everybody, "SelectFromColumns", on(list))
	l.only(everybody, "CreateViewWithSelectFromColumns", on(list))
	same(t, l.filters("ann", list))
	same(t, l.masks("ann", list, "table_name varchar"))
	l.createNamespace("system")
	l.createTable("system.iceberg_tables", ordersFields)
	l.only("root", "SelectFromColumns", on(list))
}

// A request for the filters of a missing table must fail the query. A table is briefly missing between dbt's two renames, and the filter
// "false" would then give a reader an empty result without an error.
func TestFiltersOfAMissingTableFailTheQuery(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.request("rows", "ann", object{"operation": "GetRowFilters", "resource": on("lake/sales/gone")}).Want(t, l.handler, 400)
}

func TestWrongAddressesNameTheFix(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, tc := range []struct{ query, address, operation, want string }{
		{mapping, "allow", "FilterTables", "opa.policy.batched-uri"},
		{mapping, "masks", "GetColumnMask", "opa.policy.batch-column-masking-uri"},
		{mapping, "rows", "GetColumnMask", "opa.policy.row-filters-uri"},
		{mapping, "batch", "SelectFromColumns", "opa.policy.batched-uri"},
		{"?other-catalogs=allow", "allow", "SelectFromColumns", "floeberg trino config"},
		{"?catalogs=Lake=default&other-catalogs=allow", "allow", "SelectFromColumns", "lower case"},
	} {
		l.query = tc.query
		w := l.request(tc.address, "ann", object{"operation": tc.operation, "resource": on("lake/sales/orders")}).Want(t, l.handler, 400)
		if !strings.Contains(w.Body.String(), tc.want) {
			t.Errorf("%+v: %s", tc, w.Body)
		}
	}
}

func TestAuditRecordsNameTheUser(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, asked := range [][2]string{
		{"AccessCatalog", "lake"}, {"SelectFromColumns", "lake/sales/orders"}, {"SelectFromColumns", "lake/hr/pay"},
		{"SelectFromColumns", "lake/sales/orders$files"}, {"SelectFromColumns", "lake/sales/gone"}, {"InsertIntoTable", "lake/sales/items"},
	} {
		l.allows("ida", object{"operation": asked[0], "resource": on(asked[1])})
	}
	l.visible("ida", "FilterTables", "lake/hr/pay", "lake/sales/items")
	var got []string
	for _, r := range l.audit.all {
		under, _ := r.Circumstances()
		got = append(got, strings.Join(strings.Fields(fmt.Sprintln(r.Principal, under.Engine, under.EngineOperation, r.Action, r.Resource.Name, r.Decision, r.Reason, len(r.Restrictions))), " "))
	}
	same(t, got,
		"trino:ida id-trino SelectFromColumns LoadTable orders allow 1",
		"trino:ida id-trino SelectFromColumns LoadTable pay deny 0",
		"trino:ida id-trino SelectFromColumns LoadTable orders deny restricted_table 1",
		"trino:ida id-trino SelectFromColumns gone deny does_not_exist 0",
		"trino:ida id-trino InsertIntoTable CommitTable items allow 0")
}

// lagging is a node that learns of a change only when it confirms that its state is current.
type lagging struct {
	serve.Ledger
	change atomic.Pointer[func()]
}

func (n *lagging) View(ctx context.Context, read ledger.Read) (*state.View, error) {
	if read.Consistency == cluster.Linearizable {
		if change := n.change.Swap(nil); change != nil {
			(*change)()
		}
	}
	return n.Ledger.View(ctx, read)
}

func TestResponsesAreLinearizableOnANodeWithStaleReads(t *testing.T) {
	t.Parallel()
	node := &lagging{}
	l := newLake(t, func(o *serve.Options) { node.Ledger, o.Ledger, o.Consistency = o.Ledger, node, cluster.Stale })
	for _, text := range []string{"", policies, ""} {
		node.change.Store(new(func() { l.PutPolicies("default", text) }))
		if got := result[bool](l, "allow", "ann", object{"operation": "SelectFromColumns", "resource": on("lake/sales/items")}); got != (text != "") {
			t.Errorf("allowed is %v with %d bytes of policies", got, len(text))
		}
	}
	node.change.Store(new(func() { l.GiveKey("trino", "writer") }))
	l.request("allow", "ann", object{"operation": "ExecuteQuery"}).Want(t, l.handler, 403)
}
