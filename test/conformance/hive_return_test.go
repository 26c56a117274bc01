//go:build long_hive

package conformance_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveOnPostgres migrates a database out of a metastore and back. The metastore uses its official schema.
func TestHiveOnPostgres(t *testing.T) {
	t.Parallel()
	for version, schema := range map[string]string{"3": "3.1.0", "4": "4.0.0"} {
		t.Run(version, func(t *testing.T) {
			database := &hiveserver.Postgres{Binaries: tool(t, "postgres.sh"), Jars: tool(t, "maven.sh", "../hiveserver/postgres.xml"), Schema: schema}
			s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, version), JavaFlags: javaFlags(), Postgres: database}, 1)
			s.startClients(t, version)
			t.Run("entries", func(t *testing.T) { s.checkEntries(t, version) })
			t.Run("return", func(t *testing.T) { s.checkReturn(t, version) })
			t.Run("released", s.checkReleasedFence)
		})
	}
}

func (s *hiveSite) checkReturn(t *testing.T, version string) {
	create := func(catalog, name string, row int) {
		s.do(t, "create", name, catalog)
		s.do(t, "append", catalog, name, row)
	}
	for _, name := range []string{"sales.orders", "sales.model", "sales.before", "sales.dropped"} {
		create("old", name, 1)
	}
	s.do(t, "create", "sales.events")
	s.do(t, "create", "sales.stays")
	s.do(t, "start_listing_writer", "sales.stays")
	s.do(t, "await_writers")
	s.runImport(t, 0, "--exclude", "sales.stays")

	s.do(t, "purge", "sales.model")
	create("old", "sales.model", 2)
	s.do(t, "rename", "sales.before", "sales.after")
	s.do(t, "purge", "sales.dropped")
	s.do(t, "append", "old", "sales.orders", 2)
	s.runImport(t, 0, "--exclude", "sales.stays", "--fence")
	expectRows(t, "the table that was rebuilt in Hive", s.do(t, "rows", "floeberg", "sales.model"), []string{"2"})
	s.refused(t, "NoSuchTable", "rows", "floeberg", "sales.before")
	s.refused(t, "NoSuchTable", "rows", "floeberg", "sales.dropped")
	s.refused(t, movedAway, "append", "old", "sales.orders", 0)
	s.refused(t, s.dropError, "drop", "sales.orders")

	s.do(t, "sql", `ALTER TABLE floeberg.sales.orders SET TBLPROPERTIES ('write.metadata.compression-codec' = 'gzip',
		'write.metadata.delete-after-commit.enabled' = 'true', 'write.metadata.previous-versions-max' = '1')`)
	s.do(t, "sql", "ALTER TABLE floeberg.sales.orders ADD COLUMN note string")
	for row := 3; row <= 6; row++ {
		s.do(t, "append", "floeberg", "sales.orders", row)
	}
	s.run(t, "table", "maintain", "sales.orders")
	create("floeberg", "sales.model_tmp", 3)
	s.run(t, "table", "drop", "sales.model", "--purge", "--now", "--yes")
	s.run(t, "table", "rename", "sales.model_tmp", "sales.model")
	s.do(t, "start_writer", "PyIceberg", "sales.events", "floeberg", 1)
	s.do(t, "await_writers")

	s.runImport(t, 0, "--unfence")
	expectRows(t, "the data files after the compaction", s.do(t, "count_files", "sales.orders"), []string{"1"})
	for name, rows := range map[string][]string{
		"sales.orders": {"1", "2", "3", "4", "5", "6"}, "sales.model": {"3"}, "sales.after": {"1"}, "sales.events": s.checkWriter(t, "old", "sales.events"),
	} {
		s.refused(t, "NoSuchTable", "rows", "floeberg", name)
		if version != "4" { // Spark's client uses calls that Hive 4.0.1 has removed
			expectRows(t, "Spark reads "+name, s.do(t, "sql", "SELECT id FROM old."+name), rows)
		}
		s.do(t, "append", "old", name, 0)
		expectRows(t, "PyIceberg reads "+name, s.do(t, "rows", "old", name), append(rows, "0"))
	}
	s.do(t, "drop", "sales.orders")
	stayed := s.do(t, "stop_writer", "sales.stays")
	if stayed[1] != "" {
		t.Errorf("the listings or commits %s of the table that stayed have failed", stayed[1])
	}
	expectRows(t, "the table that stayed", s.do(t, "rows", "old", "sales.stays"), strings.Fields(stayed[0]))
}

// fenceAsReleased fences a database with the binary of release 0.4. Fences from release 0.4 break table listings (see hive.Table.Sealed).
func (s *hiveSite) fenceAsReleased(t *testing.T, database string) {
	t.Helper()
	release, err := cluster.FindRelease("0.4")
	if err != nil {
		t.Fatal(err)
	}
	cmd := s.command(t, "import", s.metastore.URL, "--namespace", database, "--fence")
	cmd.Path = release.MustBinary(t)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// checkReleasedFence checks that the current binary can repair and undo a fence that release 0.4 created.
func (s *hiveSite) checkReleasedFence(t *testing.T) {
	const name = "earlier.orders"
	s.do(t, "create", name)
	entryAfter := func(flag string) []string {
		s.runImport(t, 0, "--namespace", "earlier", flag)
		return s.do(t, "entry", name)
	}
	original, fenced := s.do(t, "entry", name), entryAfter("--fence")
	s.fenceAsReleased(t, "earlier")
	t.Logf("the release has sealed the entry: %t", !slices.Equal(s.do(t, "entry", name), fenced))
	expectRows(t, "the repaired entry", entryAfter("--fence"), fenced)
	expectRows(t, "the entry after a repaired fence", entryAfter("--unfence"), original)
	s.fenceAsReleased(t, "earlier")
	expectRows(t, "the entry after the release's fence", entryAfter("--unfence"), original)

	s.fenceAsReleased(t, "earlier")
	s.do(t, "append", "floeberg", name, 1)
	entryAfter("--unfence")
	expectRows(t, "the rows", s.do(t, "rows", "old", name), []string{"1"})
	s.do(t, "drop", name)
}
