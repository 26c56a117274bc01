//go:build long_maintenance

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestMisplacedRowsWithSpark uses Spark to repair a table in which DuckDB has put rows into the wrong partitions. It also checks that "table
// verify" finds no misplaced rows in Spark's own files.
func TestMisplacedRowsWithSpark(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	duckdb, spark := startDuckDB(t, c.Nodes[0].URL), startSpark(t, c.Nodes[0].URL)
	run := func(statement string) { spark.ask(t, statement) }
	run("SET TIME ZONE 'Pacific/Auckland'")
	eventTable{"logs.days", "day", 2}.misplaceAndRepair(t, c, duckdb, "America/New_York", "spark", run)
	for _, statement := range sparkPartitions {
		run(statement)
	}
	wantRowsInPlace(t, c, "edges.spark")
}
