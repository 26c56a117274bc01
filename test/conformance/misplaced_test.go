//go:build engines

package conformance_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// wantRowsInPlace checks that "table verify" examines all partition values of a table, and finds no misplaced rows.
func wantRowsInPlace(t *testing.T, c *cluster.Cluster, table string) {
	t.Helper()
	printed := mustCommand(t, c, "table", "verify", table, "-o", "json")
	var v management.Verification
	if err := json.Unmarshal([]byte(printed), &v); err != nil {
		t.Fatal(err)
	}
	if v.Files == nil || v.Files.Misplaced != nil || len(v.Files.Warnings) > 0 {
		t.Errorf("table verify %s prints %s", table, printed)
	}
}

// eventTable describes a table with hourly rows for two days, plus one row dated a year later.
type eventTable struct {
	name, transform string
	format          int
}

func (e eventTable) create() string {
	return fmt.Sprintf(`CREATE SCHEMA IF NOT EXISTS floeberg.logs;
		CREATE TABLE floeberg.%s (id BIGINT, seen TIMESTAMPTZ) PARTITIONED BY (%s(seen)) WITH ('format-version' = '%d');
		INSERT INTO floeberg.%[1]s SELECT i, TIMESTAMPTZ '2026-05-31 00:30:00+00' + to_hours(i) FROM range(48) t(i)
			UNION ALL SELECT 48, TIMESTAMPTZ '2027-06-15 12:00:00+00'; SELECT 'done'`, e.name, e.transform, e.format)
}

// misplaceAndRepair makes DuckDB write the table in a time zone that puts rows into the wrong partitions. It then runs
// the repair statement that "table verify" prints for the given engine.
func (e eventTable) misplaceAndRepair(t *testing.T, c *cluster.Cluster, duckdb *coprocess, zone, engine string, run func(statement string)) {
	t.Helper()
	duckdb.ask(t, fmt.Sprintf("SET TimeZone = '%s'; %s", zone, e.create()))
	selectAll := `SELECT id || ' ' || epoch(seen) FROM floeberg.` + e.name
	const june = `TIMESTAMPTZ '2026-06-01 00:00:00+00'`
	selectHalves := selectAll + ` WHERE seen < ` + june + " UNION ALL " + selectAll + ` WHERE seen >= ` + june
	all := duckdb.ask(t, selectAll)

	maintained := mustCommand(t, c, "table", "maintain", e.name)
	if !strings.Contains(maintained, "misplaced rows") || strings.Contains(maintained, "skipped") {
		t.Errorf("maintenance must report the rows, and do all its work:\n%s", maintained)
	}
	printed := newShell(t, strings.Join(c.URLs(), ",")).run(t, "floeberg table verify "+e.name+" 2>&1")
	repair := regexp.MustCompile(`(?m)^  (.*);  -- ` + engine + `$`).FindStringSubmatch(printed)
	if repair == nil || strings.Contains(printed, "damaged") {
		t.Fatalf("table verify prints:\n%s", printed)
	}
	t.Logf("filters find %d of %d rows\n%s%s", len(duckdb.ask(t, selectHalves)), len(all), maintained, printed)

	run(repair[1])
	expectRows(t, e.name+" after "+repair[1], duckdb.ask(t, selectHalves), all)
	if maintained := mustCommand(t, c, "table", "maintain", e.name, "--only", "compact"); strings.Contains(maintained, "misplaced") {
		t.Errorf("after the repair, maintenance prints:\n%s", maintained)
	}
	wantRowsInPlace(t, c, e.name)
	expectRows(t, e.name+" after the compaction", duckdb.ask(t, selectHalves), all)
}

// TestMisplacedRows lets DuckDB write in time zones other than UTC. With the settings from floeberg connect, all rows must be in the right
// partitions. Without those settings, "table verify" must find the misplaced rows and print a statement that repairs them.
func TestMisplacedRows(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, cluster.Options{Nodes: 1})
	duckdb := startDuckDB(t, c.Nodes[0].URL)
	connected := eventTable{"logs.connected", "day", 2}
	duckdb.ask(t, "SET TimeZone = 'Europe/Berlin';"+snippet(t, "DuckDB", c.Nodes[0].URL, cluster.Key)+connected.create())
	wantRowsInPlace(t, c, connected.name)

	run := func(statement string) { duckdb.ask(t, statement+"; SELECT 'done'") }
	eventTable{"logs.days", "day", 2}.misplaceAndRepair(t, c, duckdb, "Europe/Berlin", "duckdb", run)
	eventTable{"logs.months", "month", 3}.misplaceAndRepair(t, c, duckdb, "America/New_York", "duckdb", run)

	run("SET TimeZone = 'Asia/Tokyo'; INSERT INTO floeberg.logs.days SELECT * FROM floeberg.logs.connected")
	run("ALTER TABLE floeberg.logs.days SET PARTITIONED BY (bucket(2, id))")
	if script := mustCommand(t, c, "table", "verify", "--all"); strings.Contains(script, "UPDATE") {
		t.Errorf("the repair script of the runbook would contain SQL:\n%s", script)
	}
	printed := newShell(t, c.Nodes[0].URL).run(t, "floeberg table verify --all 2>&1")
	if !strings.Contains(printed, "-- spark") || strings.Contains(printed, "-- duckdb") {
		t.Errorf("after a change of partitioning, only other engines may repair the table:\n%s", printed)
	}
}

