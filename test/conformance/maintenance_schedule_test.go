//go:build long_maintenance

package conformance_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// startWithoutSchedule starts a node whose maintenance runs each second, but only for tables that turn it on.
func startWithoutSchedule(t *testing.T) *cluster.Cluster {
	t.Helper()
	c := cluster.Start(t, cluster.Options{Nodes: 1, Args: []string{"--warehouse-maintenance", "off"}})
	mustCommand(t, c, "maintenance", "update", "--interval", "1s")
	return c
}

// awaitResults waits until the last results of a table's maintenance have all the texts.
func awaitResults(t *testing.T, c *cluster.Cluster, table string, texts ...string) {
	t.Helper()
	await.Success(t, "the maintenance of "+table, func() error {
		var status management.Maintenance
		if err := json.Unmarshal([]byte(mustCommand(t, c, "maintenance", "status", "-o", "json")), &status); err != nil {
			return err
		}
		var messages string
		for _, run := range status.LastRuns {
			if run.Namespace[0]+"."+run.Name == table {
				messages = fmt.Sprint(run.Results)
			}
		}
		for _, text := range texts {
			if !strings.Contains(messages, text) {
				return fmt.Errorf("%q is not in %s", text, messages)
			}
		}
		return nil
	})
}

// TestLoaderAddsItsFilesOnce gives add_files the plain files of DuckDB's COPY, whose names look like those of an Iceberg writer.
func TestLoaderAddsItsFilesOnce(t *testing.T) {
	t.Parallel()
	c := startWithoutSchedule(t)
	url := c.Nodes[0].URL
	duckdb := startDuckDB(t, url)
	duckdb.ask(t, "CREATE SCHEMA floeberg.raw; CREATE TABLE floeberg.raw.payments (id BIGINT); SELECT 'done'")
	for id := range 5 {
		duckdb.ask(t, fmt.Sprintf("INSERT INTO floeberg.raw.payments VALUES (%d); SELECT 'done'", id))
	}
	written := duckdb.ask(t, "SELECT file_path FROM iceberg_metadata(floeberg.raw.payments)")
	location, _, _ := strings.Cut(strings.TrimPrefix(written[0], "file://"), "/data/")
	landing := location + "/landing"
	duckdb.ask(t, "COPY (SELECT i AS id, i AS day FROM range(5, 11) t(i)) TO '"+landing+"' (FORMAT parquet, PARTITION_BY day, APPEND)"+
		"; SELECT 'done'")
	load := func(adds, files int) {
		config := map[string]any{"uri": url, "token": cluster.Key, "landing": landing, "adds": adds, "files": files}
		runJob(t, environment(t, "pyiceberg"), "maintenance/loader.py", config)
	}
	load(6, 11)

	mustCommand(t, c, "table", "update", "raw.payments", "--property", "floeberg.maintenance=all")
	awaitResults(t, c, "raw.payments", "left 6 small files")
	load(0, 7)
	expectRows(t, "the table", duckdb.ask(t, "SELECT id::VARCHAR FROM floeberg.raw.payments"), strings.Fields("0 1 2 3 4 5 6 7 8 9 10"))
}

// TestSparkPublishesAfterMaintenance stages a commit in a table whose compaction and expiry are due.
func TestSparkPublishesAfterMaintenance(t *testing.T) {
	t.Parallel()
	c := startWithoutSchedule(t)
	spark := startSpark(t, c.Nodes[0].URL)
	spark.ask(t, "CREATE NAMESPACE floeberg.audit")
	for name, staged := range map[string]struct{ statement, rows string }{
		"updated":  {"UPDATE floeberg.%s SET id = 9 WHERE id = 0", "1 2 3 4 9"},
		"inserted": {"INSERT INTO floeberg.%s VALUES (9)", "0 1 2 3 4 9"},
	} {
		table := "audit." + name
		wantRows := func(rows string) {
			expectRows(t, table, spark.ask(t, "SELECT id FROM floeberg."+table), strings.Fields(rows))
		}
		spark.ask(t, "CREATE TABLE floeberg."+table+" (id BIGINT) TBLPROPERTIES ('write.wap.enabled' = 'true', 'history.expire.max-snapshot-age-ms' = '1')")
		for id := range 5 {
			spark.ask(t, fmt.Sprintf("INSERT INTO floeberg.%s VALUES (%d)", table, id))
		}
		spark.ask(t, "SET spark.wap.id = march")
		spark.ask(t, fmt.Sprintf(staged.statement, table))
		spark.ask(t, "RESET spark.wap.id")

		mustCommand(t, c, "table", "update", table, "--property", "floeberg.maintenance=all")
		awaitResults(t, c, table, "waits to be published", "kept 1 staged commit")
		spark.ask(t, "REFRESH TABLE floeberg."+table)
		wantRows("0 1 2 3 4")

		spark.ask(t, fmt.Sprintf("CALL floeberg.system.publish_changes('%s', 'march')", table))
		await.True(t, "the compaction of "+table, func() bool {
			spark.ask(t, "REFRESH TABLE floeberg."+table)
			return len(spark.ask(t, "SELECT file_path FROM floeberg."+table+".files")) == 1
		})
		wantRows(staged.rows)
	}
}
