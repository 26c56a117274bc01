//go:build long_trino

package conformance_test

import (
	"crypto/sha256"
	"encoding/binary"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

var recordTrino = flag.Bool("record-trino", false, "TestSharedTrino renews the requests that CI replays")

// TestSharedTrino runs Trino with its plugin for Open Policy Agent, configured by the files from "floeberg trino config". The test runs fixed
// statements, and then random ones. TRINO_SEED and TRINO_ROUNDS control the random statements.
func TestSharedTrino(t *testing.T) {
	t.Parallel()
	var recorder *trinoRecorder
	if *recordTrino {
		recorder = &trinoRecorder{}
	}
	s := newTrinoSiteOnS3(t, recorder)
	catalogs := "lake=default"
	if recorder == nil { // The replay has only one warehouse.
		s.addDevCatalog()
		catalogs += ",dev=dev"
	}
	s.chainFileRules(catalogs)
	c := s.startTrino(javaFlags()...)

	trinoRestrictions(s, c)
	trinoTypes(s, c)
	trinoWrites(s, c)
	trinoOtherCatalogs(c)
	if recorder != nil && !t.Failed() {
		s.check(recorder.save())
	}
	trinoNestedFields(s, c)
	trinoDefaultsHideValues(s, c)
	trinoObeysTheConsole(s, c)
	if recorder == nil {
		trinoClonesFollowTheirSource(s, c)
	}
	newTrinoModel(s, c, uint64(numberOf(t, "TRINO_SEED", 1))).run(numberOf(t, "TRINO_ROUNDS", 12))
}

// trinoOtherCatalogs checks that Trino's file-based rules control access to the catalog crm, and deny nothing that
// floeberg allows.
func trinoOtherCatalogs(c trinoClient) {
	c.want("root", "INSERT INTO crm.hr.pay VALUES 2", trinoAccepts)
	c.want("bob", "SELECT count(*) FROM crm.hr.pay", "[2]")
	c.want("bob", "DROP TABLE crm.hr.pay", trinoDenies)
	c.want("bob", "CALL crm.system.unregister_table('hr', 'pay')", trinoDenies)
	c.want("ann", "SELECT * FROM crm.hr.pay", trinoDenies)
	c.want("ann", "SELECT lake.system.bucket(1, 1)", "[0]")
	c.want("root", "SET SESSION AUTHORIZATION ann", trinoAccepts)
}

const ordersPolicy = `{"Salary":"replace-with-null","card":"show-last-4","orders.ssn":"mask-alphanum"}`

// trinoRestrictions tries each way to bypass a filter and a mask. The analysts ann and bob read sales, and cy has no
// permissions.
func trinoRestrictions(s *trinoSite, c trinoClient) {
	for _, sql := range []string{"CREATE SCHEMA sales", "CREATE SCHEMA hr", "CREATE TABLE hr.pay AS SELECT 1 id"} {
		c.want("root", sql, trinoAccepts)
	}
	// Create the table through the REST API, because Trino can't create a column name with capitals. The struct column has the same
	// name as the table, and the struct's field "region" has the same name as a top-level column.
	s.check(s.send(http.MethodPost, "/v1/default/namespaces/sales/tables", `{"name":"orders","schema":{"type":"struct","fields":[
		{"id":1,"name":"id","type":"long","required":false},{"id":2,"name":"region","type":"string","required":false},
		{"id":3,"name":"Salary","type":"int","required":false},{"id":4,"name":"number","type":"string","required":false},
		{"id":5,"name":"orders","required":false,"type":{"type":"struct","fields":[
			{"id":6,"name":"region","type":"string","required":false},{"id":7,"name":"ssn","type":"string","required":false}]}}]},
		"partition-spec":{"fields":[{"source-id":3,"name":"Salary","transform":"identity"}]}}`))
	c.want("root", `INSERT INTO sales.orders VALUES (1, 'US', 10, '4111-2222', ROW('E''U', 'ab-12')), (700, 'E''U', 20, '4333-4444', ROW('US', 'cd-34')), (800, NULL, 30, NULL, NULL)`, trinoAccepts)
	old := c.first(`SELECT max_by(snapshot_id, committed_at) FROM sales."orders$snapshots"`)
	c.want("root", "ALTER TABLE sales.orders RENAME COLUMN number TO card", trinoAccepts)
	c.want("root", "INSERT INTO sales.orders (id) VALUES (900)", trinoAccepts)
	latest := c.first(`SELECT max_by(snapshot_id, committed_at) FROM sales."orders$snapshots"`)
	c.want("ann", "SELECT * FROM sales.orders", trinoDenies)
	s.check(s.grant("", "read", "sales", "group:analysts"))
	s.putPolicies(restricting(`Group::"analysts"`, "sales.orders", `{"type":"eq","term":"orders.region","value":"E'U"}`, ordersPolicy))

	const row = `[1,"US",null,"nnnn-2222",["E'U","xx-nn"]]`
	changes := fmt.Sprintf("SELECT count(*) FROM TABLE(system.table_changes('sales', 'orders', %s, %s))", old, latest)
	for _, step := range [][3]string{
		{"ann", "SELECT * FROM sales.orders", row},
		{"ann", "SELECT * FROM sales.orders FOR VERSION AS OF " + old, row},
		{"ann", "SELECT count(*) FROM sales.orders WHERE salary = 10", "[0]"},
		{"ann", `SELECT "$path", "$partition" FROM sales.orders`, "[null,null]"},
		{"ann", "WITH FUNCTION regexp_replace(a varchar, b varchar, c varchar) RETURNS varchar RETURN a SELECT card FROM sales.orders", `["nnnn-2222"]`},
		{"ann", "SELECT * FROM system.iceberg_tables", `["sales","orders"]`},
		{"root", "SELECT * FROM system.iceberg_tables ORDER BY 1", `["hr","pay"] ["sales","orders"]`},
		{"ann", "SET SESSION lake.statistics_enabled = true", trinoDenies},
		{"ann", `SELECT * FROM sales."orders$partitions"`, trinoDenies},
		{"ann", `SELECT * FROM sales."orders$FILES"`, trinoDenies},
		{"ann", `SELECT * FROM " sales.".orders`, trinoDenies},
		{"ann", changes, trinoDenies},
		{"root", changes, "[1]"},
		{"ann", "CALL system.rollback_to_snapshot('sales', 'orders', " + old + ")", trinoDenies},
		{"ann", "SELECT * FROM hr.pay", trinoDenies},
		{"ann", "CREATE OR REPLACE TABLE hr.pay AS SELECT 2 id", trinoDenies},
		{"cy", "SELECT * FROM sales.orders", trinoDenies},
		{"cy", "SHOW CATALOGS", `["system"]`},
		// Superset and JDBC drivers send these metadata queries.
		{"ann", "SHOW CATALOGS", `["lake"] ["system"]`},
		{"ann", "SHOW SCHEMAS", `["information_schema"] ["sales"]`},
		{"ann", "SHOW TABLES FROM sales", `["orders"]`},
		{"ann", "DESCRIBE sales.orders", trinoAccepts},
		{"ann", "SHOW CREATE TABLE sales.orders", trinoAccepts},
		{"ann", "SELECT table_name, count(*) FROM information_schema.columns WHERE table_schema <> 'information_schema' GROUP BY 1", `["orders",5]`},
		{"ann", "SELECT table_name FROM system.jdbc.tables WHERE table_cat = 'lake' AND table_schem <> 'information_schema'", `["orders"]`},
		{"ann", "SELECT table_name FROM system.metadata.table_comments WHERE catalog_name = 'lake' AND schema_name IN ('sales', 'hr')", `["orders"]`},
		{"ann", `SELECT DISTINCT "user" FROM system.runtime.queries`, `["ann"]`},
		{"ann", "SET SESSION AUTHORIZATION root", trinoDenies},
	} {
		c.want(step[0], step[1], step[2])
	}
	c.want("ann", "SHOW STATS FOR sales.orders", trinoDenies, "X-Trino-Session", "lake.statistics_enabled=true")
}

// trinoTypes checks a filter on each type, and each mask on the types that it fits.
func trinoTypes(s *trinoSite, c trinoClient) {
	const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7"
	columns := []struct{ name, value, literal, fixed string }{
		{"b", "true", "true", "false"}, {"i", "-7", "-7", "0"}, {"l", "BIGINT '9007199254740993'", "9007199254740993", "0"},
		{"f", "REAL '0.1'", "0.1", "0.0"}, {"d", "DOUBLE '1e300'", "1e300", "0.0"}, {"n", "DECIMAL '1.50'", `"1.50"`, `"0.00"`},
		{"day", "DATE '2026-03-31'", `"2026-03-31"`, `"1970-01-01"`}, {"t", "TIME '10:00:00.000001'", `"10:00:00.000001"`, `"00:00:00.000000"`},
		{"ts", "TIMESTAMP '2026-03-31 10:00:00.000001'", `"2026-03-31T10:00:00.000001"`, `"1970-01-01 00:00:00.000000"`},
		{"tz", "TIMESTAMP '2026-04-01 01:00:00.000000 +02:00'", `"2026-03-31T23:00:00+00:00"`, `"1970-01-01 00:00:00.000000 UTC"`},
		{"s", `'ü😀''\ a-1%'`, `"ü😀'\\ a-1%"`, `"XXXXXXXX"`}, {"u", "UUID '" + uuid + "'", `"` + uuid + `"`, `"00000000-0000-0000-0000-000000000000"`},
		{"x", "X'00FF'", `"00ff"`, `""`}, {"list", "ARRAY[1]", "", "[]"}, {"pairs", "MAP(ARRAY['a'], ARRAY[1])", "", "{}"},
		{`a"b`, "CAST(ROW(1, 'a') AS row(k int, v varchar))", "", `[0,"XXXXXXXX"]`},
	}
	var values, fixed, fixedMasks, nullMasks []string
	filter := `{"type":"and","left":{"type":"not-nan","term":"d"},"right":{"type":"not","child":{"type":"not-starts-with","term":"s","value":"ü"}}}`
	for _, column := range columns {
		values, fixed = append(values, column.value+` "`+strings.ReplaceAll(column.name, `"`, `""`)+`"`), append(fixed, column.fixed)
		fixedMasks, nullMasks = append(fixedMasks, fmt.Sprintf(`%q:"mask-to-fixed-value"`, column.name)), append(nullMasks, fmt.Sprintf(`%q:"replace-with-null"`, column.name))
		if column.literal != "" {
			filter = fmt.Sprintf(`{"type":"and","left":%s,"right":{"type":"in","term":%q,"values":[%s]}}`, filter, column.name, column.literal)
		}
	}
	c.want("root", "CREATE TABLE sales.kinds AS SELECT "+strings.Join(values, ", "), trinoAccepts)
	c.want("root", "INSERT INTO sales.kinds (b) VALUES (true)", trinoAccepts)
	hash := func(value any) []byte {
		raw, err := binary.Append(nil, binary.LittleEndian, value)
		s.check(err)
		sum := sha256.Sum256(raw)
		return sum[:]
	}
	for _, tc := range [][3]string{
		{strings.Join(fixedMasks, ","), "*", strings.Join(fixed, ",")},
		{strings.Join(nullMasks, ","), "*", strings.Repeat("null,", len(columns)-1) + "null"},
		{`"s":"mask-alphanum","day":"truncate-to-year","ts":"truncate-to-year"`, "s, day, ts", `"xxxxxx-nx","2026-01-01","2026-01-01 00:00:00.000000"`},
		{`"s":"show-first-4","day":"truncate-to-month","tz":"truncate-to-month"`, `s = 'ü😀''\xx-nx', day, tz`, `true,"2026-03-01","2026-03-01 00:00:00.000000 UTC"`},
		{`"s":"show-last-4","l":"sha-256-query-local","a\"b.v":"replace-with-null"`, `s, l, "a""b"`, `"xxxxxa-1%",0,[1,null]`},
		{`"s":"sha-256-global","i":"sha-256-global","l":"sha-256-global","x":"sha-256-global"`, "s, i, l, to_hex(x)", fmt.Sprintf(`"%x",%d,%d,"%X"`,
			hash([]byte(`ü😀'\ a-1%`)), int32(binary.LittleEndian.Uint32(hash(int32(-7)))), int64(binary.LittleEndian.Uint64(hash(int64(9007199254740993)))), hash([]byte{0, 255}))},
	} {
		s.putPolicies(restricting(`Group::"analysts"`, "sales.kinds", filter, "{"+tc[0]+"}"))
		c.want("ann", "SELECT "+tc[1]+" FROM sales.kinds", "["+tc[2]+"]")
	}
}

// trinoWrites runs the statements that dbt sends, and statements with which a writer could reach other tables. The user
// bob writes in marts.
func trinoWrites(s *trinoSite, c trinoClient) {
	c.want("root", "CREATE SCHEMA marts", trinoAccepts)
	s.check(s.grant("", "write", "marts", "group:etl"), s.grant("", "read", "marts", "user:trino:cy"), s.grant("", "write", "sales.orders", "group:etl"))
	s.putPolicies(restricting(`Group::"analysts"`, "sales.orders", `{"type":"lt","term":"id","value":10}`, ""))
	for _, sql := range []string{
		"CREATE SCHEMA IF NOT EXISTS marts",
		"SELECT count(*) FROM information_schema.tables t LEFT JOIN system.metadata.materialized_views m ON m.name = t.table_name WHERE t.table_schema = 'marts'",
		"CREATE TABLE marts.m WITH (format = 'PARQUET', partitioning = ARRAY['region']) AS SELECT id, region FROM sales.orders",
		"DROP TABLE IF EXISTS marts.m__dbt_tmp", "CREATE TABLE marts.m__dbt_tmp AS SELECT * FROM marts.m",
		"ALTER TABLE marts.m RENAME TO marts.m__dbt_backup", "ALTER TABLE marts.m__dbt_tmp RENAME TO marts.m", "DROP TABLE marts.m__dbt_backup",
		"CREATE OR REPLACE TABLE marts.m AS SELECT id, region FROM sales.orders",
		"CREATE OR REPLACE VIEW marts.tmp SECURITY DEFINER AS SELECT 2 id", "CREATE OR REPLACE VIEW marts.tmp SECURITY DEFINER AS SELECT 3 id",
		"MERGE INTO marts.m m USING marts.tmp n ON m.id = n.id WHEN MATCHED THEN UPDATE SET region = 'x' WHEN NOT MATCHED THEN INSERT (id) VALUES (n.id)",
		"COMMENT ON VIEW marts.tmp IS 'a'", "COMMENT ON COLUMN marts.tmp.id IS 'b'", "ALTER VIEW marts.tmp RENAME TO marts.old", "DROP VIEW marts.old",
		"ALTER TABLE marts.m ADD COLUMN n int", "COMMENT ON TABLE marts.m IS 'c'", "ALTER TABLE marts.m SET PROPERTIES sorted_by = ARRAY['id']",
		"ALTER TABLE marts.m EXECUTE optimize", "ANALYZE marts.m", `SELECT * FROM marts."m$properties"`,
		`CREATE SCHEMA "marts.dev"`, `CREATE TABLE "marts.dev".t (id int)`, `CREATE VIEW "marts.dev".v SECURITY INVOKER AS SELECT 1 id`,
		`ALTER VIEW "marts.dev".v RENAME TO marts.moved`, "COMMENT ON VIEW marts.moved IS 'a'", "COMMENT ON COLUMN marts.moved.id IS 'b'",
		"CREATE OR REPLACE VIEW marts.moved SECURITY INVOKER AS SELECT 2 id", "DROP VIEW marts.moved", `DROP SCHEMA "marts.dev" CASCADE`,
		"CREATE VIEW marts.definer AS SELECT id FROM sales.orders", "CREATE VIEW marts.invoker SECURITY INVOKER AS SELECT id FROM sales.orders",
	} {
		c.want("bob", sql, trinoAccepts)
	}
	for _, sql := range []string{
		"DELETE FROM sales.orders", "UPDATE sales.orders SET region = card", "TRUNCATE TABLE sales.orders", "ALTER TABLE sales.orders RENAME TO marts.orders",
		"MERGE INTO sales.orders o USING marts.m m ON o.id = m.id WHEN MATCHED THEN DELETE", "ALTER TABLE marts.m RENAME TO hr.m",
		"CREATE TABLE marts.x (id int) WITH (location = 's3://lake/warehouse/hr/x')", "ALTER TABLE marts.m SET PROPERTIES data_location = 's3://lake/warehouse/hr'",
		`CREATE SCHEMA "marts.x" WITH (location = 's3://lake/warehouse/hr')`, "CALL system.register_table('marts', 'x', 's3://lake/warehouse/hr/pay')",
		"ALTER TABLE marts.m EXECUTE add_files(location => 's3://lake/warehouse/hr', format => 'PARQUET')",
		"CREATE VIEW marts.x AS SELECT * FROM hr.pay", "CREATE MATERIALIZED VIEW marts.x AS SELECT 1 id", "DROP SCHEMA hr CASCADE",
	} {
		c.want("bob", sql, trinoDenies)
	}
	c.want("cy", "SELECT id FROM marts.m ORDER BY 1", "[1] [3]")
	c.want("bob", "SELECT * FROM marts.definer", "[1]")
	c.want("cy", "SELECT * FROM marts.definer", trinoDenies)
	s.putPolicies("")
	c.want("cy", "SELECT count(*) FROM marts.definer", "[4]")
	c.want("cy", "SELECT * FROM marts.invoker", trinoDenies)
	// bob's query must not gain the admin's permissions through a view that the admin created.
	c.want("root", "CREATE VIEW marts.of_root AS SELECT id FROM marts.invoker", trinoAccepts)
	c.want("bob", "SELECT * FROM marts.of_root", trinoDenies)
	c.want("bob", "CREATE OR REPLACE VIEW marts.of_root SECURITY INVOKER AS SELECT id FROM sales.orders", trinoAccepts)
	c.want("cy", "SELECT * FROM marts.of_root", trinoDenies)
	c.want("bob", "CREATE OR REPLACE VIEW marts.of_root AS SELECT id FROM sales.orders", trinoAccepts)
	c.want("cy", "SELECT count(*) FROM marts.of_root", "[4]")
	// COMMENT ON preserves a view's owner. Replacing the view with SECURITY INVOKER removes the owner, even if nothing
	// else changes.
	c.want("bob", "COMMENT ON VIEW marts.definer IS 'a'", trinoAccepts)
	c.want("bob", "COMMENT ON COLUMN marts.definer.id IS 'b'", trinoAccepts)
	c.want("cy", "SELECT count(*) FROM marts.definer", "[4]")
	c.want("bob", "CREATE OR REPLACE VIEW marts.of_root SECURITY INVOKER AS SELECT id FROM sales.orders", trinoAccepts)
	c.want("cy", "SELECT * FROM marts.of_root", trinoDenies)
	c.want("root", "SELECT count(*) FROM marts.of_root", "[4]")
}
