package trino_test

import (
	"strings"
	"testing"
)

func TestRestrictedUsersChangeNothing(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for operation := range strings.FieldsSeq(`InsertIntoTable DeleteFromTable TruncateTable UpdateTableColumns AddColumn AlterColumn DropColumn
		RenameColumn SetTableComment SetColumnComment SetTableProperties CreateTable`) {
		l.only("eve ida root", operation, on("lake/sales/items"))
		l.only("eve root", operation, on("lake/sales/orders"))
		l.only("root", operation, on("lake/hr/pay"))
	}
	l.only("eve root", "RenameTable", on("lake/sales/orders"), on("lake/sales/unrestricted"))
}

func TestReplacingNeedsTheRightToChange(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createView("sales.latest", object{})
	l.PutPolicies("default", policies+`
forbid (principal == Floeberg::User::"trino:eve", action in [Floeberg::Action::"CommitTable", Floeberg::Action::"ReplaceView"], resource)
when { ["items", "latest"].contains(resource.name) };`)
	l.only("eve ida root", "CreateTable", on("lake/sales/new"))
	l.only("ida root", "CreateTable", on("lake/sales/items"))
	l.only("eve ida root", "CreateView", on("lake/sales/new"))
	l.only("ida root", "CreateView", on("lake/sales/latest"))
	l.only("ida root", "SetViewComment", on("lake/sales/latest"))
}

func TestRenamesNeedBothPlaces(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createView("sales.latest", object{})
	for operation, from := range map[string]string{"RenameTable": "lake/sales/items", "RenameView": "lake/sales/latest"} {
		l.only("eve ida root", operation, on(from), on("lake/sales/new"))
		l.only("root", operation, on(from), on("lake/hr/new"))
		l.only("", operation, on(from), on("other/sales/new"))
		l.only("", operation, on(from))
	}
	l.only("root", "RenameTable", on("lake/hr/pay"), on("lake/sales/new"))
}

// Trino's key may write everywhere, so the catalog would accept any table's directory as a location. Users must therefore not
// choose locations.
func TestUsersChooseNoLocations(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for _, tc := range []struct {
		users      string
		properties object
	}{
		{"eve ida root", object{"format": "PARQUET", "partitioning": []string{"region"}, "extra_properties": object{"write.delete.mode": "copy-on-write"}}},
		{"eve ida root", object{"target_max_file_size": "134217728B", "parquet_writer_row_group_size": "134217728B"}},
		{"root", object{"location": "s3://lake/hr/pay"}},
		{"root", object{"data_location": "s3://lake/hr/pay/data"}},
		{"root", object{"extra_properties": object{"write.metadata.path": "s3://lake/hr/pay/metadata"}}},
		{"root", object{"extra_properties": object{"floeberg.retain-rows": "1d"}}},
		{"root", object{"of_a_later_version": 1}},
	} {
		l.only(tc.users, "CreateTable", on("lake/sales/new", "properties", tc.properties))
		l.only(tc.users, "SetTableProperties", on("lake/sales/items", "properties", tc.properties))
	}
	l.only("root", "CreateSchema", on("lake/sales.new", "properties", object{"location": "s3://lake/hr"}))
	l.only("", "CreateTable", on("lake/sales/../hr/pay"))
	for procedure, users := range map[string]string{"OPTIMIZE": "eve ida root", "ROLLBACK_TO_SNAPSHOT": "eve ida root", "ADD_FILES": "root", "ADD_FILES_FROM_TABLE": "root"} {
		r := on("lake/sales/items")
		r["function"] = object{"functionName": procedure}
		l.only(users, "ExecuteTableProcedure", r)
	}
}

func TestSchemas(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.only("root", "CreateSchema", on("lake/new"))
	l.only("eve ida root", "CreateSchema", on("lake/sales.new"))
	l.only("eve ida root", "CreateSchema", on("lake/sales")) // IF NOT EXISTS
	l.only("eve root", "DropTable", on("lake/sales/orders")) // ida sees only some of its rows
	l.only("eve root", "DropSchema", on("lake/sales"))
	// With CASCADE, Trino drops the tables without sending an authorization request for each table.
	l.PutPolicies("default", policies+`forbid (principal == Floeberg::User::"trino:eve", action, resource == Floeberg::Table::"default/sales/items");`)
	l.only("root", "DropSchema", on("lake/sales"))
}
