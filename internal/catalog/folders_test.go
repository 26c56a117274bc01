package catalog

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

func mayWriteAll(string, Identifier) bool { return true }

// foldersTest changes the tables of the namespace ns. Its paths are relative to the warehouse.
type foldersTest struct {
	*site
	c *Catalog
	permit.Writer
	mayWrite func(warehouse string, table Identifier) bool
}

func (f *foldersTest) MayWrite(table *state.LocationOwner) bool {
	return f.mayWrite != nil && f.mayWrite(table.Warehouse, Identifier{table.Namespace, table.Name})
}

func newFoldersTest(t *testing.T) *foldersTest {
	return newFoldersTestAt(t, command.NewestVersion)
}

func newFoldersTestAt(t *testing.T, version uint32) *foldersTest {
	t.Parallel()
	s := newSiteAt(t, version)
	f := &foldersTest{site: s, c: s.node(), mayWrite: mayWriteAll}
	mustNamespace(t, f.c, "ns")
	return f
}

func (f *foldersTest) request(name, location, dataPath string) CreateTable {
	req := CreateTable{Identifier: ident("ns", name), Schema: []byte(testSchema), Location: f.root + "/" + location}
	if dataPath != "" {
		req.Properties = map[string]string{"write.data.path": f.root + "/" + dataPath}
	}
	return req
}

func (f *foldersTest) create(name, location, dataPath string) error {
	_, err := f.c.CreateTable(f.t.Context(), ledger.Change{Permissions: f}, "", f.request(name, location, dataPath))
	return err
}

func (f *foldersTest) commit(req CommitTable) error {
	_, err := f.c.CommitTable(f.t.Context(), ledger.Change{Permissions: f}, "", req)
	return err
}

func (f *foldersTest) set(name, property, path string) error {
	return f.commit(setProperty(f.t, ident("ns", name), property, f.root+"/"+path))
}

func (f *foldersTest) move(name, location string) error {
	return f.commit(commit(f.t, ident("ns", name), `[]`, fmt.Sprintf(`[{"action":"set-location","location":%q}]`, f.root+"/"+location)))
}

func (f *foldersTest) release(name, folder string) error {
	_, err := f.c.ReleaseFolder(f.t.Context(), ledger.Change{}, "", ident("ns", name), f.root+"/"+folder)
	return err
}

func (f *foldersTest) unregister(name string) (file string) {
	last, err := f.c.UnregisterTable(f.t.Context(), ledger.Change{}, "", ident("ns", name))
	f.must(err)
	return last.MetadataLocation
}

func (f *foldersTest) register(name, file string, overwrite bool) error {
	_, err := f.c.RegisterTable(f.t.Context(), ledger.Change{Permissions: f}, "", RegisterTable{
		Identifier: ident("ns", name), MetadataLocation: file, Overwrite: overwrite,
	})
	return err
}

func (f *foldersTest) must(errs ...error) {
	f.t.Helper()
	for i, err := range errs {
		if err != nil {
			f.t.Fatalf("step %d: %v", i+1, err)
		}
	}
}

// wantOwn checks the folders to which the clients of a table get access.
func (f *foldersTest) wantOwn(name string, want ...string) {
	f.t.Helper()
	f.wantOwnOf(mustLoad(f.t, f.c, "ns", name), want...)
}

func (f *foldersTest) wantOwnOf(table *Table, want ...string) {
	f.t.Helper()
	all, err := f.c.Folders(f.t.Context(), ledger.Read{}, table, nil)
	f.must(err)
	got := all.Own().Locations()
	for i := range got {
		got[i] = strings.TrimPrefix(got[i], f.root+"/")
	}
	if diff := cmp.Diff(want, got); diff != "" {
		f.t.Errorf("folders (-want +got)\n%s", diff)
	}
}

// wantWarnings checks the warnings about shared directories. Each argument stands for one warning, and lists words that the warning must
// contain.
func (f *foldersTest) wantWarnings(want ...[]string) {
	f.t.Helper()
	got := healthtest.Lines(f.t, f.c.SharedFolders)
	if len(got) != len(want) {
		f.t.Fatalf("warnings: %q, want %q", got, want)
	}
	for i, words := range want {
		for _, word := range append(words, "directory-shared: ") {
			if !strings.Contains(got[i], word) {
				f.t.Errorf("the warning %q lacks %s", got[i], word)
			}
		}
	}
}

