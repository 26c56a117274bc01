//go:build long_hive

package conformance_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveSessionCatalog tries the fence with Spark's session catalog, which treats a fenced table as a plain Hive table. The
// session catalog needs a JVM of its own.
func TestHiveSessionCatalog(t *testing.T) {
	t.Parallel()
	s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, "3"), JavaFlags: javaFlags()}, 1)
	spark, folder := newSparkTools(t), t.TempDir()
	conf := spark.serverConf(folder)
	conf["spark.sql.catalogImplementation"], conf["spark.hadoop.hive.metastore.uris"] = "hive", s.metastore.URL
	file := filepath.Join(folder, "config.json")
	raw, err := json.Marshal(conf)
	if err == nil {
		err = os.WriteFile(file, raw, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	var address map[string]string
	if err := startCoprocess(t, "Spark", spark.serverCommand(file)).responses.Decode(&address); err != nil {
		t.Fatal(err)
	}
	s.startClientsWith(t, "3", map[string]any{"server": address, "conf": s.oldCatalog("spark_catalog", "SparkSessionCatalog")})

	s.do(t, "create", "sales.events")
	s.do(t, "append", "old", "sales.events", 1)
	s.do(t, "sql", "CREATE TABLE sales.orders USING iceberg AS SELECT 1L AS id")
	s.do(t, "sql", "SELECT * FROM sales.orders")
	const listing = "SHOW TABLE EXTENDED IN sales LIKE '*'" // as dbt-spark sends it
	s.fenceAsReleased(t, "sales")
	s.refused(t, "empty string", "sql", listing)
	s.runImport(t, 0, "--fence")
	s.keepsFiles(t, func() {
		for _, table := range []string{"sales.orders", "sales.events"} {
			for _, statement := range []string{"DROP TABLE %s PURGE", "DROP TABLE %s", "INSERT OVERWRITE %s VALUES (2)", "INSERT INTO %s VALUES (2)", "TRUNCATE TABLE %s"} {
				s.refused(t, "", "sql", fmt.Sprintf(statement, table))
			}
		}
		s.refused(t, "Exception thrown", "sql", "DROP DATABASE sales CASCADE")
	})
	expectRows(t, "the listing", s.do(t, "sql", "SHOW TABLES IN sales"), []string{"sales", "sales"})
	expectRows(t, "the extended listing", s.do(t, "sql", listing), []string{"sales", "sales"})
	for _, table := range []string{"sales.orders", "sales.events"} {
		expectRows(t, table, s.do(t, "rows", "floeberg", table), []string{"1"})
	}
}
