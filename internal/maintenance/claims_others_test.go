package maintenance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

type asTrino struct{ permit.Writer }

func (asTrino) DropsToUnregister() bool { return true }

// hooked is a store that calls a hook before each read.
type hooked struct {
	storage.Store
	get func(location string) error
}

func (h hooked) Get(ctx context.Context, location string, most int64) ([]byte, error) {
	if err := h.get(location); err != nil {
		return nil, err
	}
	return h.Store.Get(ctx, location, most)
}

func (l *lake) reclaimAll() {
	for _, d := range l.reclaimable() {
		if d.Exempt == "" {
			l.t.Logf("reclaim of %v: %v", d.Names[0].Path, l.reclaim(d))
		}
	}
}

// inWarehouse creates another warehouse and its table b, whose only snapshot refers to the given data file.
func (l *lake) inWarehouse(warehouse, root, location, file string) {
	ctx := l.t.Context()
	l.log.Put(l.t, state.WarehouseKey(warehouse), &state.Warehouse{Name: warehouse, Root: root})
	l.try(l.cat.CreateNamespace(ctx, ledger.Change{}, warehouse, []string{"ns"}, nil))
	l.addBorrower(warehouse, location, file)
}

// addBorrower creates the table b with a name mapping. Its only snapshot refers to the given data file.
func (l *lake) addBorrower(warehouse, location, file string) {
	ctx := l.t.Context()
	l.try(l.cat.CreateTable(ctx, ledger.Change{}, warehouse, catalog.CreateTable{Identifier: ident("b"), Location: location, Schema: json.RawMessage(schema)}))
	body := manifesttest.Manifest(1, []manifesttest.Entry{{Path: file}})
	list := l.write(location+"/metadata/b-snap.avro", manifesttest.List(1, []manifesttest.File{{Path: l.write(location+"/metadata/b-m0.avro", body), Length: int64(len(body))}}))
	ups, err := iceberg.ParseUpdates(ctx, fmt.Appendf(nil, `[{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1},
		{"action":"set-properties","updates":{"schema.name-mapping.default":"[]"}}]`, l.log.NowMs(), list))
	l.check(err)
	l.try(l.cat.CommitTable(ctx, ledger.Change{}, warehouse, catalog.CommitTable{Identifier: ident("b"), Updates: ups}))
}

func TestAddedFileWithoutASchemeIsKept(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		lent := l.overwrite("")
		l.lend(path(lent.data))
		l.purgeLender(lent)
	})
}

func TestPurgeWaitsForTheSearchOfAnotherWarehouse(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		lent := l.overwrite("")
		l.inWarehouse("w2", l.root+"/w2", l.root+"/w2/b", lent.data)
		var failed atomic.Bool
		l.store = hooked{l.store, func(location string) error {
			if strings.Contains(location, "/w2/") && !failed.Swap(true) {
				return storage.ErrUnavailable
			}
			return nil
		}}
		unused := l.overwrite("")
		l.drop("t")
		l.trimAfter(0)
		if l.trimAfter(day); !l.exists(lent.data) || l.exists(unused.data) {
			t.Errorf("the purge has left %v", l.files())
		}
	})
}

type noSealer struct{ warehouse.Sealer }

// A table of another warehouse uses a file of table t. The default warehouse is deleted and created again with the same root, as when a
// warehouse is renamed. Then t is registered and purged. The file must survive.
func TestWarehouseDropKeepsTheClaimsOfOthers(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		ctx, root := t.Context(), l.root+"/ns"
		l.changeWarehouse(func(w *state.Warehouse) { w.Root, w.Store = root, &state.WarehouseStore{} })
		lent := l.overwrite("")
		l.inWarehouse("w2", l.root+"/w2", l.root+"/w2/b", lent.data)
		l.measure() // records table b's claim on the lent file's directory
		last, err := l.cat.UnregisterTable(ctx, ledger.Change{}, "", ident("t"))
		l.check(err)
		l.try(l.cat.DropNamespace(ctx, ledger.Change{}, "", []string{"ns"}))
		all, err := warehouse.New(warehouse.Options{
			Ledger: l.schedule.Ledger, Stores: &warehouse.Stores{}, Sealer: noSealer{}, CheckName: func(string) error { return nil }, NewID: func() [16]byte { return [16]byte{} },
		})
		l.check(err)
		l.try(all.Delete(ctx, ledger.Change{}, "default", nil))
		l.log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: root})
		l.try(l.cat.CreateNamespace(ctx, ledger.Change{}, "", []string{"ns"}, nil))
		l.try(l.cat.RegisterTable(ctx, ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation}))
		l.drop("t")
		if l.trimAfter(0); !l.exists(lent.data) {
			t.Error("a live table of another warehouse has lost a file")
		}
	})
}

func TestFurtherPurgeOnDropObeysAPause(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.setOnWarehouse(inherit.PurgeOnDrop, "true")
		lent := l.overwrite("")
		l.lend(lent.data)
		l.dropPlainly()
		l.trimAfter(8 * day)
		l.drop("copy")
		l.trimAfter(0)
		l.configure(maintenance.SettingsChange{Paused: new(true)})
		if l.trimAfter(8 * day); !l.exists(lent.data) {
			t.Error("a purge that nobody has requested has deleted files during a pause")
		}
	})
}

