//go:build long_clients

package conformance_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestAppendsAtOnce appends to one table with many concurrent Spark and PyIceberg writers, and compacts the table meanwhile. The
// writers ask the catalog to rebase their appends, so no writer needs a retry.
func TestAppendsAtOnce(t *testing.T) {
	t.Parallel()
	spark := newSparkTools(t)
	c := cluster.Start(t, cluster.Options{})
	rotation := c.Rotate(t)
	conf := properties(t, snippet(t, "Spark", rotation.URL, cluster.Key))
	conf["spark.sql.catalog.floeberg.header.Floeberg-Rebase-Appends"] = "true"
	runJob(t, spark.python, "spark/appends.py", map[string]any{"session": spark.session(t, conf)})
	c.AllServed(t, rotation)
}

// TestLateInsertsOfDuckDB commits inserts after another connection has committed to the same table, with and without the
// Floeberg-Rebase-Appends header.
func TestLateInsertsOfDuckDB(t *testing.T) {
	t.Parallel()
	python := tool(t, "python.sh", "duckdb/requirements.txt")
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	plain := snippet(t, "DuckDB", c.Rotate(t).URL, cluster.Key)
	asking := strings.Replace(plain, "TOKEN", "EXTRA_HTTP_HEADERS MAP {'Floeberg-Rebase-Appends': 'true'}, TOKEN", 1)
	runJob(t, python, "duckdb/appends.py", map[string]any{"plain": plain, "asking": asking})
}
