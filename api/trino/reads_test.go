package trino_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm"
)

func TestReadsFollowThePolicies(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createNamespace("sales.eu")
	l.createTable("sales.eu.stores", ordersFields)
	l.createView("sales.latest", object{})
	l.only(everybody, "ExecuteQuery")
	l.only(everybody, "AccessCatalog", on("lake"))
	l.only(everybody, "ShowSchemas", on("lake"))
	l.only("ann eve ida root", "ShowTables", on("lake/sales.eu"))
	for _, operation := range []string{"SelectFromColumns", "ShowColumns", "ShowCreateTable"} {
		for _, name := range []string{"lake/sales/orders", "lake/sales.eu/stores", "lake/sales/latest"} {
			l.only("ann eve ida root", operation, on(name))
		}
		l.only("root", operation, on("lake/hr/pay"))
	}
	same(t, l.visible("ann", "FilterCatalogs", "lake", "system", "mysql"), "lake", "system")
	same(t, l.visible("ann", "FilterSchemas", "lake/hr", "lake/information_schema", "lake/sales", "lake/sales.eu"), "lake/information_schema", "lake/sales", "lake/sales.eu")
	for user, want := range map[string]string{"ann": "[0 1]", "mal": "[]"} {
		batch := object{"operation": "FilterColumns", "filterResources": []object{on("lake/sales/orders", "columns", []string{"id", "salary"})}}
		same(t, []string{fmt.Sprint(result[[]int](l, "batch", user, batch))}, want)
	}
	same(t, l.filters("ann", "lake/sales/orders"), `("region" = 'EU')`)
	same(t, l.filters("eve", "lake/sales/orders"))
	same(t, l.filters("ann", "lake/sales/latest"))
	same(t, l.filters("ann", "lake/hr/pay"), "false")
}

// Trino reads the files for its user, so a policy that denies the user access to the files must also deny the query.
func TestReadingNeedsAccessToFiles(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("default", policies+`forbid (principal == Floeberg::User::"trino:eve", action, resource) when { context.access != "none" };`)
	l.only("ann eve ida root", "ShowColumns", on("lake/sales/items"))
	l.only("ann ida root", "SelectFromColumns", on("lake/sales/items"))
	l.only("ida root", "InsertIntoTable", on("lake/sales/items"))
}

func TestMetadataTablesAreDeniedToRestrictedUsers(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, kind := range []string{"partitions", "files", "materialized_view_storage"} {
		l.only("eve root", "SelectFromColumns", on("lake/sales/orders$"+kind))
		l.only("ann eve ida root", "SelectFromColumns", on("lake/sales/items$"+kind))
		l.only("root", "SelectFromColumns", on("lake/hr/pay$"+kind))
		l.only("", "DeleteFromTable", on("lake/sales/items$"+kind))
	}
	same(t, l.filters("ann", "lake/sales/items$files"))
	l.createView("sales.items$files", object{})
	l.only("", "SelectFromColumns", on("lake/sales/items$files"))
}

func TestHiddenColumnsAreMaskedWithTheTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	columns := []string{"id bigint", "region varchar", "salary integer", "$partition varchar", "$path varchar"}
	same(t, l.masks("ann", "lake/sales/orders", columns...), "salary: NULL", "$partition: NULL", "$path: NULL")
	same(t, l.masks("eve", "lake/sales/orders", columns...))
}

func TestFunctionsAndProceduresWithoutATable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("default", plainPolicies)
	l.only("root", "ExecuteFunction", function("lake/system", "table_changes"))
	l.only("root", "CreateViewWithExecuteFunction", function("lake/system", "table_changes"))
	l.only(everybody, "ExecuteFunction", function("lake/system", "bucket"))
	for _, name := range []string{"rollback_to_snapshot", "register_table", "unregister_table", "migrate", "of_a_later_version"} {
		l.only("root", "ExecuteProcedure", function("lake/system", name))
	}
	l.only(everybody, "ExecuteProcedure", function("system/runtime", "kill_query"))
}

func TestNamesMatchWithoutCase(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createNamespace("sales.Süd")
	l.createTable("sales.Süd.ÄRGER", ordersFields)
	l.createTable("sales.Secret", ordersFields)
	l.PutPolicies("default", policies+`forbid (principal in Floeberg::Group::"etl", action, resource == Floeberg::Table::"default/sales/Secret");`)
	l.only("ann eve ida root", "SelectFromColumns", on("lake/sales.süd/ärger"))
	l.only("ann root", "SelectFromColumns", on("lake/sales/secret"))
	l.only("root", "CreateTable", on("lake/sales/secret"))
	l.only("", "CreateSchema", on("lake/sales.süd"))

	l.createTable("sales.ORDERS", ordersFields)
	l.createView("sales.Items", object{})
	l.createNamespace("HR")
	for _, name := range []string{"lake/sales/orders", "lake/sales/items", "lake/hr/pay"} {
		l.only("", "SelectFromColumns", on(name))
		l.only("", "DropTable", on(name))
	}
}

