package suite_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/catalog"
	"github.com/apache/iceberg-go/table"
)

// TestTables writes and reads data, and changes a table's schema.
func TestTables(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	tbl := appendRows(t, create(t, cat, ns, "t"), 0, 10)
	tbl = appendRows(t, tbl, 10, 5)
	if got := count(t, load(t, cat, ns, "t").Scan()); got != 15 {
		t.Fatalf("%d rows, want 15", got)
	}
	if got := count(t, tbl.Scan(table.WithRowFilter(iceberg.GreaterThanEqual(iceberg.Reference("id"), int64(12))))); got != 3 {
		t.Errorf("%d rows from 12 on, want 3", got)
	}

	change := tbl.NewTransaction()
	if err := change.UpdateSchema(true, false).
		AddColumn([]string{"depth"}, iceberg.PrimitiveTypes.Float64, "metres", false, nil).
		RenameColumn([]string{"name"}, "title").
		MoveFirst([]string{"name"}).Commit(); err != nil {
		t.Fatal(err)
	}
	if err := change.UpdateSpec(true).AddField("id", iceberg.BucketTransform{NumBuckets: 4}, "id_bucket").Commit(); err != nil {
		t.Fatal(err)
	}
	if err := change.SetProperties(iceberg.Properties{"a": "1", "b": "2"}); err != nil {
		t.Fatal(err)
	}
	if _, err := change.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	tbl = load(t, cat, ns, "t")
	var names []string
	for _, field := range tbl.Schema().Fields() {
		names = append(names, field.Name)
	}
	if want := []string{"title", "id", "depth"}; !slices.Equal(names, want) {
		t.Errorf("columns %v, want %v", names, want)
	}
	spec := tbl.Spec()
	if spec.NumFields() != 1 || spec.Field(0).Name != "id_bucket" {
		t.Errorf("partitioned by %s", spec.String())
	}
	if tbl.Properties()["a"] != "1" || tbl.Properties()["b"] != "2" {
		t.Errorf("properties %v", tbl.Properties())
	}
	if got := count(t, tbl.Scan()); got != 15 {
		t.Errorf("%d rows with the new schema, want 15", got)
	}
}

