//go:build long_streams

package conformance_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clock"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestRetentionWithWrongClocks sets the leader's clock a year ahead, and then each follower's clock. Each maintenance run must
// remove the expired row, and keep the younger rows. The workers' clocks stay correct, because each run starts a new worker
// process.
func TestRetentionWithWrongClocks(t *testing.T) {
	t.Parallel()
	const leap = 365 * 24 * time.Hour
	c := cluster.Start(t, cluster.Options{})
	duckdb, leader := startDuckDB(t, c.Nodes[0].URL), c.MustLeader(t)
	duckdb.ask(t, "CREATE SCHEMA floeberg.logs; CREATE TABLE floeberg.logs.events (age VARCHAR, d DATE) PARTITIONED BY (d) "+
		"WITH ('floeberg.retain-rows' = '30d', 'floeberg.retain-by' = 'd')")
	var want []string
	for i := range c.Nodes {
		node := c.Nodes[(leader+i)%len(c.Nodes)]
		wall, err := clock.Take(node.PID())
		if err == nil {
			err = wall.Set(leap)
		}
		if err != nil {
			t.Fatal(err)
		}
		await.True(t, node.ID+" to notice the leap", func() bool {
			metrics, err := node.Metrics(t.Context())
			return err == nil && max(metrics["floeberg_clock_difference_seconds"], -metrics["floeberg_time_ahead_seconds"]) > leap.Seconds()/2
		})
		duckdb.ask(t, "INSERT INTO floeberg.logs.events VALUES ('young', current_date - 27), ('expired', current_date - 33); SELECT 'done'")
		printed := mustCommand(t, c, "table", "maintain", "logs.events", "--only", "retain", "--ignore", "expired-rows")
		want = append(want, "young")
		expectRows(t, printed, duckdb.ask(t, "SELECT age FROM floeberg.logs.events"), want)
	}
}
