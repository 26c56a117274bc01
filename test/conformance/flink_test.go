//go:build long_streams

package conformance_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestFlink runs a Flink job while the catalog maintains the job's tables. The job appends rows, upserts rows, and copies a table with a
// streaming read. The job must not fail, and Flink and DuckDB must read the rows that follow from the events sent.
func TestFlink(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, onMinIO(t, 1))
	proxy := observe(t, c.Nodes[0].URL)
	catalog := flinkCatalog(t, proxy.URL)
	// Flink writes the table "copied" through a second catalog, which uses rebased appends and remote signing.
	withHeaders := strings.NewReplacer(
		"floeberg WITH (", "with_headers WITH ('header.Floeberg-Rebase-Appends' = 'true',", "vended-credentials", "remote-signing",
	).Replace(catalog)
	f := startFlink(t, c, catalog, withHeaders)
	// Suppress empty commits. By default Flink commits every tenth empty checkpoint, and the number of empty checkpoints depends
	// on the machine's speed.
	const properties, ids = "'history.expire.max-snapshot-age-ms' = '1', 'flink.max-continuous-empty-commits' = '1000000'", 200
	v2, v3 := upsertTable{name: "v2", format: 2, partitioned: true}, upsertTable{name: "v3", format: 3}
	f.batch(t, v2.create(properties), v3.create(properties),
		"CREATE TABLE floeberg.streams.appended (id BIGINT, v BIGINT) WITH ("+properties+")", "CREATE TABLE floeberg.streams.copied (id BIGINT, v BIGINT)")
	f.start(t, "", v2.insert(), v3.insert(), "INSERT INTO floeberg.streams.appended SELECT * FROM events",
		"INSERT INTO with_headers.streams.copied SELECT * FROM floeberg.streams.appended "+
			"/*+ OPTIONS('streaming' = 'true', 'monitor-interval' = '200ms', 'starting-strategy' = 'INCREMENTAL_FROM_EARLIEST_SNAPSHOT') */")
	written := []string{"appended", "v2", "v3"}
	write := func(checkpoints int) {
		for range checkpoints {
			f.change(t, 100, ids)
			f.checkpoint(t, written...)
		}
		await.True(t, "the streaming read", func() bool {
			f.checkpoint(t)
			return loadStreamTable(t, c, "copied").total("total-records") >= len(f.events)
		})
	}
	mustCommand(t, c, "maintenance", "update", "--delete-delay", "0s")

	f.load(t, ids)
	write(4)
	for _, table := range written {
		before := loadStreamTable(t, c, table)
		printed := mustCommand(t, c, "table", "maintain", "streams."+table)
		after := loadStreamTable(t, c, table)
		if after.total("total-data-files") >= before.total("total-data-files") || after.total("total-equality-deletes") > 0 || len(after.Snapshots) >= len(before.Snapshots) {
			t.Errorf("%s was not compacted and expired: %+v\n%s", table, after, printed)
		}
	}

	// Run a compaction after Flink has loaded a table, and before Flink commits to it.
	write(3)
	for _, table := range written {
		proxy.beforeCommit(table, func() {
			if _, err := command(c, "table", "maintain", "streams."+table, "--only", "compact"); err != nil {
				t.Error(err)
			}
		})
	}
	write(1)
	for _, table := range written {
		if s := loadStreamTable(t, c, table).Snapshots; s[len(s)-2].Summary["floeberg.maintenance"] != "compact" {
			t.Errorf("no compaction of %s came before Flink's last commit: %+v", table, s)
		}
	}
	if got := proxy.observed(); got.conflicts > 0 || got.rebasing == 0 || got.signatures == 0 {
		t.Errorf("Flink's requests: %+v; want no conflict, and both headers in use", got)
	}

	duckdb, latest := startDuckDB(t, c.Nodes[0].URL), slices.Collect(maps.Values(f.latest))
	for table, want := range map[string][]string{"appended": f.events, "copied": f.events, "v2": latest, "v3": latest} {
		expectRows(t, table+" in DuckDB", duckdb.ask(t, selectRows(table)), want)
	}
	expectRows(t, "v2 and v3 in Flink", f.batch(t, selectRows("v2")+" UNION ALL "+selectRows("v3")), slices.Concat(latest, latest))
	if !f.caughtUp(t) {
		t.Error("the job does not run any more")
	}
	checkFlinkPartitions(t, f, duckdb)
}