// TestReferences creates branches and tags and reads them.
func TestReferences(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	tbl := appendRows(t, create(t, cat, ns, "t"), 0, 3)
	first := tbl.CurrentSnapshot().SnapshotID
	ident := table.Identifier{ns, "t"}
	_, _, err := cat.CommitTable(t.Context(), ident,
		[]table.Requirement{table.AssertTableUUID(tbl.Metadata().TableUUID()), table.AssertRefSnapshotID("v1", nil)},
		[]table.Update{
			table.NewSetSnapshotRefUpdate("v1", first, table.TagRef, 1000*60*60*24*365, 0, 0),
			table.NewSetSnapshotRefUpdate("audit", first, table.BranchRef, 0, 0, 2),
		})
	if err != nil {
		t.Fatal(err)
	}
	appendRows(t, load(t, cat, ns, "t"), 3, 4)
	on, err := load(t, cat, ns, "t").NewTransactionOnBranchWithError("audit")
	if err != nil {
		t.Fatal(err)
	}
	reader := rows(t, 100, 1)
	defer reader.Release()
	if err := on.Append(t.Context(), reader, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := on.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	tbl = load(t, cat, ns, "t")
	for ref, want := range map[string]int64{"main": 7, "v1": 3, "audit": 4} {
		scan, err := tbl.Scan().UseRef(ref)
		if err != nil {
			t.Fatal(err)
		}
		if got := count(t, scan); got != want {
			t.Errorf("%d rows at %s, want %d", got, ref, want)
		}
	}
	// This commit must fail, because it requires that the tag does not exist yet.
	_, _, err = cat.CommitTable(t.Context(), ident, []table.Requirement{table.AssertRefSnapshotID("v1", nil)},
		[]table.Update{table.NewSetSnapshotRefUpdate("v1", first, table.TagRef, 0, 0, 0)})
	if !errors.Is(err, table.ErrCommitFailed) {
		t.Errorf("a tag that was made meanwhile: %v", err)
	}
}

// TestConflicts checks that the catalog refuses a schema change and an append that are based on outdated table metadata.
func TestConflicts(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	stale := create(t, cat, ns, "t")
	add := func(tbl *table.Table, column string) error {
		change := tbl.NewTransaction()
		if err := change.UpdateSchema(true, false).
			AddColumn([]string{column}, iceberg.PrimitiveTypes.Int64, "", false, nil).Commit(); err != nil {
			return err
		}
		_, err := change.Commit(t.Context())
		return err
	}
	if err := add(load(t, cat, ns, "t"), "a"); err != nil {
		t.Fatal(err)
	}
	if err := add(stale, "b"); !errors.Is(err, table.ErrCommitFailed) {
		t.Errorf("adding a column to an old schema: %v", err)
	}
	if got := len(load(t, cat, ns, "t").Schema().Fields()); got != 3 {
		t.Errorf("%d columns, want 3", got)
	}
	// Two appends to the same state: the second is refused and must be repeated.
	appendRows(t, load(t, cat, ns, "t"), 0, 1)
	one, two := load(t, cat, ns, "t"), load(t, cat, ns, "t")
	appendRows(t, one, 1, 2)
	reader := rows(t, 3, 2)
	defer reader.Release()
	if _, err := two.Append(t.Context(), reader, nil); !errors.Is(err, table.ErrCommitFailed) {
		t.Errorf("an append to an old state: %v", err)
	}
	appendRows(t, load(t, cat, ns, "t"), 3, 2)
	if got := count(t, load(t, cat, ns, "t").Scan()); got != 5 {
		t.Errorf("%d rows, want 5", got)
	}
}

// TestRename moves tables between namespaces.
func TestRename(t *testing.T) {
	cat := open(t)
	ns, other := namespace(t, cat), namespace(t, cat)
	before := appendRows(t, create(t, cat, ns, "t"), 0, 3)
	moved, err := cat.RenameTable(t.Context(), table.Identifier{ns, "t"}, table.Identifier{other, "moved"})
	if err != nil {
		t.Fatal(err)
	}
	if moved.Metadata().TableUUID() != before.Metadata().TableUUID() || moved.MetadataLocation() != before.MetadataLocation() {
		t.Errorf("renamed to another table: %s, was %s", moved.MetadataLocation(), before.MetadataLocation())
	}
	if got := count(t, appendRows(t, moved, 3, 3).Scan()); got != 6 {
		t.Errorf("%d rows, want 6", got)
	}
	if _, err := cat.LoadTable(t.Context(), table.Identifier{ns, "t"}); !errors.Is(err, catalog.ErrNoSuchTable) {
		t.Errorf("the old name: %v", err)
	}
	create(t, cat, ns, "taken")
	if _, err := cat.RenameTable(t.Context(), table.Identifier{other, "moved"}, table.Identifier{ns, "taken"}); err == nil {
		t.Error("renamed over another table")
	}
	if _, err := cat.RenameTable(t.Context(), table.Identifier{other, "absent"}, table.Identifier{other, "x"}); !errors.Is(err, catalog.ErrNoSuchTable) {
		t.Errorf("a missing table: %v", err)
	}
	if _, err := cat.RenameTable(t.Context(), table.Identifier{other, "moved"}, table.Identifier{"nowhere", "x"}); err == nil {
		t.Error("renamed into a missing namespace")
	}
}

// TestRegister removes a table from the catalog and registers it under another name.
func TestRegister(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	file := appendRows(t, create(t, cat, ns, "t"), 0, 3).MetadataLocation()
	if err := cat.DropTable(t.Context(), table.Identifier{ns, "t"}); err != nil {
		t.Fatal(err)
	}
	registered, err := cat.RegisterTable(t.Context(), table.Identifier{ns, "again"}, file)
	if err != nil {
		t.Fatal(err)
	}
	if got := count(t, registered.Scan()); got != 3 {
		t.Errorf("%d rows, want 3", got)
	}
	if _, err := cat.RegisterTable(t.Context(), table.Identifier{ns, "again"}, file); !errors.Is(err, catalog.ErrTableAlreadyExists) {
		t.Errorf("registered twice: %v", err)
	}
	if got := count(t, appendRows(t, load(t, cat, ns, "again"), 3, 1).Scan()); got != 4 {
		t.Errorf("%d rows, want 4", got)
	}
}

// TestStagedCreate creates a table and sets properties in one commit.
func TestStagedCreate(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	ident := table.Identifier{ns, "staged"}
	made, err := cat.CreateTable(t.Context(), ident, schema,
		catalog.WithStagedUpdates(table.NewSetPropertiesUpdate(iceberg.Properties{"made": "at once"})))
	if err != nil {
		t.Fatal(err)
	}
	if got := load(t, cat, ns, "staged"); got.Properties()["made"] != "at once" || got.Metadata().TableUUID() != made.Metadata().TableUUID() {
		t.Errorf("made as %v", got.Properties())
	}
	_, err = cat.CreateTable(t.Context(), ident, schema,
		catalog.WithStagedUpdates(table.NewSetPropertiesUpdate(iceberg.Properties{"made": "twice"})))
	if err == nil || load(t, cat, ns, "staged").Properties()["made"] != "at once" {
		t.Errorf("staged over a table: %v", err)
	}
}

// TestSeveralTables commits to two tables at once. Both must change, or neither.
func TestSeveralTables(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	create(t, cat, ns, "a")
	create(t, cat, ns, "b")
	set := func(a, b *table.Table, value string) error {
		both, err := catalog.NewMultiTableTransaction(cat)
		if err != nil {
			t.Fatal(err)
		}
		for _, tbl := range []*table.Table{a, b} {
			change := tbl.NewTransaction()
			// A schema change asserts the current schema, so only one of two concurrent clients can make it.
			if err := change.UpdateSchema(true, false).
				AddColumn([]string{value}, iceberg.PrimitiveTypes.Int64, "", false, nil).Commit(); err != nil {
				t.Fatal(err)
			}
			if err := both.AddTransaction(change); err != nil {
				t.Fatal(err)
			}
		}
		return both.Commit(t.Context())
	}
	stale := load(t, cat, ns, "b")
	if err := set(load(t, cat, ns, "a"), load(t, cat, ns, "b"), "first"); err != nil {
		t.Fatal(err)
	}
	if err := set(load(t, cat, ns, "a"), stale, "second"); !errors.Is(err, table.ErrCommitFailed) {
		t.Errorf("one of the two was stale: %v", err)
	}
	for _, name := range []string{"a", "b"} {
		fields := load(t, cat, ns, name).Schema().Fields()
		if len(fields) != 3 || fields[2].Name != "first" {
			t.Errorf("%s has %v", name, fields)
		}
	}
}

// TestPurge drops a table with its files.
func TestPurge(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	tbl := appendRows(t, create(t, cat, ns, "t"), 0, 3)
	kept := appendRows(t, create(t, cat, ns, "kept"), 0, 3)
	if err := cat.PurgeTable(t.Context(), table.Identifier{ns, "t"}); err != nil {
		t.Fatal(err)
	}
	if _, err := cat.LoadTable(t.Context(), table.Identifier{ns, "t"}); !errors.Is(err, catalog.ErrNoSuchTable) {
		t.Errorf("after the purge: %v", err)
	}
	var left []string
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if left = files(t, tbl.Location()); len(left) == 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the purge left %v", left)
		}
	}
	if got := count(t, load(t, cat, ns, "kept").Scan()); got != 3 || len(files(t, kept.Location())) == 0 {
		t.Errorf("%d rows in the other table, want 3", got)
	}
}

