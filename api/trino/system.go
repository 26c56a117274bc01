package trino

import (
	"errors"
	"slices"

	"github.com/floeberg/floeberg/authz"
)

// informationSchema is a schema that Trino adds to each catalog. Its tables list catalog objects, and Trino authorizes
// each listed object separately.
const informationSchema = "information_schema"

// reads has the operations that change nothing.
var reads = []string{
	"AccessCatalog", "FilterCatalogs", "ShowSchemas", "FilterSchemas", "ShowTables", "FilterTables", "ShowColumns", "FilterColumns", "ShowCreateTable",
	"SelectFromColumns", "CreateViewWithSelectFromColumns", "ShowFunctions", "FilterFunctions",
}

// openTables lists, by schema, the tables of Trino itself that all users may read. Either Trino filters such a table's rows for
// the user, or the table reveals nothing about the data.
var openTables = map[string][]string{
	informationSchema: {"applicable_roles", "columns", "enabled_roles", "roles", "schemata", "table_privileges", "tables", "views"},
	"jdbc": {
		"attributes", "catalogs", "columns", "procedure_columns", "procedures", "pseudo_columns", "schemas", "super_tables", "super_types",
		"table_types", "tables", "types", "udts",
	},
	"metadata": {
		"analyze_properties", "catalogs", "column_properties", "materialized_view_properties", "materialized_views", "schema_properties",
		"table_comments", "table_properties",
	},
	"runtime": {"nodes", "queries"},
}

func isOpen(operation string, n name) bool {
	return slices.Contains(reads, operation) && (n.Table == "" || slices.Contains(openTables[n.Schema], n.Table))
}

func (q *request) checkSystem(operation string, r *resource) error {
	n := r.subject()
	// Anyone may call kill_query, because Trino authorizes the kill separately with KillQueryOwnedBy.
	kills := operation == "ExecuteProcedure" && n.Schema == "runtime" && r.functionName() == "kill_query"
	if kills || isOpen(operation, n) {
		return nil
	}
	return q.actAsEngine(n)
}

func (q *request) checkInformationSchema(operation string, n name) error {
	if !isOpen(operation, n) {
		return deniedUnknown
	}
	return q.need(authz.ActionGetConfig, q.warehouse(n))
}

// isTableList reports whether n is system.iceberg_tables, the connector's list of tables. Trino filters the rows of this list for the user.
// The result is false if a real table has that name, because a Trino version without the built-in list would read the real table.
func (q *request) isTableList(n name) bool {
	if n.Schema != "system" || n.Table != "iceberg_tables" {
		return false
	}
	_, err := q.existing(n)
	return errors.Is(err, deniedMissing)
}
