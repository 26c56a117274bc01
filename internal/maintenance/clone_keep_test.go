package maintenance_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/clonetest"
)

func (l *lake) dropClone(purge bool) {
	l.t.Helper()
	_, err := l.cat.DropTable(l.t.Context(), ledger.Change{}, "dev", ident("t"), purge)
	l.check(err)
}

func (l *lake) unregisterClone() string {
	l.t.Helper()
	last, err := l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "dev", ident("t"))
	l.check(err)
	return last.MetadataLocation
}

func (l *lake) registerClone(file string) error {
	_, err := l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "dev", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: file})
	return err
}

func (l *lake) dropWarehouse(name string) {
	l.t.Helper()
	_, err := l.cat.DropNamespace(l.t.Context(), ledger.Change{}, name, []string{"ns"})
	l.check(err)
	root := map[string]string{"default": l.root, "dev": l.root + "/dev"}[name]
	l.log.Put(l.t, state.WarehouseKey(name), &state.Warehouse{Name: name, Root: root, Store: &state.WarehouseStore{}}) // As if created at run time.
	all, err := warehouse.New(warehouse.Options{
		Ledger: l.schedule.Ledger, Stores: &warehouse.Stores{}, Sealer: struct{ warehouse.Sealer }{},
		CheckName: func(string) error { return nil }, NewID: func() [16]byte { return uuid.New() },
	})
	l.check(err)
	_, err = all.Delete(l.t.Context(), ledger.Change{}, name, nil)
	l.check(err)
}

func TestCloneKeepsFilesWhileItCanBeUndropped(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		end       func(l *lake, before catalog.Undo)
		undropped bool
	}{
		"purge":      {func(l *lake, _ catalog.Undo) { l.dropClone(true) }, false},
		"plain drop": {func(l *lake, _ catalog.Undo) { l.dropClone(false) }, true},
		"unregister": {func(l *lake, _ catalog.Undo) { l.unregisterClone() }, false},
		"undo of the creation": {func(l *lake, before catalog.Undo) {
			plan, err := l.cat.History.PlanUndo(l.t.Context(), "dev", before, false)
			l.check(err)
			l.check(l.carryOut(plan))
		}, true},
		"dropped warehouse": {func(l *lake, _ catalog.Undo) { l.dropClone(false); l.dropWarehouse("dev") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.keepReviewing()
				l.addDev(0)
				lent := l.overwrite("")
				before := catalog.Undo{Path: catalog.Path{"ns"}, To: catalog.AtRevision(l.currentRevision()), Permissions: seesAll{}}
				clonetest.Clone(t, l.cat, "default", "dev", ident("t"))
				unshared := l.overwrite("")
				l.drop("t")
				l.trimAfter(time.Minute)
				if held := l.heldPurges(); !l.exists(lent.data) || l.exists(unshared.data) || len(held) != 1 || !strings.Contains(held[0].Hold, "a clone") {
					t.Fatalf("the purge has left %q, and these purges are held: %+v", l.files(), held)
				}
				tc.end(l, before)
				l.trimAfter(time.Hour)
				if tc.undropped {
					l.trimAfter(6 * day)
					if !l.exists(lent.data) || len(l.droppedIn("dev")) != 1 {
						t.Fatal("a clone that can be undropped has lost its file")
					}
					l.trimAfter(2 * day)
				}
				if left := l.filesOutsideDev(); len(left) > 0 {
					t.Errorf("the source has left %q", left)
				}
			})
		})
	}
}

func TestIdleSourceOutlivesAClone(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{catalog.PropMaintenance: "expire,orphans"}, func(t *testing.T, l *lake) {
		var lent []string // They outnumber the files that stay, as after a compaction.
		for i := range 120 {
			lent = append(lent, l.write(fmt.Sprintf("%s/data/%d.parquet", l.location, i), nil))
		}
		lent = append(lent, l.overwrite("", lent...).data)
		l.cloneToDev()
		current := l.overwrite("")
		l.keepScheduling()
		l.live(32)
		l.wantSnapshots(current.id)
		l.dataOf(l.loadFrom("dev", ident("t")).Decoded.Heads()...)
		l.dropClone(true)
		l.live(8)
		l.wantData(current.files())
		if slices.ContainsFunc(lent, l.exists) {
			t.Error("a file of the clone is left")
		}
		l.wantHealthy()
		l.wantRunsAfter(30*day, l.runs.Load())
	})
}

