//go:build long_hive

package conformance_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveWithTrino imports a table and a view that Trino created. The import must skip Trino's materialized view.
func TestHiveWithTrino(t *testing.T) {
	t.Parallel()
	s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, "4"), JavaFlags: javaFlags()}, 1)
	old := fmt.Sprintf("connector.name=iceberg\nhive.metastore.uri=%s\nfs.native-s3.enabled=true\ns3.endpoint=%s\ns3.region=%s\ns3.path-style-access=true\n"+
		"s3.aws-access-key=%s\ns3.aws-secret-key=%s\n", s.metastore.URL, s.store.Endpoint, s.store.Region, s.store.AccessKey, s.store.SecretKey)
	here := snippet(t, "Trino", s.cluster.URLs()[0], cluster.Key)
	trino := trinoClient{t: t, http: http.DefaultClient, url: newTrinoTools(t).start(t, map[string]string{"old": old, "lake": here})}
	run := func(catalog, sql string) []string {
		t.Helper()
		rows, err := trino.query("ann", sql, "X-Trino-Catalog", catalog, "X-Trino-Schema", "sales")
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return rows
	}
	run("old", "CREATE SCHEMA sales")
	run("old", "CREATE TABLE orders AS SELECT 1 AS id, 'Fram' AS ship, DECIMAL '1.50' AS price, TIMESTAMP '2024-01-02 03:04:05.678901' AS seen")
	run("old", "INSERT INTO orders SELECT 2, 'Maud', price, seen FROM orders")
	// A view stores the catalog name of the session that created it. Real users give the new catalog the old catalog's name, so the
	// stored name stays valid. Here both catalogs exist at once under different names, so create the view from a session of the new
	// catalog.
	s.runImport(t, 0)
	run("lake", "CREATE VIEW old.sales.first COMMENT 'The first one' AS SELECT id, ship, price, seen, 'x' AS mark, ARRAY[id] AS ids FROM sales.orders WHERE id = 1")
	run("old", "CREATE MATERIALIZED VIEW totals AS SELECT sum(price) AS total FROM orders")
	orders, first := run("old", "SELECT * FROM orders"), run("old", "SELECT * FROM first")

	moved := s.runImport(t, 0, "--fence")
	for name, want := range map[string]string{"sales.orders": "present", "sales.first": "created", "sales.totals": "omitted"} {
		if moved[name].Status != want {
			t.Errorf("%s: got %+v, want %s", name, moved[name], want)
		}
	}
	s.keepsFiles(t, func() {
		for _, sql := range []string{
			"DROP TABLE old.sales.orders", "INSERT INTO old.sales.orders (id) VALUES 3", "CREATE OR REPLACE TABLE old.sales.orders AS SELECT 1 AS id",
			"CALL old.system.unregister_table('sales', 'orders')", "DROP SCHEMA old.sales",
		} {
			if _, err := trino.query("ann", sql); err == nil {
				t.Errorf("%s has succeeded", sql)
			}
		}
	})
	if _, err := trino.query("ann", "DROP SCHEMA old.sales CASCADE"); err == nil { // this may drop the materialized view and its files
		t.Error("DROP SCHEMA CASCADE has succeeded")
	}
	expectRows(t, "the folders that the metastore has deleted", s.metastore.Deleted(t), nil)
	expectRows(t, "the table", run("lake", "SELECT * FROM orders"), orders)
	expectRows(t, "the view", run("lake", "SELECT * FROM first"), first)
}
