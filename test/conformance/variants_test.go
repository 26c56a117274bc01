//go:build long_maintenance

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestVariants writes tables with random variants in real engines, and has the catalog compact and erase them. The worker's read-back can't
// see a shredded value that was rebuilt wrongly, so only the engines can judge the result. CI runs only DuckDB.
//
// VARIANT_SEED selects other values.
func TestVariants(t *testing.T) {
	t.Parallel()
	spark, c := newSparkTools(t), cluster.Start(t, cluster.Options{Nodes: 1})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	url := c.Nodes[0].URL
	config := map[string]any{
		"uri": url, "token": cluster.Key, "program": binary, "seed": numberOf(t, "VARIANT_SEED", 1),
		"duckdb": environment(t, "duckdb"), "attach": snippet(t, "DuckDB", url, cluster.Key),
	}
	if long.Size(false, true) {
		conf := properties(t, snippet(t, "Spark", url, cluster.Key))
		conf["spark.sql.catalog.floeberg.cache-enabled"] = "false"
		conf["spark.sql.shuffle.partitions"], conf["spark.sql.leafNodeDefaultParallelism"], conf["spark.sql.adaptive.enabled"] = "1", "1", "false"
		config["session"] = spark.session(t, conf)
		config["trino"] = newTrinoTools(t).start(t, map[string]string{"floeberg": snippet(t, "Trino", url, cluster.Key)})
	}
	runJob(t, spark.python, "maintenance/variants.py", config)
}