func TestTableKeepsItsEarlierFolders(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "one", ""), f.set("a", "write.metadata.path", "one/meta"))
	f.wantOwn("a", "one")
	f.must(f.set("a", "write.data.path", "data1/"), f.set("a", "write.data.path", "data2"), f.move("a", "two"))
	f.wantOwn("a", "two", "data2", "one/meta", "one", "data1")
	for _, location := range []string{"one", "one/data", "data1", "data2/x"} {
		wantKind(t, f.create("b", location, ""), ledger.KindAlreadyExists)
	}
	f.must(f.move("a", "one"))
	f.wantOwn("a", "one", "data2", "two", "data1")

	wantKind(t, f.release("a", "one"), ledger.KindInvalid)
	wantKind(t, f.release("a", "data2"), ledger.KindInvalid)
	wantKind(t, f.release("a", "never"), ledger.KindInvalid)
	f.must(f.release("a", "data1"), f.create("b", "data1", ""))
	f.wantOwn("a", "one", "data2", "two")

	f.unregister("a")
	f.must(f.create("c", "two", "data2"))
	f.wantOwn("c", "two", "data2")
	f.wantWarnings()
}

func TestFoldersAreLimited(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", ""))
	for i := range 100 {
		f.must(f.set("a", "write.data.path", fmt.Sprint("data", i)))
	}
	wantKind(t, f.set("a", "write.data.path", "more"), ledger.KindInvalid)
	wantKind(t, f.move("a", "b"), ledger.KindInvalid)
	f.must(f.set("a", "write.data.path", "data1"), f.release("a", "data0"), f.move("a", "b"))
}

func TestPathsStayOutOfLocationsAndNamespaces(t *testing.T) {
	f := newFoldersTest(t)
	mustNamespace(t, f.c, "empty")
	f.must(f.create("a", "a", ""), f.create("b", "x/b", ""))
	for _, path := range []string{"x/b", "x/b/data", "x", "empty"} {
		for _, property := range []string{"write.data.path", "write.metadata.path", "write.object-storage.path", "write.folder-storage.path"} {
			wantKind(t, f.set("a", property, path), ledger.KindAlreadyExists)
		}
		wantKind(t, f.create("c", "c", path), ledger.KindAlreadyExists)
	}
	// A table retains its directory if a namespace is later created at the same location.
	f.must(f.set("a", "write.data.path", "later"))
	mustNamespace(t, f.c, "later")
	f.wantOwn("a", "a", "later")
}

func TestSharedFolder(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", "data/a"), f.create("b", "b", ""))
	_, err := f.c.RenameTable(t.Context(), ledger.Change{}, "", ident("ns", "a"), ident("ns", "salaries"))
	f.must(err)

	f.mayWrite = func(warehouse string, id Identifier) bool {
		return warehouse != "default" || id.String() != "ns.salaries"
	}
	for _, path := range []string{"data/a", "data/a/x", "data"} {
		staged := f.request("c", "c", path)
		staged.Stage = true
		_, err := f.c.CreateTable(t.Context(), ledger.Change{Permissions: f}, "", staged)
		for _, err := range []error{err, f.set("b", "write.data.path", path), f.create("c", "c", path)} {
			wantKind(t, err, ledger.KindForbiddenLocation)
			if strings.Contains(err.Error(), "salaries") {
				t.Errorf("the refusal names a table that may be hidden: %v", err)
			}
		}
	}
	f.wantOwn("salaries", "a", "data/a")
	f.wantWarnings()

	f.mayWrite = mayWriteAll
	f.must(f.set("b", "write.data.path", "data"))
	f.wantOwn("salaries", "a")
	f.wantOwn("b", "b")
	f.wantWarnings([]string{`"ns.b"`, `"ns.salaries"`, f.root + `/data"`})

	// Each table keeps working for a principal who may write only that table.
	f.mayWrite = nil
	f.must(f.set("b", "write.data.path", "data"), f.move("b", "b2"), f.set("b", "write.data.path", "own"))
	f.wantOwn("salaries", "a")
	f.must(f.release("b", "data"))
	f.wantOwn("salaries", "a", "data/a")
	f.wantWarnings()
}