// The search for orphans would not find these files by itself.
func TestKeptFilesGoFromAnyPlaceOfTheSource(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(l *lake) string{
		"older than the table, as after an import": func(l *lake) string {
			file, written := l.write(l.location+"/data/old.parquet", nil), state.Time(l.log.NowMs()).Add(-100*day)
			l.check(os.Chtimes(path(file), written, written))
			return file
		},
		"layout of Hive": func(l *lake) string { return l.write(l.location+"/day=1/0.parquet", nil) },
		"data path": func(l *lake) string {
			l.set("write.data.path", l.root+"/elsewhere/t")
			return l.write(l.root+"/elsewhere/t/0.parquet", nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLakeWith(t, map[string]string{catalog.PropMaintenance: "expire,orphans"}, func(t *testing.T, l *lake) {
				lent := write(l)
				unrelated := l.write(lent+".csv", nil)
				l.check(os.Chtimes(path(unrelated), time.Unix(1, 0), time.Unix(1, 0)))
				l.overwrite("", lent)
				l.cloneToDev()
				l.overwrite("")
				l.keepScheduling()
				l.live(32)
				l.dataOf(l.loadFrom("dev", ident("t")).Decoded.Heads()...)
				l.dropClone(true)
				l.live(8)
				if l.exists(lent) || !l.exists(unrelated) {
					t.Errorf("the store has %q", l.files())
				}
			})
		})
	}
}

func TestPurgeWaitsForAnOrphanThatACloneKeeps(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		lent := l.overwrite("")
		l.cloneToDev()
		l.overwrite("")
		l.pass(6 * day)
		l.expect(worker.Expire, "kept 1 file")
		l.drop("t")
		l.trimAfter(day)
		// Without the source's claim, anybody could create a table on the file.
		_, err := l.cat.CreateTable(t.Context(), ledger.Change{Permissions: restrictedOnSource{}}, "", catalog.CreateTable{
			Identifier: ident("t"), Location: l.location, Schema: []byte(schema),
		})
		if ledger.KindOf(err) != ledger.KindForbiddenLocation || !l.exists(lent.data) || len(l.heldPurges()) != 1 {
			t.Errorf("the store has %q, and the create has returned %v", l.files(), err)
		}
		l.dropClone(true)
		l.trimAfter(0)
		l.trimAfter(day)
		l.wantFiles(nil)
	})
}

// restrictedOnSource may take the files of all tables but those of the default warehouse.
type restrictedOnSource struct{ seesAll }

func (restrictedOnSource) MayTake(c *state.Claim) (bool, error) { return c.Warehouse != "default", nil }

func TestCloneDoesNotStopTheDropOfItsSourcesWarehouse(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		l.cloneToDev()
		l.drop("t")
		settle()
		l.dropWarehouse("default")
		l.pass(30 * day)
		settle()
		l.dataOf(l.loadFrom("dev", ident("t")).Decoded.Heads()...)
		report, err := l.schedule.VerifyFiles(t.Context(), ledger.Read{}, "dev", ident("t"), nil)
		l.check(err)
		l.contains(strings.Join(report.Warnings, "\n"), "not checked")
		l.wantHealthy()
	})
}

func TestCloneComesBackOnlyWithItsFiles(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.overwrite("")
		file := l.cloneToDev().MetadataLocation
		l.overwrite("")
		l.dropClone(false)
		l.check(l.registerClone(file))
		l.pass(6 * day)
		l.expect(worker.Expire, "expired 1 snapshot", "kept 1 file")
		l.unregisterClone()
		l.contains(fmt.Sprint(l.registerClone(file)), "no longer has the cloned snapshot")
		l.contains(fmt.Sprint(l.undropIn("dev", l.droppedIn("dev")[0])), "registered again")
	})
}

func TestUnreadableCloneKeepsAllFilesOfItsSource(t *testing.T) {
	t.Parallel()
	for _, isDropped := range []bool{false, true} {
		inLake(t, func(t *testing.T, l *lake) {
			l.keepReviewing()
			l.overwrite("")
			manifest := l.cloneToDev().Location + "/metadata/clone-m0.avro"
			l.overwrite("")
			if isDropped {
				l.dropClone(false)
			}
			l.check(os.Remove(path(manifest)))
			all := l.files()
			l.drop("t")
			l.trimAfter(day)
			l.wantFiles(all)
			l.contains(l.purgeWarnings(), "all files stay")
		})
	}
}

