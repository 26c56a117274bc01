package engines

import "fmt"

// ExampleTable is the table that FirstWrite creates.
const ExampleTable = "first_write"

// FirstRead returns code that lists the content of the warehouse. It returns "" if the engine runs no queries.
func (e Engine) FirstRead() string {
	return map[string]string{
		"pyiceberg":  "print(catalog.list_namespaces())\n",
		"duckdb":     "SELECT schema, name FROM (SHOW ALL TABLES) WHERE database = 'floeberg';\n",
		"spark":      "SHOW NAMESPACES IN floeberg;\n",
		"trino":      "SHOW SCHEMAS FROM floeberg;\n",
		"flink":      "USE CATALOG floeberg;\nSHOW DATABASES;\n",
		"clickhouse": "SHOW TABLES FROM floeberg;\n",
	}[e.ID]
}

const pythonWrite = `import pyarrow as pa

rows = pa.table({"name": ["Fram"], "built": [1892]})
catalog.create_namespace_if_not_exists("%[1]s")
table = catalog.create_table_if_not_exists("%[1]s.%[2]s", rows.schema)
table.append(rows)
print(table.scan().to_arrow().to_pylist())
`

const sqlWrite = `CREATE %[1]s IF NOT EXISTS floeberg.%[2]s;
CREATE TABLE IF NOT EXISTS floeberg.%[2]s.%[3]s (name %[4]s, built BIGINT);
INSERT INTO floeberg.%[2]s.%[3]s VALUES ('Fram', 1892);
SELECT * FROM floeberg.%[2]s.%[3]s;
`

// FirstWrite returns code that appends a row to ExampleTable, and reads the table. The code creates the namespace and the table if they are
// missing. The namespace's name may have only a-z, 0-9 and _. FirstWrite returns "" if the engine has no statement that creates a table.
func (e Engine) FirstWrite(namespace string) string {
	switch e.ID {
	case "pyiceberg":
		return fmt.Sprintf(pythonWrite, namespace, ExampleTable)
	case "duckdb", "trino":
		return fmt.Sprintf(sqlWrite, "SCHEMA", `"`+namespace+`"`, ExampleTable, "VARCHAR")
	case "spark":
		return fmt.Sprintf(sqlWrite, "NAMESPACE", "`"+namespace+"`", ExampleTable, "STRING")
	case "flink": // Without the setting, the query would not wait for the insert.
		return "SET 'table.dml-sync' = 'true';\n" + fmt.Sprintf(sqlWrite, "DATABASE", "`"+namespace+"`", ExampleTable, "STRING")
	}
	return ""
}