// files returns the files below a local location, without Hadoop's checksum files.
func files(t *testing.T, location string) []string {
	t.Helper()
	var found []string
	root := "/" + strings.TrimLeft(strings.TrimPrefix(location, "file:"), "/")
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		if err == nil && !entry.IsDir() && !strings.HasSuffix(path, ".crc") {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// TestNames uses names that must be encoded in paths.
func TestNames(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	// The names have no plus signs, percent signs or slashes, because iceberg-go either doesn't encode these characters in table names, or refuses
	// them.
	names := []string{"with space", "ünïcode", "it's", "日本"}
	if os.Getenv("FLOEBERG_TEST_REFERENCE") == "" {
		names = append(names, "a.b") // the reference server parts levels with dots
	}
	for _, name := range names {
		if err := cat.CreateNamespace(t.Context(), table.Identifier{ns + name}, nil); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		appendRows(t, create(t, cat, ns+name, name), 0, 2)
		if got := count(t, load(t, cat, ns+name, name).Scan()); got != 2 {
			t.Errorf("%s: %d rows, want 2", name, got)
		}
		for ident, err := range cat.ListTables(t.Context(), table.Identifier{ns + name}) {
			if err != nil || !slices.Equal(ident, table.Identifier{ns + name, name}) {
				t.Errorf("%s is listed as %q: %v", name, ident, err)
			}
		}
	}
}

// TestNestedNamespaces creates, lists and drops namespaces of several levels, and reads a
// listing page by page.
func TestNestedNamespaces(t *testing.T) {
	cat := open(t)
	ns := namespace(t, cat)
	for _, levels := range []table.Identifier{{ns, "b"}, {ns, "b", "c"}} {
		if err := cat.CreateNamespace(t.Context(), levels, iceberg.Properties{"depth": "1"}); err != nil {
			t.Fatal(err)
		}
	}
	children, err := cat.ListNamespaces(t.Context(), table.Identifier{ns, "b"})
	if err != nil || len(children) != 1 || !slices.Equal(children[0], table.Identifier{ns, "b", "c"}) {
		t.Errorf("below %s.b: %v, %v", ns, children, err)
	}
	for i := range 7 {
		create(t, cat, ns, "b", "c", string(rune('p'+i)))
	}
	seen := map[string]int{}
	for ident, err := range cat.ListTables(cat.SetPageSize(t.Context(), 3), table.Identifier{ns, "b", "c"}) {
		if err != nil {
			t.Fatal(err)
		}
		seen[ident[len(ident)-1]]++
	}
	if len(seen) != 7 {
		t.Errorf("in pages of three: %v", seen)
	}
	if err := cat.DropNamespace(t.Context(), table.Identifier{ns, "b"}); !errors.Is(err, catalog.ErrNamespaceNotEmpty) {
		t.Errorf("dropping a namespace that is not empty: %v", err)
	}
}
