package catalog

import (
	"context"
	"errors"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// storeOlder checks that a change of a table has succeeded. It then stores the table in the form that has only the current location.
func (f *foldersTest) storeOlder(name string, err error) {
	f.t.Helper()
	f.must(err)
	v, err := f.log.State()
	f.must(err)
	defer v.Close()
	rec, _, _, err := v.Table("default", []string{"ns"}, name)
	f.must(err)
	for _, folder := range rec.Folders {
		f.log.Delete(f.t, state.FolderKey(folder.Location, rec.Id))
		f.log.Delete(f.t, state.SharedFolderKey(folder.Location, rec.Id))
	}
	rec.Folders, rec.FoldersComplete = nil, false
	f.log.Put(f.t, state.TableKey("default", []string{"ns"}, name), rec)
}

func (f *foldersTest) wantNeedsMigration(want bool) {
	f.t.Helper()
	v, err := f.log.State()
	f.must(err)
	defer v.Close()
	if got := folders.NeedsMigration(v); got != want {
		f.t.Errorf("NeedsMigration is %v", got)
	}
}

// The migration finds and records the other directories of tables that are stored with only their current location.
func TestMigrateFolders(t *testing.T) {
	f := newFoldersTest(t)
	f.storeOlder("moved", errors.Join(f.create("moved", "one", "data1"), f.move("moved", "two"), f.set("moved", "write.data.path", "data2")))
	f.storeOlder("a", f.create("a", "a", "shared"))
	f.storeOlder("b", f.create("b", "b", "shared"))
	f.storeOlder("wide", f.create("wide", "wide", "later"))
	f.storeOlder("under", errors.Join(f.create("under", "old", ""), f.move("under", "new")))
	f.storeOlder("over", f.create("over", "old", ""))
	f.storeOlder("busy", f.create("busy", "busy1", "busy-data"))
	mustNamespace(t, f.c, "later")
	f.wantOwn("moved", "two", "data2")
	f.wantOwn("wide", "wide")
	f.wantWarnings()

	f.must(f.move("busy", "busy2"))
	before := mustLoad(t, f.c, "ns", "moved")
	lockedOut := f.node(func(o *Options) {
		o.Stores = oneStore(&weather{
			Store: f.st, exists: func() (bool, error) { return false, storage.ErrDenied },
			get: func(context.Context) ([]byte, error) { return nil, storage.ErrDenied },
		})
	})
	if err := lockedOut.MigrateFolders(t.Context()); !errors.Is(err, storage.ErrDenied) {
		t.Errorf("a migration that can't read the store: %v", err)
	}
	f.wantNeedsMigration(true)
	f.log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: f.root, ReadOnly: true})
	f.must(f.c.MigrateFolders(t.Context()))
	f.wantNeedsMigration(false)
	f.log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: f.root})
	if after := mustLoad(t, f.c, "ns", "moved"); after.MetadataLocation != before.MetadataLocation || string(docOf(after)) != string(docOf(before)) {
		t.Errorf("the migration has changed the metadata to %s", docOf(after))
	}
	f.wantOwn("moved", "two", "data2", "data1", "one")
	f.wantOwn("busy", "busy2", "busy-data", "busy1")
	f.wantOwn("a", "a")
	f.wantOwn("b", "b")
	f.wantOwn("wide", "wide")
	f.wantOwn("under", "new")
	f.wantOwn("over", "old")
	f.wantWarnings([]string{`"ns.wide"`, "namespace"}, []string{`"ns.under"`, f.root + `/old"`}, []string{`"ns.a"`, `"ns.b"`})
	wantKind(t, f.create("c", "one", ""), ledger.KindAlreadyExists)
	mustTable(t, f.c, "later", "t")

	index := f.log.Index()
	f.must(lockedOut.MigrateFolders(t.Context()))
	if f.log.Index() != index {
		t.Error("another node has repeated the finished migration")
	}
}

type seesEveryDrop struct{ Permissions }

func (seesEveryDrop) Sees(ObjectVersion) (Visibility, error) { return Whole, nil }

// The migration does not see a table that is dropped at the time.
func TestUndropReopensTheMigrationOfFolders(t *testing.T) {
	f := newFoldersTest(t)
	f.storeOlder("t", errors.Join(f.create("t", "one", ""), f.move("t", "two")))
	_, err := f.c.DropTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), false)
	f.must(err, f.c.MigrateFolders(t.Context()))
	f.wantNeedsMigration(false)
	name := Path{"ns", "t"}
	dropped, err := f.c.History.FindDropped(t.Context(), "", TableObject, name, "", seesEveryDrop{})
	f.must(err)
	_, err = f.c.History.Undrop(t.Context(), ledger.Change{}, "", Undrop{Kind: TableObject, Path: name, As: name, Dropped: dropped})
	f.must(err)
	f.wantNeedsMigration(true)
	f.must(f.c.MigrateFolders(t.Context()))
	f.wantOwn("t", "two", "one")
}
