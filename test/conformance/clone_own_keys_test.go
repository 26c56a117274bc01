//go:build long_dbt

package conformance_test

import (
	"strings"
	"testing"
)

// With the store's own keys, nothing but an engine's own checks keeps it from deleting production's files.

// attempt runs statements that an engine or the catalog may refuse. The test judges by the files and rows.
func (run sqlEngine) attempt(t *testing.T, table string, statements ...string) {
	t.Helper()
	for _, sql := range statements {
		sql = strings.ReplaceAll(sql, "~", table)
		_, err := run(sql)
		t.Logf("%s: %.400v", sql, err)
	}
}

func (s *cloneSite) cleanUpWithSpark(t *testing.T) {
	conf := properties(t, s.connect(t, "Spark", "dev", "--own-credentials"))
	// Without rest-catalog-purge, Spark deletes the files of a purge itself.
	for key, value := range map[string]string{
		"s3.access-key-id": s.keys.AccessKey, "s3.secret-access-key": s.keys.SecretKey, "rest-catalog-purge": "false", "cache-enabled": "false",
	} {
		conf["spark.sql.catalog.floeberg."+key] = value
	}
	spark := sparkSQL(startSparkWith(t, conf))
	const future = "older_than => TIMESTAMP '2100-01-01 00:00:00'"
	cleanUp := []string{
		"CALL floeberg.system.expire_snapshots(table => '~', retain_last => 1, " + future + ")",
		"CALL floeberg.system.remove_orphan_files(table => '~', prefix_listing => true)",
		"DROP TABLE ~ PURGE",
	}
	s.developer(t, "clone raw --to dev --prefix keys_")
	for _, source := range cloneSources {
		table := "floeberg.keys_raw." + source.name
		spark.attempt(t, table, "ALTER TABLE ~ SET TBLPROPERTIES ('gc.enabled'='true')", "ALTER TABLE ~ UNSET TBLPROPERTIES ('gc.enabled')")
		// After this rewrite, only the old snapshot has production's files.
		spark.must(t, "CALL floeberg.system.rewrite_data_files(table => '~', options => map('rewrite-all', 'true'))", table)
		spark.attempt(t, table, cleanUp...)
		expectRows(t, table, spark.must(t, readStep.sql, table), productionRows().texts())
		spark.attempt(t, table, "CREATE OR REPLACE TABLE ~ TBLPROPERTIES ('gc.enabled'='true') AS SELECT * FROM ~")
		spark.must(t, replaceStep.sql, table)
		spark.attempt(t, table, cleanUp...)
	}
	s.developer(t, "namespace drop keys_raw --recursive --purge --yes --warehouse dev")
}

func (s *cloneSite) cleanUpWithTrino(t *testing.T, trino sqlEngine) {
	cleanUp := []string{
		"ALTER TABLE ~ EXECUTE expire_snapshots(retention_threshold => '0s')",
		"ALTER TABLE ~ EXECUTE remove_orphan_files(retention_threshold => '0s')",
	}
	s.developer(t, "clone raw --to dev --prefix own_")
	for _, source := range cloneSources {
		table := "own.own_raw." + source.name
		trino.attempt(t, table, "ALTER TABLE ~ SET PROPERTIES extra_properties = MAP(ARRAY['gc.enabled'], ARRAY['true'])")
		trino.attempt(t, table, cleanUp...)
		expectRows(t, table, trino.must(t, readStep.sql, table), productionRows().texts())
		trino.attempt(t, table, "ALTER TABLE ~ EXECUTE optimize")
		trino.attempt(t, table, cleanUp...)
		expectRows(t, table+" after optimize", trino.must(t, readStep.sql, table), productionRows().texts())
		trino.must(t, trinoReplaceStep(source.format).sql, table)
		trino.attempt(t, table, cleanUp...)
		trino.must(t, dropStep.sql, table)
	}
	s.developer(t, "namespace drop own_raw --recursive --purge --yes --warehouse dev")
}
