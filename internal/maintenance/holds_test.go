package maintenance_test

import (
	"context"
	"fmt"
	"iter"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

// heldLake is a lake whose table t has files that are due for deletion.
type heldLake struct {
	*lake
	// doomed are the files to be deleted, and foreign is another catalog's metadata file.
	doomed  []string
	foreign string
	ignore  []string
	// short is a data file that is shorter than its manifest says.
	short string
}

func (l *lake) changeWarehouse(change func(*state.Warehouse)) {
	v, err := l.schedule.Ledger.Local()
	l.check(err)
	defer v.Close()
	rec, _, _, err := v.Warehouse("default")
	l.check(err)
	change(rec)
	l.log.Put(l.t, state.WarehouseKey("default"), rec)
}

// reregister takes t out of the catalog, and registers it again.
func (l *lake) reregister(imported bool) {
	last, err := l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("t"))
	l.check(err)
	_, err = l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation, Imported: imported})
	l.check(err)
}

func (l *lake) metadataFiles() []string {
	return slices.DeleteFunc(l.files(), func(f string) bool { return !provenance.IsMetadataFile(f) })
}

// purgeDropped purges t now if it is dropped, and reports whether it was.
func (l *lake) purgeDropped(force bool) bool {
	d, err := l.cat.History.FindDropped(l.t.Context(), "", catalog.TableObject, ident("t").Path(), "", seesAll{})
	if l.check(err); d != nil {
		l.try(l.cat.History.PurgeDropped(l.t.Context(), ledger.Change{}, "", ident("t").Path(), d, force))
	}
	return d != nil
}

// try fails the test on an error, unless a hold has refused the operation or the table was already dropped.
func (l *lake) try(_ any, err error) {
	l.t.Helper()
	if !slices.Contains([]ledger.Kind{ledger.KindReadOnly, ledger.KindUnprocessable, ledger.KindNoSuchTable}, ledger.KindOf(err)) {
		l.check(err)
	}
}

func (l *heldLake) doomAll() {
	l.overwrite("")
	l.doomed = l.files()
}

func (l *heldLake) run(part worker.Part) {
	l.try(l.schedule.Start(l.t.Context(), ledger.Change{}, "", maintenance.Request{Identifier: ident("t"), Parts: []worker.Part{part}, Ignore: l.ignore}))
}

// waysToDelete lists every code path that deletes committed files. prepare runs before the hold begins, and attempt may
// be repeated.
var waysToDelete = map[string]struct{ prepare, attempt func(*heldLake) }{
	"purge":     {(*heldLake).doomAll, func(l *heldLake) { l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("t"), true)) }},
	"purge now": {(*heldLake).doomAll, func(l *heldLake) { l.try(l.cat.PurgeTable(l.t.Context(), ledger.Change{}, "", ident("t"), false)) }},
	"delayed purge": {
		func(l *heldLake) {
			l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = 1000 })
			l.doomAll()
		},
		func(l *heldLake) { l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("t"), true)) },
	},
	"purge that waits already": {
		func(l *heldLake) {
			l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = 1000 })
			l.doomAll()
			l.drop("t")
		},
		func(*heldLake) {},
	},
	"purge on drop": {
		func(l *heldLake) {
			l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = 1000 })
			l.setOnWarehouse("floeberg.purge-on-drop", "true")
			l.doomAll()
			l.dropPlainly()
		},
		func(*heldLake) {},
	},
	"purge of a dropped table": {
		func(l *heldLake) {
			l.doomAll()
			l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("t"), false))
		},
		func(l *heldLake) { l.purgeDropped(false) },
	},
	"expiry": {
		func(l *heldLake) { old, _ := l.twoOldSnapshots(); l.doomed = old.files() },
		func(l *heldLake) { l.run(worker.Expire) },
	},
	"orphan removal": {
		func(l *heldLake) {
			l.overwrite("")
			l.doomed = []string{l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)}
			l.pass(4 * day)
		},
		func(l *heldLake) { l.run(worker.Orphans) },
	},
	"janitor": {
		func(l *heldLake) { l.doomed = l.metadataFiles() },
		func(l *heldLake) {
			updates, err := iceberg.ParseUpdates(l.t.Context(), fmt.Appendf(nil, `[{"action":"set-properties","updates":{
				"write.metadata.delete-after-commit.enabled":"true","write.metadata.previous-versions-max":"1","n":%q}}]`, uuid.NewString()))
			l.check(err)
			if l.ignore != nil { // The janitor has no --ignore flag, so remove the cause of the hold.
				l.check(os.RemoveAll(path(l.foreign)))
			}
			l.try(l.cat.CommitTable(l.t.Context(), ledger.Change{}, "", catalog.CommitTable{Identifier: ident("t"), Updates: updates}))
		},
	},
}

