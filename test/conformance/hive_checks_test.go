//go:build engines

package conformance_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/test/hiveserver"
)

// These are substrings of the errors with which metastores refuse to drop a fenced table. The import fences a table to stop the metastore's
// clients from using it.
const (
	guardedByKey  = "Exception thrown flushing changes"
	guardedByView = "materialized views [moved_to_floeberg."
)

func (s *hiveSite) connect(t *testing.T, catalog string) *hive.Client {
	t.Helper()
	c, err := hive.New(s.metastore.URL, catalog, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// keepsDatabase checks that the metastore refuses DROP DATABASE CASCADE.
func (s *hiveSite) keepsDatabase(t *testing.T, name string, deleteData bool) {
	t.Helper()
	want := s.dropError
	if want == guardedByKey { // The error may surface only when the metastore queries the next table.
		want = "Exception thrown"
	}
	s.refused(t, want, "call", "drop_database", name, deleteData, true)
}

// checkEntries tests fencing on the kinds of table entries that Hive itself creates. Without a fence, dropping such a
// table would delete its directory.
func (s *hiveSite) checkEntries(t *testing.T, version string) {
	type values = map[string]string
	s.do(t, "create", "kinds.plain")
	s.do(t, "copy_entry", "kinds.plain", values{"tableName": "managed", "tableType": "MANAGED_TABLE"}, values{"EXTERNAL": ""})
	s.do(t, "copy_entry", "kinds.plain", values{"tableName": "purged"},
		values{"external.table.purge": "TRUE", "storage_handler": "org.apache.iceberg.mr.hive.HiveIcebergStorageHandler"})
	names := []string{"managed", "plain", "purged"}
	c := s.connect(t, "")
	var before []string
	for _, name := range names {
		before = append(before, s.do(t, "entry", "kinds."+name)...)
		if table, err := c.Fence(t.Context(), "kinds", name, "here"); err != nil || !table.Fenced || table.MetadataLocation == "" {
			t.Fatalf("%s: got %+v, %v", name, table, err)
		}
	}
	guard := func(c *hive.Client, names ...string) {
		t.Helper()
		if err := c.Guard(t.Context(), "kinds", names); !errors.Is(err, map[string]error{"2": hive.ErrNoGuards}[version]) {
			t.Fatal(err)
		}
	}
	guard(c, names...)
	s.keepsFiles(t, func() {
		if version == "2" { // Hive 2 drops the entry, but not its directory.
			s.do(t, "call", "drop_table", "kinds", "managed", true)
			names, before = names[1:], before[1:]
			return
		}
		for _, deleteData := range []bool{true, false} {
			for _, name := range names {
				s.refused(t, s.dropError, "call", "drop_table", "kinds", name, deleteData)
			}
			s.keepsDatabase(t, "kinds", deleteData)
		}
	})
	if version == "3" { // Hive 3 opens the store of each new location.
		err := c.SetReturn(t.Context(), "kinds", "plain", "unknown://lake/plain/metadata/1.metadata.json", "unknown://lake/plain")
		if err == nil || !strings.Contains(err.Error(), "configure the metastore") {
			t.Errorf("a return into an unknown store: %v", err)
		}
	}
	for n, name := range names {
		if _, err := c.Unfence(t.Context(), "kinds", name); err != nil {
			t.Fatal(err)
		}
		expectRows(t, "the entry after the fence", s.do(t, "entry", "kinds."+name), before[n:n+1])
	}
	s.keepsFiles(t, func() { guard(c) })
	s.refused(t, "NoSuchObject", "call", "get_database", hive.GuardDatabase)

	if version != "2" {
		s.do(t, "copy_entry", "kinds.plain", values{"tableName": "elsewhere", "catName": "spark"}, values{})
		other := s.connect(t, "spark")
		databases, err := other.Databases(t.Context())
		listed, errListed := other.TableNames(t.Context(), "kinds")
		if !slices.Contains(databases, "kinds") || !slices.Equal(listed, []string{"elsewhere"}) {
			t.Errorf("the second catalog has %v and %v: %v, %v", databases, listed, err, errListed)
		}
		if table, err := other.Fence(t.Context(), "kinds", "elsewhere", "here"); err != nil || !table.Fenced {
			t.Errorf("in the second catalog: got %+v, %v", table, err)
		}
		guard(other, "elsewhere")
		s.refused(t, s.dropError, "call", "drop_table", "@spark#kinds", "elsewhere", false)
	}
	if _, err := s.connect(t, "missing").Databases(t.Context()); err == nil {
		t.Error("an unknown catalog has no error")
	}

	s.do(t, "call", "drop_database", "kinds", true, true)
	if deleted := s.metastore.Deleted(t); !slices.Contains(deleted, hiveserver.Warehouse+"/kinds.db") {
		t.Errorf("without fences, the metastore has deleted only %v", deleted)
	}
}

// run runs a command that must succeed.
func (s *hiveSite) run(t *testing.T, args ...string) {
	t.Helper()
	if out, err := s.command(t, args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}