func TestNamesMatchWithoutCaseAmongMany(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.Däy", ordersFields)
	for i := range 20 {
		l.createTable(fmt.Sprint("sales.Däy", i), ordersFields)
	}
	l.createTable("sales.dÄY9", ordersFields)
	for name, want := range map[string]bool{"däy": true, "däy1": true, "däy8": true, "däy9": false, "dä": false, "däy20": false} {
		if got := l.visible("root", "FilterTables", "lake/sales/"+name); (len(got) == 1) != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// The test is not parallel, because it reads counters of the whole process.
func TestFilterSchemasScansEachParentOnce(t *testing.T) {
	l := newLake(t)
	for _, name := range []string{"Süd", "Süd.Ost", "twin", "TWIN", "twin.a", "ırmak"} {
		l.createNamespace(name)
	}
	var schemas []string
	for i := range 30 {
		l.createNamespace(fmt.Sprint("Team", i))
		schemas = append(schemas, fmt.Sprint("lake/team", i))
	}
	schemas = append(schemas, "lake/süd", "lake/süd.ost", "lake/süd.west", "lake/twin", "lake/twin.a", "lake/irmak", "lake/missing", "lake/sales")
	for _, user := range []string{"root", "ann"} {
		var want []string
		for _, schema := range schemas {
			want = append(want, l.visible(user, "FilterSchemas", schema)...)
		}
		before := fsm.CountAccesses().Scanned
		same(t, l.visible(user, "FilterSchemas", schemas...), want...)
		if scanned := fsm.CountAccesses().Scanned - before; int(scanned) > 3*len(schemas) {
			t.Errorf("%s: %d rows were scanned for %d schemas", user, scanned, len(schemas))
		}
	}
	same(t, l.visible("root", "FilterSchemas", "lake/süd.ost", "lake/twin", "lake/irmak"), "lake/süd.ost", "lake/irmak")
}

// Trino drops empty levels and spaces from a schema name, so these names would resolve to a namespace for which no
// policy was evaluated.
func TestOtherSpellingsOfASchemaAreDenied(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createNamespace("sales.eu")
	l.createTable("sales.eu.orders", ordersFields)
	for _, schema := range []string{"sales.", ".sales", "sales ", "sales..eu", "sales. eu", "sales\x1feu", ""} {
		l.only("", "SelectFromColumns", on("lake/"+schema+"/orders"))
		l.only("", "CreateTable", on("lake/"+schema+"/orders"))
	}
}

// Trino loads a table before it asks for authorization. If the name no longer exists by then, the request must be denied: the table may
// have been renamed to a name that the user must not read.
func TestMissingTableIsDenied(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.only("", "SelectFromColumns", on("lake/sales/gone"))
	l.request("masks", "ann", masksOf("lake/sales/orders", "id bigint", "of_another_table varchar")).Want(t, l.handler, 400)
}

func TestViewsReadAsTheirOwner(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createView("sales.definer", object{"trino.run-as-owner": "eve"})
	l.createView("sales.invoker", object{})
	const operation = "CreateViewWithSelectFromColumns"
	l.only("ann eve ida root", operation, on("lake/sales/items"))
	l.only("", operation, on("lake/sales/orders")) // A policy restricts it.
	l.only("root", operation, on("lake/hr/pay"))
	l.only("ann eve ida root", operation, on("lake/sales/definer"))
	l.only("", operation, on("lake/sales/invoker"))
}

func TestRestrictedTablesNeedBothAddresses(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, applies := range []string{"", "&applies=rows"} {
		l.query = "?catalogs=lake=default" + applies
		l.only("eve root", "SelectFromColumns", on("lake/sales/orders"))
		l.only("ann eve ida root", "SelectFromColumns", on("lake/sales/items"))
	}
}

// A batch takes a different code path than a single name, and must get the same decisions.
func TestListingsOfAnySize(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createTable("sales.Secret", ordersFields)
	l.createTable("sales.Twin", ordersFields)
	l.createTable("sales.twin", ordersFields)
	l.createView("sales.Latest", object{})
	l.PutPolicies("default", policies+`forbid (principal, action, resource == Floeberg::Table::"default/sales/Secret");`)
	names := strings.Fields("lake/hr/pay lake/sales/items lake/sales/secret lake/sales/twin lake/sales/latest lake/information_schema/tables lake/sales/orders$files lake/sales/orders")
	var singly []string
	for _, name := range names {
		singly = append(singly, l.visible("ann", "FilterTables", name)...)
	}
	same(t, singly, l.visible("ann", "FilterTables", names...)...)
	for _, size := range []int{0, 100_000} {
		for i := range size {
			names = append(names, fmt.Sprintf("lake/sales/gone_%d", i))
		}
		same(t, l.visible("ann", "FilterTables", names...), "lake/sales/items", "lake/sales/latest", "lake/information_schema/tables", "lake/sales/orders")
	}
}
