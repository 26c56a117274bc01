//go:build long_streams

package conformance_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestRetentionBesideFlink lets row retention remove partitions after Flink has loaded a table, and before Flink commits upserts to those same
// partitions. No commit may get a conflict. Row retention may delete only expired rows that were committed before it ran.
func TestRetentionBesideFlink(t *testing.T) {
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
		inserts = append(inserts, fmt.Sprintf(
			"INSERT INTO floeberg.streams.%s SELECT id, TIMESTAMPADD(DAY, CAST(MOD(id, 6) * -10 AS INT), DATE '%s'), v FROM changes",
			table, time.Now().Format(time.DateOnly)))
	}
	f.start(t, "", inserts...)
	f.load(t, ids)
	f.checkpoint(t, tables...)

	// Each cutoff is five days from the nearest rows, so the result is the same if the test runs past midnight.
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
