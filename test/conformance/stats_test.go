//go:build long_clients

package conformance_test

import (
	"regexp"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestStatsOfDuckDB checks the row counts and sizes that floeberg reports for a table that DuckDB writes. The numbers must be correct,
// although DuckDB records no size and counts replaced deletion vectors twice.
func TestStatsOfDuckDB(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	duckdb := startDuckDB(t, c.Nodes[0].URL)
	duckdb.ask(t, "CREATE SCHEMA floeberg.shop; CREATE TABLE floeberg.shop.orders (id BIGINT) WITH ('format-version' = '3')")
	for _, step := range []struct{ statement, rows string }{
		{"INSERT INTO floeberg.shop.orders FROM range(777)", "777"},
		{"DELETE FROM floeberg.shop.orders WHERE id < 400", "at most 777"},
		{"DELETE FROM floeberg.shop.orders WHERE id < 500", "at most 777"},
		{"DELETE FROM floeberg.shop.orders WHERE id >= 0", "about 0"},
	} {
		duckdb.ask(t, step.statement+"; SELECT 'done'")
		want := regexp.MustCompile(`  ` + step.rows + `\s+(size +)?[0-9.]+ kB`)
		// Poll, because a busy node may respond before it has read the manifests.
		await.True(t, step.rows+" rows and a size", func() bool {
			return want.MatchString(mustCommand(t, c, "table", "list")) && want.MatchString(mustCommand(t, c, "table", "show", "shop.orders"))
		})
	}
}