func TestUseOutlastsAnOverwriteDuringTheSearch(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		lent := l.overwrite("")
		l.lend(lent.data)
		l.twoOldSnapshots()
		l.expect(worker.Expire, "expire done") // records the claim of the table "copy"
		var slow snapshot
		l.withOther()(func() { slow = l.overwrite("") })
		var done atomic.Bool
		l.store = hooked{l.store, func(location string) error {
			if location == slow.list && !done.Swap(true) { // register "copy" again, as import --follow does
				stored, err := l.cat.LoadTable(t.Context(), "", ident("copy"), catalog.LoadOptions{})
				l.check(err)
				file := l.write(stored.Location+"/metadata/00009-copy.metadata.json", bytes.Join(stored.Metadata, nil))
				l.try(l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("copy"), MetadataLocation: file, Overwrite: true}))
			}
			return nil
		}}
		l.purgeLender(lent)
	})
}

func TestReclaimSparesAMovedTableWithoutItsOldMetadata(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.createGenerated(nil)
		s := l.overwrite("")
		last, _ := l.load()
		l.dropPlainly()
		l.trimAfter(8 * day)
		// The other catalog commits, and deletes old metadata files after its commits.
		l.write(l.location+"/metadata/00200-other.metadata.json", bytes.Join(last.Metadata, nil))
		l.check(os.Remove(path(last.MetadataLocation)))
		l.pass(30 * day)
		if l.reclaimAll(); !l.exists(s.data) {
			t.Errorf("the other catalog's table has only %v", l.files())
		}
	})
}

func TestReclaimSparesAnUnregisteredSuccessor(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		taken := l.overwrite("")
		l.recreate()
		l.set("schema.name-mapping.default", "[]")
		l.overwrite("", taken.data)
		last, _ := l.load()
		l.try(l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident("t")))
		l.write(l.location+"/metadata/00200-other.metadata.json", bytes.Join(last.Metadata, nil))
		l.check(os.Remove(path(last.MetadataLocation)))
		l.trimAfter(30 * day)
		if l.reclaimAll(); !l.exists(taken.data) {
			t.Error("the unregistered table has lost a file")
		}
	})
}

func TestBrokenTableIsNotReadForEachPurge(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withOther()(func() {
			l.check(os.Remove(path(l.overwrite("").list)))
			for range 50 {
				l.overwrite("")
			}
		})
		var reads atomic.Int64
		l.store = hooked{l.store, func(location string) error {
			if strings.Contains(location, "/other/") {
				reads.Add(1)
			}
			return nil
		}}
		for range 10 {
			l.overwrite("")
			l.drop("t")
			l.awaitDone()
			l.create("t", nil)
		}
		if reads.Load() > 300 {
			t.Errorf("10 purges have read the 100 files of an unrelated table %d times", reads.Load())
		}
	})
}

func TestPurgeThatKeepsAllFilesIsAWarning(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		shared := map[string]string{"write.data.path": l.root + "/shared"}
		l.set("write.data.path", l.root+"/shared")
		own := l.location
		l.rename("t", "mine")
		for i := range 2 {
			l.location = l.create(fmt.Sprint("n", i), shared)
			l.rename(fmt.Sprint("n", i), "t")
			if s := l.overwrite(""); i == 0 {
				l.overwrite("")
				l.check(os.Remove(path(s.list)))
			}
			l.rename("t", fmt.Sprint("n", i))
		}
		l.rename("mine", "t")
		l.location = own
		s := l.overwrite("")
		l.drop("t")
		if l.trimAfter(30 * day); !l.exists(s.data) {
			t.Error("a file was deleted that the damaged table may need")
		}
		l.contains(fmt.Sprint(healthtest.Lines(t, l.cat.History.HeldPurges)), `"ns.t"`, "unregistered or damaged")
	})
}

func TestUsedDirectoryStaysGuardedAfterARegister(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		landing := l.write(l.root+"/landing/x.parquet", nil)
		l.overwrite("", landing)
		take := func() error {
			_, err := l.cat.CreateTable(t.Context(), ledger.Change{Permissions: permit.Writer{Restricted: true}}, "", catalog.CreateTable{Identifier: ident("mine"), Location: l.root + "/landing", Schema: json.RawMessage(schema)})
			return err
		}
		if l.measure(); take() == nil {
			t.Fatal("the control fails")
		}
		if l.reregister(false); take() == nil {
			t.Error("a restricted principal has got the directory")
		}
	})
}

func TestUndropWhileAnEarlierPurgeWaits(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.setOnWarehouse(inherit.PurgeOnDrop, "true")
		l.overwrite("")
		l.withOther()(func() { l.set(iceberg.PropNameMapping, "[]"); l.write(l.overwrite("").list, []byte("damaged")) })
		l.recreate()
		l.overwrite("")
		l.trimAfter(8 * day)
		then := l.pointInTime()
		l.dropPlainly()
		if err := l.undo(then); err != nil {
			t.Errorf("the undrop of today's build: %v", err)
		}
	})
}
