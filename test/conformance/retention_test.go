package conformance_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestRetention removes old rows by a rule from one copy of a table, and by Spark's DELETE from another. The engines must
// read the rows of a model in both. maintenance/retention.py has the cases.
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
		for _, table := range []string{"v1", "v2", "v2_hours"} { // Trino 476 can't read deletion vectors
			want, err := trino.query("root", "SELECT * FROM lake."+table+"_deleted ORDER BY id")
			if err != nil || len(want) == 0 {
				t.Fatalf("the copy of %s has %d rows: %v", table, len(want), err)
			}
			trino.want("root", "SELECT * FROM lake."+table+" ORDER BY id", strings.Join(want, " "))
		}
	})
}

// TestRetentionBesideFlink removes partitions between Flink's load of a table and its commit of upserts, which also go to
// those partitions. No commit may get a conflict, and only the expired rows of earlier commits may be deleted.
func TestRetentionBesideFlink(t *testing.T) {
	long.Only(t)
	t.Parallel()
	c := cluster.Start(t, onMinIO(t, 1))
	proxy := observe(t, c.Nodes[0].URL)
	f, spark := startFlink(t, c, flinkCatalog(t, proxy.URL)), startSpark(t, c.Nodes[0].URL)
	const ids = 300
	tables := []string{"v2", "v3"}
	var inserts []string
	for _, table := range tables {
		f.batch(t, fmt.Sprintf("CREATE TABLE floeberg.streams.%s (id BIGINT, d DATE, v BIGINT, PRIMARY KEY (id, d) NOT ENFORCED) PARTITIONED BY (d) "+
			"WITH ('format-version' = '%s', 'write.upsert.enabled' = 'true')", table, table[1:]))
		inserts = append(inserts, fmt.Sprintf("INSERT INTO floeberg.streams.%s SELECT id, TIMESTAMPADD(DAY, CAST(MOD(id, 6) * -10 AS INT), DATE '%s'), v FROM changes",
			table, time.Now().Format(time.DateOnly)))
	}
	f.start(t, "", inserts...)
	f.load(t, ids)
	f.checkpoint(t, tables...)

	// Each cutoff is five days from the nearest rows, so midnight changes nothing.
	for _, days := range []int{45, 45, 35, 25, 25} {
		for _, table := range tables {
			mustCommand(t, c, "table", "update", "streams."+table, "--yes", "--property=floeberg.retain-by=d", fmt.Sprintf("--property=floeberg.retain-rows=%dd", days))
			only := "retain"
			if days == 35 {
				only = "retain,compact,manifests"
			}
			proxy.beforeCommit(table, func() {
				if _, err := command(c, "table", "maintain", "streams."+table, "--only", only); err != nil {
					t.Error(err)
				}
			})
		}
		before := len(f.latest)
		maps.DeleteFunc(f.latest, func(id int, _ string) bool { return id%6*10 > days })
		if len(f.latest) == before {
			t.Fatalf("no row is older than %d days", days)
		}
		f.change(t, 100, ids)
		f.checkpoint(t, tables...)
		for _, table := range tables {
			spark.ask(t, "REFRESH TABLE floeberg.streams."+table)
			expectRows(t, fmt.Sprintf("%s with %d days", table, days), spark.ask(t, selectRows(table)), slices.Collect(maps.Values(f.latest)))
		}
	}
	if conflicts := proxy.observed().conflicts; conflicts > 0 {
		t.Errorf("%d commits of Flink got a conflict", conflicts)
	}
}
