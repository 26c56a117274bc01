package ui

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// engineQuery is an example query that reads the first rows of a table in one engine. If the engine can't address the table, engineQuery.text
// is empty.
type engineQuery struct{ id, engine, text string }

// queriesOf returns a query on the table for each engine. The queries assume that the engine is configured as the Connect page shows.
func queriesOf(name client.Name) []engineQuery {
	selectFrom := func(table string) string { return "SELECT * FROM floeberg." + table + " LIMIT 100;" }
	namespace, table := name.Split()
	var duckDB, trino, clickHouse string
	// These engines join a namespace's levels with dots, so a dot within a level would name another table.
	if !strings.Contains(strings.Join(namespace, ""), ".") {
		duckDB = selectFrom(quoteIdentifier(strings.Join(namespace, "."), `"`) + "." + quoteIdentifier(table, `"`))
		dotted := strings.Join(name, ".")
		if dotted == strings.ToLower(dotted) { // Trino changes even quoted names to lower case.
			trino = strings.TrimSuffix(duckDB, ";") // Its server refuses a semicolon.
		}
		if !strings.Contains(table, ".") {
			clickHouse = selectFrom(quoteIdentifier(dotted, "`"))
		}
	}
	levels := make([]string, len(name))
	for i, level := range name {
		levels[i] = strconv.Quote(level) // Python has all escapes of Go.
	}
	return []engineQuery{
		{"duckdb", "DuckDB", duckDB},
		{"trino", "Trino", trino},
		{"spark", "Spark", selectFrom(sparkName(name))},
		{"clickhouse", "ClickHouse", clickHouse},
		{"pyiceberg", "PyIceberg", "catalog.load_table((" + strings.Join(levels, ", ") + ")).scan(limit=100).to_arrow()"},
	}
}

// sparkSnapshotQuery returns the SQL that reads a snapshot of a table.
func sparkSnapshotQuery(at place, id int64) string {
	return fmt.Sprintf("SELECT * FROM floeberg.%s VERSION AS OF %d", sparkName(at.name), id)
}

var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// sparkName formats a name for Spark SQL. It quotes each part that is not a plain identifier. Spark needs no quotes around keywords.
func sparkName(name client.Name) string {
	parts := make([]string, len(name))
	for i, part := range name {
		if !plainName.MatchString(part) {
			part = quoteIdentifier(part, "`")
		}
		parts[i] = part
	}
	return strings.Join(parts, ".")
}

func quoteIdentifier(identifier, quote string) string {
	return quote + strings.ReplaceAll(identifier, quote, quote+quote) + quote
}
