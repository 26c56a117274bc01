//go:build engines || long_maintenance

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestParquetFiles has PyArrow, DuckDB, Polars, Spark and ClickHouse write random values with each of their encodings,
// page versions and codecs. After a compaction, other readers must find the same values, including when they filter by the
// page index and the Bloom filters.
//
// PARQUET_TABLES=100 makes more tables. PARQUET_SEED selects the seed of the first table.
func TestParquetFiles(t *testing.T) {
	t.Parallel()
	spark := newSparkTools(t)
	var interpreters []string
	for _, folder := range []string{"duckdb", "clickhouse", "parquet"} {
		interpreters = append(interpreters, tool(t, "python.sh", folder+"/requirements.txt"))
	}
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	url := c.Nodes[0].URL
	runJob(t, spark.python, "parquet/start.py", map[string]any{
		"uri": url, "token": cluster.Key, "program": binary, "session": spark.session(t, properties(t, snippet(t, "Spark", url, cluster.Key))),
		"seed": numberOf(t, "PARQUET_SEED", 0), "tables": numberOf(t, "PARQUET_TABLES", long.Size(5, 20)),
		"interpreters": interpreters, "rows": long.Size(300, 6000), "filters": long.Size(45, 150), "spark_filters": long.Size(5, 30),
	})
}