// reasonsToHold lists the conditions that block deletions. Each condition has a substring of the expected warning. For the reason "import",
// the test imports the table before it calls the prepare function of waysToDelete.
var reasonsToHold = map[string]struct {
	warning        string
	begin, release func(*heldLake)
}{
	"another catalog's commit": {
		"--purge --now --force",
		func(l *heldLake) {
			doc, err := os.ReadFile(path(slices.Max(l.metadataFiles())))
			l.check(err)
			l.foreign = l.write(l.location+"/metadata/"+iceberg.MetadataFileName(20, uuid.NewString(), false), doc)
		},
		func(l *heldLake) { l.purgeDropped(true); l.ignore = []string{"other-catalog"} },
	},
	"import": {
		"--purge --now --force",
		func(*heldLake) {},
		func(l *heldLake) {
			if !l.purgeDropped(true) {
				l.try(l.schedule.Adopt(l.t.Context(), ledger.Change{}, "", ident("t"), false))
			}
		},
	},
	"restore": {
		"cluster activate",
		func(l *heldLake) {
			status, err := l.cat.History.Status(l.t.Context(), ledger.Read{})
			l.check(err)
			l.check(l.log.Machine().SkipRevisions([]byte("recovery"), status.Newest))
			l.purgeDropped(true)
		},
		func(l *heldLake) { l.try(l.schedule.Activate(l.t.Context(), ledger.Change{})) },
	},
	"drill": {
		"drill",
		func(l *heldLake) { l.log.Put(l.t, state.ClusterKey(), &state.Cluster{Drill: true}) },
		func(l *heldLake) { l.log.Put(l.t, state.ClusterKey(), &state.Cluster{}) },
	},
	"damage": {
		"",
		func(l *heldLake) { l.short = l.verify().Defects[0].Location },
		func(l *heldLake) { l.write(l.short, make([]byte, 1000)) },
	},
	"read-only warehouse": {
		"--read-only=false",
		func(l *heldLake) { l.changeWarehouse(func(w *state.Warehouse) { w.ReadOnly = true }) },
		func(l *heldLake) { l.changeWarehouse(func(w *state.Warehouse) { w.ReadOnly = false }) },
	},
}

// left returns the number of doomed files that still exist after several attempts to delete them.
func (l *heldLake) left(attempt func(*heldLake)) int {
	for range 3 {
		attempt(l)
		l.check(l.cat.History.Trim(l.t.Context()))
		settle()
	}
	return len(slices.DeleteFunc(slices.Clone(l.doomed), func(file string) bool { return !l.exists(file) }))
}

func TestEachHoldStopsEachDeletion(t *testing.T) {
	t.Parallel()
	for how, way := range waysToDelete {
		for why, hold := range reasonsToHold {
			if why == "damage" && how != "expiry" && how != "orphan removal" { // Damage does not block deletions that a client has requested.
				continue
			}
			t.Run(how+"/"+why, func(t *testing.T) {
				t.Parallel()
				inLake(t, func(t *testing.T, plain *lake) {
					l := &heldLake{lake: plain}
					l.withoutDelay()
					if why == "import" {
						l.reregister(true)
					}
					way.prepare(l)
					hold.begin(l)
					if left := l.left(way.attempt); left != len(l.doomed) || left == 0 {
						t.Fatalf("%d of %d held files are left", left, len(l.doomed))
					}
					_, err := l.cat.TableExists(t.Context(), ledger.Read{}, "", ident("t"))
					noPurgeWaits := how == "purge of a dropped table" || (how == "purge on drop" && why == "import")
					if why == "drill" { // a drill never purges, so its holds must raise no alert
						if got := l.purgeWarnings(); got != "" {
							t.Errorf("a drill reports %q", got)
						}
					} else if isDropped := err != nil; isDropped && !noPurgeWaits {
						l.contains(strings.Join(healthtest.Lines(t, l.cat.History.HeldPurges), "\n"), "purge-held: ", `"ns.t"`, hold.warning)
					}
					hold.release(l)
					if left, warnings := l.left(way.attempt), healthtest.Lines(t, l.cat.History.HeldPurges); left != 0 || warnings != nil {
						t.Errorf("after the release, %d files are left, and the warnings are %q", left, warnings)
					}
				})
			})
		}
	}
}