func TestStagedTableHasItsFolders(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", "data"))
	for path, want := range map[string][]string{"own": {"s", "own"}, "data": {"s"}} {
		req := f.request("s", "s", path)
		req.Stage = true
		staged, err := f.c.CreateTable(t.Context(), ledger.Change{Permissions: f}, "", req)
		f.must(err)
		f.wantOwnOf(staged, want...)
	}
	// With remote signing, the client supplies the staged table's directories, and could name those of another table.
	staged, err := f.c.StagedTable(t.Context(), ledger.Read{}, "", f.request("s", "s", "").Identifier, []string{f.root + "/s", f.root + "/a/data", f.root + "/data/x", f.root + "/ns", "file:///etc"}, nil)
	f.must(err)
	f.wantOwnOf(staged, "s")
	f.wantOwn("a", "a", "data")
}

// A repeated request gets the response that is stored for its Idempotency-Key. If the location in that response belongs to another table by
// now, the client gets no access to the location.
func TestRepeatedCreateGetsNoAccessToItsSuccessor(t *testing.T) {
	f := newFoldersTest(t)
	_, err := f.c.CreateTable(t.Context(), keyed("k", "a"), "", f.request("a", "place", ""))
	f.must(err)
	f.unregister("a")
	f.must(f.create("b", "place", ""))
	again, err := f.c.CreateTable(t.Context(), keyed("k", "a"), "", f.request("a", "place", ""))
	f.must(err)
	_, err = f.c.Folders(t.Context(), ledger.Read{}, again, nil)
	wantKind(t, err, ledger.KindAlreadyExists)
}

func TestConcurrentClaimsOfAFolder(t *testing.T) {
	for name, first := range map[string]func(*foldersTest) error{
		"the same path":     func(f *foldersTest) error { return f.create("b", "b", "x/data") },
		"a path below":      func(f *foldersTest) error { return f.create("b", "b", "x/data/b") },
		"a path above":      func(f *foldersTest) error { return f.create("b", "b", "x") },
		"a location below":  func(f *foldersTest) error { return f.create("b", "x/data/b", "") },
		"a location around": func(f *foldersTest) error { return f.create("b", "x", "") },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFoldersTest(t)
			f.mayWrite = nil
			f.must(f.create("a", "a", ""))
			other := &foldersTest{site: f.site, c: f.node()}
			f.log.ahead(func(*command.Transaction) { f.must(first(other)) })
			if err := f.set("a", "write.data.path", "x/data"); err == nil {
				t.Error("both tables have got the folder")
			}
			f.wantWarnings()
		})
	}
}

func TestFoldersOfOneTransaction(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", ""), f.create("b", "b", ""))
	path := func(name string) CommitTable {
		return setProperty(t, ident("ns", name), "write.data.path", f.root+"/data")
	}
	_, err := f.c.CommitTransaction(t.Context(), ledger.Change{}, "", []CommitTable{path("a"), createAt(t, ident("ns", "c"), f.root+"/data/c")})
	wantKind(t, err, ledger.KindInvalid)
	_, err = f.c.CommitTransaction(t.Context(), ledger.Change{}, "", []CommitTable{path("a"), path("b")})
	f.must(err)
	f.wantOwn("a", "a")
	f.wantWarnings([]string{`"ns.a"`, `"ns.b"`})
}

func TestRegisterFindsEarlierFolders(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "one", "data1"))
	f.must(f.commit(setProperty(t, ident("ns", "a"), "write.metadata.previous-versions-max", "2")))
	first := mustLoad(t, f.c, "ns", "a").MetadataLocation
	f.must(f.set("a", "write.data.path", "data2"), f.move("a", "two"), f.set("a", "write.data.path", "data1"), f.set("a", "write.metadata.path", "meta"))
	file := f.unregister("a")
	if !strings.HasPrefix(file, f.root+"/meta/") {
		t.Errorf("the metadata file is %s", file)
	}
	f.must(f.register("a", file, false), f.commit(setProperty(t, ident("ns", "a"), "k", "v")))
	f.wantOwn("a", "two", "data1", "meta", "data2", "one")

	// The table's first metadata file does not mention the later folders, but they still contain its files.
	f.must(f.register("a", first, true))
	f.wantOwn("a", "one", "data1", "two", "meta", "data2")

	// While table a is unregistered, table b is created in a directory that still has files of table a.
	f.unregister("a")
	f.mayWrite = nil
	f.must(f.create("b", "one", ""))
	wantKind(t, f.register("a", file, false), ledger.KindAlreadyExists)
	other := f.unregister("b")
	f.must(f.create("c", "c", "data2"))
	wantKind(t, f.register("a", file, false), ledger.KindForbiddenLocation)
	f.mayWrite = mayWriteAll
	f.must(f.register("a", file, false), f.release("a", "one"), f.register("b", other, false))
	f.wantOwn("a", "two", "data1", "meta")
	f.wantOwn("b", "one")
	f.wantWarnings([]string{`"ns.a"`, `"ns.c"`})
}