// sparkPartitions creates the table edges.spark, with nulls, NaN, long strings, times before 1970, a promoted type and two specs.
var sparkPartitions = []string{
	"CREATE NAMESPACE floeberg.edges",
	"CREATE TABLE floeberg.edges.spark (n INT, ts TIMESTAMP, s STRING, x DOUBLE) USING iceberg PARTITIONED BY (truncate(10, n), hours(ts), truncate(20, s), x)",
	`INSERT INTO floeberg.edges.spark VALUES (-1, TIMESTAMP '1969-12-31 23:59:59.999999Z', repeat('z', 30), double('NaN')), (NULL, NULL, NULL, NULL),
		(10, TIMESTAMP '2026-05-31 23:00:00Z', 'a', 0D), (19, TIMESTAMP '2026-05-31 23:59:59.999999Z', 'a', 0D)`,
	"ALTER TABLE floeberg.edges.spark ALTER COLUMN n TYPE BIGINT",
	"ALTER TABLE floeberg.edges.spark ADD PARTITION FIELD bucket(4, n)",
	"INSERT INTO floeberg.edges.spark SELECT * FROM floeberg.edges.spark",
}

// checkTrinoPartitions checks that "table verify" reports no misplaced rows in Trino's Parquet and ORC files. It also checks that Trino can
// repair a table in which DuckDB has misplaced rows.
func checkTrinoPartitions(t *testing.T, c *cluster.Cluster, trinoURL, catalogURL string) {
	t.Helper()
	trino := trinoClient{t: t, http: http.DefaultClient, url: trinoURL}
	run := func(statement string) {
		if _, err := trino.query("test", statement, "X-Trino-Catalog", "floeberg", "X-Trino-Time-Zone", "Pacific/Auckland"); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	run("CREATE SCHEMA edges")
	run(`CREATE TABLE edges.trino WITH (partitioning = ARRAY['truncate(n, 10)', 'day(ts)']) AS SELECT * FROM (VALUES
		(-1, TIMESTAMP '1969-12-31 23:59:59.999999 UTC'), (NULL, NULL),
		(10, TIMESTAMP '2026-05-31 00:00:00.000000 UTC'), (19, TIMESTAMP '2026-05-31 23:59:59.999999 UTC')) t(n, ts)`)
	run("ALTER TABLE edges.trino SET PROPERTIES format = 'ORC', partitioning = ARRAY['bucket(n, 4)', 'hour(ts)']")
	run("INSERT INTO edges.trino SELECT * FROM edges.trino")
	wantRowsInPlace(t, c, "edges.trino")
	eventTable{"logs.days", "day", 2}.misplaceAndRepair(t, c, startDuckDB(t, catalogURL), "Europe/Berlin", "trino", run)
}

// checkFlinkPartitions checks that table verify reports no misplaced rows in Flink's files. Flink's SQL can't create a
// table with transforms, so DuckDB creates it.
func checkFlinkPartitions(t *testing.T, f *flink, duckdb *coprocess) {
	t.Helper()
	duckdb.ask(t, "CREATE TABLE floeberg.streams.edges (n BIGINT, ts TIMESTAMP) PARTITIONED BY (bucket(4, n), day(ts)); SELECT 'done'")
	f.batch(t, `INSERT INTO floeberg.streams.edges VALUES (-1, TIMESTAMP '1969-12-31 23:59:59.999999'), (0, CAST(NULL AS TIMESTAMP(6))),
		(3, TIMESTAMP '2026-05-31 00:00:00.000000'), (34, TIMESTAMP '2026-05-31 23:59:59.999999')`)
	expectRows(t, "edges", duckdb.ask(t, "SELECT n::VARCHAR FROM floeberg.streams.edges"), []string{"-1", "0", "3", "34"})
	wantRowsInPlace(t, f.cluster, "streams.edges")
}