func TestHoldStopsAPurgeThatHasBegun(t *testing.T) {
	t.Parallel()
	for _, why := range []string{"restore", "drill", "read-only warehouse"} {
		inSite(t, func(t *testing.T, s *site) {
			l, hold := &heldLake{lake: &lake{site: s, location: s.create("t", nil)}}, reasonsToHold[why]
			l.doomAll()
			l.drop("t")
			begin := sync.OnceFunc(func() { hold.begin(l) })
			s.start(&node{name: "a", batch: 1, deleting: func(*node, []string) error { begin(); return nil }})
			if left := l.left(func(*heldLake) {}); left != len(l.doomed)-1 {
				t.Errorf("%s during the first deletion: %d of %d files are left", why, left, len(l.doomed))
			}
			l.contains(l.task().LastError, hold.warning)
			hold.release(l)
			l.pass(time.Hour)
			l.awaitDone()
			l.wantFiles(nil)
		})
	}
}

func TestPurgeOfARegisteredTableWaitsForItsAdoption(t *testing.T) {
	t.Parallel()
	// overwrite gives t a metadata file that is not marked as written by this cluster.
	overwrite := func(l *lake) {
		now, meta := l.load()
		file := l.write(l.location+"/metadata/00001-source.metadata.json", meta.Document())
		l.check(os.Remove(path(now.MetadataLocation)))
		_, err := l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: file, Overwrite: true})
		l.check(err)
	}
	adopt := func(l *lake) { l.try(l.schedule.Adopt(l.t.Context(), ledger.Change{}, "", ident("t"), false)) }
	byOlderVersion := func(l *lake) {
		overwrite(l)
		v, err := l.schedule.Ledger.Local()
		l.check(err)
		defer v.Close()
		now, _ := l.load()
		stored, err := catalog.LocateTable(v, "default", now.ID, ident("t").Path())
		l.check(err)
		stored.Record.Imported = nil
		l.log.Put(l.t, stored.Key, stored.Record)
	}
	for name, tc := range map[string]struct {
		history func(*lake)
		held    bool
	}{
		"registered by a client":             {overwrite, true},
		"registered by a client and adopted": {func(l *lake) { overwrite(l); adopt(l) }, false},
		"imported and changed":               {func(l *lake) { l.reregister(true); l.overwrite("") }, true},
		"imported and overwritten":           {func(l *lake) { l.reregister(true); overwrite(l) }, true},
		"adopted":                            {func(l *lake) { l.reregister(true); adopt(l) }, false},
		"adopted and overwritten":            {func(l *lake) { l.reregister(true); adopt(l); overwrite(l) }, true},
		"registered by an older version":     {byOlderVersion, true},
		"changed since an older version did": {func(l *lake) { byOlderVersion(l); l.overwrite("") }, true},
		"imported, dropped and registered": {func(l *lake) {
			l.reregister(true)
			last, _ := l.load()
			l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("t"), false))
			l.try(l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation}))
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				tc.history(l)
				var want []string
				if tc.held {
					want = l.files()
				}
				l.drop("t")
				settle()
				l.wantFiles(want)
			})
		})
	}
}

// unlistable is a store whose listings hang.
type unlistable struct{ storage.Store }

func (unlistable) List(ctx context.Context, _ string) iter.Seq2[storage.Object, error] {
	return func(yield func(storage.Object, error) bool) {
		<-ctx.Done()
		yield(storage.Object{}, storage.ErrUnavailable)
	}
}