// A table can be registered although its data directory contains the tables of a namespace, because other catalogs allow that layout. The
// table's clients get no access to that directory.
func TestRegisterWithAFolderAroundANamespace(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", "all"))
	file := f.unregister("a")
	mustNamespace(t, f.c, "all")
	f.must(f.create("b", "all/b", "all/b-data"))
	f.mayWrite = nil
	f.must(f.register("a", file, false), f.create("c", "all/c", ""), f.move("b", "b"))
	f.wantOwn("a", "a")
	f.wantOwn("b", "b", "all/b-data", "all/b")
	f.wantWarnings([]string{`"ns.a"`})
}

func TestRegisterFindsTheLocationOfManifestLists(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "one", ""))
	f.must(f.addSnapshot("a", "one/metadata"), f.move("a", "two"), os.RemoveAll(f.dir+"/one"))
	f.must(f.register("a", f.unregister("a"), false))
	f.wantOwn("a", "two", "one/metadata", "one/data")

	// A table with a custom metadata directory does not get the parent of that directory, even if the custom directory is named
	// "metadata/".
	f.must(f.create("b", "b", ""), f.set("b", "write.metadata.path", "beside/metadata/"), f.addSnapshot("b", "beside/metadata"))
	f.must(f.register("b", f.unregister("b"), false))
	f.wantOwn("b", "b", "beside/metadata")
}

func (f *foldersTest) addSnapshot(name, folder string) error {
	return f.commit(commit(f.t, ident("ns", name), `[]`, fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,
		"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"}}}]`, f.log.NowMs(), client.WriteManifestList(f.root+"/"+folder+"/snap.avro"))))
}

// Another catalog has made further commits to the table. A registration with overwrite must find the folders that those commits used.
func TestOverwriteFindsTheFoldersInBetween(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", ""), f.commit(setProperty(t, ident("ns", "a"), "write.metadata.previous-versions-max", "1")))
	first := mustLoad(t, f.c, "ns", "a").MetadataLocation
	f.must(f.set("a", "write.data.path", "data1"), f.set("a", "write.data.path", "data2"))
	for i := range 20 {
		f.must(f.commit(setProperty(t, ident("ns", "a"), "i", fmt.Sprint(i))))
	}
	last := f.unregister("a")
	f.must(f.register("a", first, false), f.register("a", last, true))
	f.wantOwn("a", "a", "data2", "data1")
}

func TestRegisterRemembersReleases(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "one", "one/d"), f.set("a", "write.data.path", "data1"), f.move("a", "two"), f.set("a", "write.data.path", "data2"))
	f.must(f.release("a", "one"), f.release("a", "data1"), f.create("b", "one", ""))
	f.must(f.register("a", f.unregister("a"), false))
	f.wantOwn("a", "two", "data2")

	f.must(f.set("a", "write.data.path", "data1"), f.set("a", "write.data.path", "data2"))
	f.must(f.register("a", f.unregister("a"), false))
	f.wantOwn("a", "two", "data2", "data1")
}

func TestOldMetadataIsDeletedInOwnFoldersOnly(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("a", "a", ""), f.create("b", "b", "shared"), f.set("a", "write.metadata.path", "shared"), f.set("a", "write.metadata.path", "meta"))
	for _, property := range [][2]string{{inherit.DeleteOldMetadata, "true"}, {"write.metadata.previous-versions-max", "1"}, {"k", "v"}} {
		f.must(f.commit(setProperty(t, ident("ns", "a"), property[0], property[1])))
	}
	f.c.janitorIdle(t)
	for folder, want := range map[string]int{"a/metadata": 0, "shared": 1, "meta": 2} {
		if files, err := os.ReadDir(f.dir + "/" + folder); err != nil || len(files) != want {
			t.Errorf("%s has %v, want %d files; %v", folder, files, want, err)
		}
	}
}
