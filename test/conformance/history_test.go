//go:build long_clients

package conformance_test

import (
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestHistory moves money between two tables in DuckDB transactions, and adds up the money in both tables at earlier points in time
// with DuckDB, PyIceberg and Spark. Then Spark changes tables with random statements. For each point in time, both a read at that
// time and an undo to that time must yield the rows that the table had then.
//
// HISTORY_ROUNDS=30 makes more statements and undos. HISTORY_SEED selects another random sequence.
func TestHistory(t *testing.T) {
	t.Parallel()
	spark := newSparkTools(t)
	c := cluster.Start(t, cluster.Options{})
	rotation := c.Rotate(t)
	config := map[string]any{
		"uri": rotation.URL, "token": cluster.Key, "moments": filepath.Join(t.TempDir(), "moments.json"),
		"attach": snippet(t, "DuckDB", rotation.URL, cluster.Key), "seed": numberOf(t, "HISTORY_SEED", 1), "rounds": numberOf(t, "HISTORY_ROUNDS", 3),
	}
	runJob(t, tool(t, "python.sh", "pyiceberg/requirements.txt", "duckdb/requirements.txt"), "duckdb/transfers.py", config)
	conf := properties(t, snippet(t, "Spark", rotation.URL, cluster.Key))
	conf["spark.sql.shuffle.partitions"], conf["spark.sql.catalog.floeberg.cache-enabled"] = "1", "false"
	config["session"] = spark.session(t, conf)
	runJob(t, spark.python, "spark/history.py", config)
	c.AllServed(t, rotation)
}
