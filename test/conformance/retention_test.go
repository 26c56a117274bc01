//go:build long_streams

package conformance_test

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestRetention removes old rows from two copies of a table. A retention rule removes the rows from one copy, and Spark's DELETE removes them
// from the other. In both copies, the engines must read the rows that a model predicts. maintenance/retention.py has the cases.
func TestRetention(t *testing.T) {
	t.Parallel()
	spark, c := newSparkTools(t), cluster.Start(t, cluster.Options{Nodes: 1})
	url := c.Nodes[0].URL
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	printed := snippet(t, "Spark", url, cluster.Key)
	conf := properties(t, printed)
	maps.Copy(conf, properties(t, strings.ReplaceAll(printed, ".floeberg", ".cached")))
	conf["spark.sql.catalog.floeberg.cache-enabled"] = "false"
	conf["spark.sql.catalog.cached.cache-enabled"], conf["spark.sql.catalog.cached.cache.expiration-interval-ms"] = "true", "-1"
	conf["spark.sql.shuffle.partitions"], conf["spark.sql.leafNodeDefaultParallelism"], conf["spark.sql.adaptive.enabled"] = "1", "1", "false"
	conf["spark.sql.session.timeZone"] = "Pacific/Auckland"
	runJob(t, spark.python, "maintenance/retention.py", map[string]any{
		"uri": url, "token": cluster.Key, "program": binary, "session": spark.session(t, conf),
		"duckdb": environment(t, "duckdb"), "attach": snippet(t, "DuckDB", url, cluster.Key),
		"recipe": manual.Blocks(t, "maintenance.md", "## Keep 400 days of rows")[1].Text,
		"cases":  long.Size([]string{"v3"}, []string{"v1", "v2", "v2_hours", "v3"}), "removals": long.Size(0, 10),
		"statements": sparkPartitions,
	})
	wantRowsInPlace(t, c, "edges.spark")
	t.Run("Trino", func(t *testing.T) {
		long.Only(t)
		trino := trinoClient{t: t, http: http.DefaultClient, url: newTrinoTools(t).start(t, map[string]string{"lake": snippet(t, "Trino", url, cluster.Key)})}
		for _, table := range []string{"v1", "v2", "v2_hours", "v3"} {
			want, err := trino.query("root", "SELECT * FROM lake."+table+"_deleted ORDER BY id")
			if err != nil || len(want) == 0 {
				t.Fatalf("the copy of %s has %d rows: %v", table, len(want), err)
			}
			trino.want("root", "SELECT * FROM lake."+table+" ORDER BY id", strings.Join(want, " "))
		}
	})
}
