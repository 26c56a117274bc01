//go:build engines || long_maintenance

package conformance_test

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestMaintenance writes random tables with Spark, PyIceberg and DuckDB. The catalog then expires snapshots, merges
// manifests and compacts files. In each remaining snapshot, the engines must read the same rows and row ids as before.
// maintenance/rule.py checks the reads that have a filter.
//
// MAINTENANCE_TABLES=100 makes more tables. MAINTENANCE_SEED selects the seed of the first table.
func TestMaintenance(t *testing.T) {
	t.Parallel()
	spark, duckdb := newSparkTools(t), tool(t, "python.sh", "pyiceberg/requirements.txt", "duckdb/requirements.txt")
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	url, tables := c.Nodes[0].URL, numberOf(t, "MAINTENANCE_TABLES", 3)
	config := map[string]any{
		"uri": url, "token": cluster.Key, "program": binary, "seed": numberOf(t, "MAINTENANCE_SEED", 1), "tables": tables,
		"attach": snippet(t, "DuckDB", url, cluster.Key), "duckdb_tables": numberOf(t, "MAINTENANCE_DUCKDB_TABLES", 2+tables/10), "filters": filepath.Join(t.TempDir(), "filters.json"),
		"duckdb": duckdb, "types": cmp.Or(os.Getenv("MAINTENANCE_TYPES"), long.Size("none", "uuid")),
		"absent": cmp.Or(os.Getenv("MAINTENANCE_ABSENT"), long.Size("none", "int")),
	}
	runJob(t, duckdb, "duckdb/small_files.py", config)
	conf := properties(t, snippet(t, "Spark", url, cluster.Key))
	conf["spark.sql.shuffle.partitions"], conf["spark.sql.catalog.floeberg.cache-enabled"] = "1", "false"
	// Each of three Spark tasks writes its own files. Turn code generation off, because it only costs time on such tiny tables.
	conf["spark.sql.leafNodeDefaultParallelism"], conf["spark.sql.adaptive.enabled"], conf["spark.sql.codegen.wholeStage"] = "3", "false", "false"
	config["session"] = spark.session(t, conf)
	runJob(t, spark.python, "maintenance/job.py", config)
}