func TestPurgeWaitsUntilTheStoreCanBeListed(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		all, store := l.files(), l.store
		l.store = unlistable{store}
		l.drop("t")
		if settle(); l.cat.History.Trim(t.Context()) == nil {
			t.Error("the leader reports no error")
		}
		l.wantFiles(all)
		l.contains(l.purgeWarnings(), "purge-overdue: ", storage.ErrUnavailable.Error())
		l.store = store
		l.check(l.cat.History.Trim(t.Context()))
		l.awaitDone()
		l.wantFiles(nil)
	})
}

func (l *lake) purgeWarnings() string {
	return strings.Join(healthtest.Lines(l.t, l.cat.History.HeldPurges), "\n")
}

func TestPurgeThatKeepsFailingIsAWarning(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		manifest := l.overwrite("").manifest
		l.write(manifest, []byte("Obj"))
		l.drop("t")
		l.await("to fail", func(i tasks.Info) bool { return i.Failures > 0 })
		if got := l.purgeWarnings(); got != "" {
			t.Errorf("after one failure: %q", got)
		}
		<-time.After(10 * time.Minute)
		l.contains(l.purgeWarnings(), "purge-fails: ", `"ns.t"`, manifest, l.task().ID)
		l.check(os.Remove(path(manifest)))
		l.pass(time.Hour)
		if l.awaitDone(); l.purgeWarnings() != "" {
			t.Errorf("after the purge: %q", l.purgeWarnings())
		}
	})
}

func TestUnreleasedPurgeOfAnImportIsCancelled(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.reregister(true)
		all := l.files()
		l.drop("t")
		for _, warnings := range []int{1, 0} {
			l.pass(4 * day)
			l.check(l.cat.History.Trim(t.Context()))
			if got := healthtest.Lines(t, l.cat.History.HeldPurges); len(got) != warnings {
				t.Errorf("got the warnings %q, want %d", got, warnings)
			}
		}
		if settle(); l.purgeDropped(true) {
			t.Error("the dropped table has not ended")
		}
		l.wantFiles(all)
	})
}

func TestNothingIsDeletedWhileBackupsCannotBeListed(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		old, current := l.twoOldSnapshots()
		orphan := l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
		l.expect(worker.Expire, "expired 1 snapshot")
		l.pass(4 * day)
		l.expect(worker.Orphans, "found 1 orphan file")
		l.pass(8 * day)
		l.backupsFail.Store(true)
		l.contains(l.maintain(only(worker.Expire, worker.Orphans)), "until the backups can be listed")
		l.wantData(old.files(), current.files(), []string{orphan})
		l.backupsFail.Store(false)
		l.maintain(only(worker.Expire, worker.Orphans))
		l.wantData(current.files())
	})
}

func TestNodeDeletesOnlyTheTablesFilesForAWorker(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.twoOldSnapshots()
		beside := l.write(l.location+"2/a.parquet", nil)
		for _, file := range []string{beside, l.location + "/../t2/a.parquet", "the current metadata file"} {
			l.before.Store(new(func(c *worker.Call) error {
				if now, _ := l.load(); c.Op == worker.OpDelete {
					file = strings.Replace(file, "the current metadata file", now.MetadataLocation, 1)
					c.Files = []string{file}
				}
				return nil
			}))
			if l.expect(worker.Expire, "expire skipped", "is not a file of the table"); !l.exists(file) {
				t.Errorf("%s was deleted", file)
			}
		}
	})
}

func TestWaitingFilesAreNoOrphans(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.pass(time.Hour) // Files that are as old as the table are never deleted.
		old, current := l.twoOldSnapshots()
		l.expect(worker.Expire, "expired 1 snapshot")
		for range 2 {
			l.pass(8 * day)
			l.expect(worker.Orphans, "deleted 0 files")
		}
		l.wantData(old.files(), current.files())
	})
}

// An expiry deletes this catalog's old metadata files without reading them. The test damages the files, so that a read
// would stop the run.
func TestOwnMetadataFilesAreDeletedUnread(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{"write.metadata.previous-versions-max": "1"}, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.overwrite("")
		old := l.metadataFiles()
		for _, file := range old {
			l.write(file, []byte("damaged"))
		}
		l.twoOldSnapshots()
		if l.expect(worker.Expire, "expire done"); slices.ContainsFunc(old, l.exists) {
			t.Errorf("some of %v are left", old)
		}
	})
}