func TestPurgeOfACloneDeletesFilesUnderItsDataPath(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		lent := l.overwrite("")
		ofSource, directory := l.files(), l.root+"/dev/elsewhere/t"
		l.cloneToDev()
		l.updateIn("dev", ident("t"), fmt.Sprintf(`[{"action":"set-properties","updates":{"write.data.path":%q}}]`, directory))
		l.commitTo("dev", ident("t"), directory, lent.data)
		l.pass(time.Minute)
		l.dropClone(true)
		if task := l.awaitDone(); task.FilesKept != 0 {
			t.Errorf("the purge has kept %d files", task.FilesKept)
		}
		l.wantFiles(ofSource)
		l.wantNoClaims()
	})
}

func TestUsageCountsBorrowedFilesOnlyForTheSource(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.add(l.dataFiles(1, 2)...)
		l.cloneToDev()
		task, err := l.schedule.Measure(t.Context(), ledger.Change{}, "dev", nil)
		l.check(err)
		l.await("to be done", func(i tasks.Info) bool { return i.ID == task.ID && i.Status == tasks.Done })
		usage, err := l.schedule.Usage(t.Context(), ledger.Read{}, "dev", nil, nil)
		l.check(err)
		own := slices.DeleteFunc(l.files(), func(file string) bool { return !strings.HasPrefix(file, l.root+"/dev/") })
		if got := usage.Tables[0].Stats; got.Problem != "" || got.Files != int64(len(own)) || got.LiveBytes != l.sizeOf(own) {
			t.Errorf("the usage of %q is %v", own, got)
		}
	})
}

func TestVerifyReadsThroughTheStoreOfTheSource(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		file := l.dataFile(new(int64(1)))
		l.add(file)
		l.cloneToDev()
		dev, err := provider.Open(l.root+"/dev", l.config)
		l.check(err)
		defer func() { l.check(dev.Close()) }()
		stores := map[string]metadata.Store{"default": l.store, "dev": dev}
		c, err := catalog.New(catalog.Options{
			Ledger: l.schedule.Ledger, Tasks: l.queue, NewUUID: uuid.NewString, DefaultWarehouse: func() string { return "default" },
			Stores: func(_ context.Context, name string) (metadata.Store, error) { return stores[name], nil },
		})
		l.check(err)
		defer c.Close()
		verify := func() string {
			report, err := (&maintenance.Schedule{Catalog: c, Ledger: l.schedule.Ledger}).VerifyFiles(t.Context(), ledger.Read{}, "dev", ident("t"), nil)
			l.check(err)
			return fmt.Sprint(report.Defects, report.Warnings)
		}
		l.contains(verify(), "[] []")
		l.check(os.Remove(path(file.Path)))
		l.contains(verify(), file.Path+" is missing")
	})
}

func TestErasureWaitsForAClone(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepReviewing()
		files := l.deleteOneRow(false)
		l.cloneToDev()
		l.setDeadline("30d")
		run := func() { l.maintain(only(worker.Compact, worker.Expire, worker.Orphans)) }
		wantBlocked := func(command string) {
			t.Helper()
			e := l.erasure()
			if !e.Through.IsZero() || e.BlockedBy != "a clone keeps files that may have deleted rows" {
				t.Fatalf("the status is %+v", e)
			}
			l.contains(maintenance.NameClones(e.Clones), command)
			settle()
			l.wantProblem("erasure-overdue", "a clone keeps files", command)
		}
		l.erasedAfter(32, run, files)
		wantBlocked("run floeberg table drop ns.t --warehouse dev --purge --now")
		l.dropClone(false)
		l.erasedAfter(2, run, files)
		dropped := l.droppedIn("dev")[0]
		wantBlocked("run floeberg table drop ns.t --warehouse dev --id " + dropped.ID + " --purge --now")

		_, err := l.cat.History.PurgeDropped(t.Context(), ledger.Change{}, "dev", dropped.Names[0].Path, dropped, false)
		l.check(err)
		if e := l.erasure(); len(e.Clones) > 0 || strings.Contains(e.BlockedBy, "clone") {
			t.Errorf("after the purge, the status is %+v", e)
		}
		l.erasedAfter(8, run, files)
		if e := l.erasure(); e.Through.IsZero() {
			t.Errorf("in the end, the status is %+v", e)
		}
	})
}

func TestErasureOfAPurgedSourceNamesItsClone(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.changeWarehouse(func(w *state.Warehouse) { w.Maintenance = "all" })
		l.setOnNamespace("floeberg.erase-within", "30d")
		l.overwrite("")
		l.cloneToDev()
		l.drop("t")
		l.trimAfter(31 * day)
		l.contains(strings.Join(l.problems(), "\n"), "its purge waits for a clone", "run floeberg table drop ns.t --warehouse dev --purge --now")
	})
}
