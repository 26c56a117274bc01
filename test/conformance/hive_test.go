//go:build long_hive

package conformance_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/hiveserver"
)

// movedAway is a substring of the error that clients get for a fenced table.
const movedAway = "moved to floeberg at http://"

// TestHive migrates the tables of a real metastore while their writers continue to write.
func TestHive(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"2", "3", "4"} {
		t.Run(version, func(t *testing.T) {
			long.Subtests(t, "3", "4")
			s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, version), JavaFlags: javaFlags()}, long.Size(1, 3))
			s.startClients(t, version)
			t.Run("entries", func(t *testing.T) { s.checkEntries(t, version) })
			t.Run("move", func(t *testing.T) { s.checkMove(t, version) })
		})
	}
}

func (s *hiveSite) checkMove(t *testing.T, version string) {
	withSpark := version != "4" // Spark's client uses calls that Hive 4.0.1 has removed
	writers := map[string]string{"sales.events": "PyIceberg"}
	s.do(t, "create", "sales.events")
	s.do(t, "create", "sales.added")
	s.do(t, "add_file", "sales.added", "s3://lake/raw/added/1.parquet", 7)
	entry := s.do(t, "entry", "sales.added")
	if withSpark {
		writers["sales.orders"] = "Spark"
		s.do(t, "sql", "CREATE TABLE old.sales.orders (id bigint)")
		s.do(t, "sql", "CREATE TABLE old.sales.quiet AS SELECT 1L AS id")
		s.do(t, "sql", "CREATE TABLE old.sales.cached AS SELECT 1L AS id")
		s.do(t, "sql", "CREATE VIEW old.sales.one AS SELECT 1 AS id")
		s.do(t, "sql", "SELECT * FROM old.sales.cached")
		s.do(t, "prepare_commit", "old.sales.quiet")
	}
	if version == "2" { // Hive 3.1.3 lacks the conditional update that a writer without locks needs
		writers["sales.unlocked"] = "Spark"
		s.do(t, "sql", "CREATE TABLE old.sales.unlocked (id bigint) TBLPROPERTIES ('engine.hive.lock-enabled' = 'false')")
	}

	planned := s.runImport(t, 0, "--dry-run", "--add-folders")
	if added := planned["sales.added"]; added.Status != "importable" || added.Fenced || !slices.Equal(added.OutsideFolders, []string{"s3://lake/raw/added"}) {
		t.Errorf("the dry run has %+v", added)
	}
	for name, engine := range writers {
		s.do(t, "start_writer", engine, name)
	}
	s.do(t, "await_writers")
	moved := s.runImport(t, 0, "--fence", "--add-folders")
	for name := range planned {
		if it := moved[name]; it.Status != "registered" || !it.Fenced {
			t.Errorf("%s: %+v", name, it)
		}
	}
	rows := map[string][]string{"sales.added": {"7"}}
	for name := range writers {
		rows[name] = s.checkWriter(t, "floeberg", name)
	}

	s.keepsFiles(t, func() {
		s.refused(t, movedAway, "append", "old", "sales.added", 8)
		if s.dropError != "" {
			s.refused(t, s.dropError, "drop", "sales.events")
			s.refused(t, s.dropError, "call", "drop_table", "sales", "added", true)
			s.keepsDatabase(t, "sales", true)
		}
		if withSpark {
			s.checkSparkIsFenced(t)
			rows["sales.quiet"], rows["sales.cached"], rows["sales.one"] = []string{"1"}, []string{"1"}, []string{"1"}
		}
	})
	s.run(t, "table", "maintain", "sales.events")
	for name, want := range rows {
		expectRows(t, "Spark reads "+name, s.do(t, "sql", "SELECT id FROM floeberg."+name), want)
		if name != "sales.one" {
			expectRows(t, "PyIceberg reads "+name, s.do(t, "rows", "floeberg", name), want)
		}
	}

	s.do(t, "append", "floeberg", "sales.events", 0)
	s.runImport(t, 0, "--unfence")
	expectRows(t, "the changed table after the way back", s.do(t, "rows", "old", "sales.events"), append(rows["sales.events"], "0"))
	s.refused(t, "NoSuchTable", "rows", "floeberg", "sales.added")
	expectRows(t, "the entry after the way back", s.do(t, "entry", "sales.added"), entry)
	s.do(t, "append", "old", "sales.added", 8)
	expectRows(t, "the rows after the way back", s.do(t, "rows", "old", "sales.added"), []string{"7", "8"})
	s.do(t, "drop", "sales.added")
}

// checkWriter stops a writer, and returns the rows of its table in a catalog. The rows must include every acknowledged
// commit.
func (s *hiveSite) checkWriter(t *testing.T, catalog, name string) []string {
	t.Helper()
	result := s.do(t, "stop_writer", name)
	acknowledged, failed, lastError := strings.Fields(result[0]), strings.Fields(result[1]), result[2]
	t.Logf("%s: %d commits, %d errors, the last one: %.200s", name, len(acknowledged), len(failed), lastError)
	if lastError == "" {
		t.Errorf("%s has taken a commit after the move", name)
	}
	rows := s.do(t, "rows", catalog, name)
	// Ignore the rows of commits that reported an error. Such a commit may have succeeded, because a writer can also fail when it reloads the
	// table after the commit.
	certain := slices.DeleteFunc(slices.Clone(rows), func(id string) bool { return slices.Contains(failed, id) })
	expectRows(t, "the commits of "+name, certain, acknowledged)
	return rows
}

// checkSparkIsFenced checks that Spark can't change fenced tables through the old catalog. It checks this while Spark still has the tables
// cached, and again after Spark has noticed the fence.
func (s *hiveSite) checkSparkIsFenced(t *testing.T) {
	t.Helper()
	s.refused(t, movedAway, "finish_commit")
	if s.dropError != "" {
		s.refused(t, s.dropError, "sql", "DROP TABLE old.sales.cached PURGE")
	}
	s.refused(t, movedAway, "sql", "INSERT INTO old.sales.quiet VALUES (2)")
	// Spark still has this table in its cache, but can no longer load it. The statement then drops nothing, and reports no error.
	s.do(t, "fails", "sql", "DROP TABLE old.sales.quiet PURGE")
	if s.dropError != "" {
		s.refused(t, "", "sql", "DROP TABLE old.sales.quiet")
	}
	for _, statement := range []string{
		"DROP TABLE old.sales.added", "DROP TABLE old.sales.added PURGE", "INSERT INTO old.sales.quiet VALUES (2)",
		"CREATE OR REPLACE TABLE old.sales.quiet AS SELECT 2L AS id", "CREATE TABLE old.sales.quiet (id bigint)",
		"DROP VIEW old.sales.one", "DROP NAMESPACE old.sales CASCADE",
	} {
		s.refused(t, "", "sql", statement)
	}
}
