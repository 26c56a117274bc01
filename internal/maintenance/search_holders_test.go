package maintenance_test

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// borrower is the table ns.b of a warehouse. Its only snapshot uses a data file of the table t, which has the two snapshots lent and current.
type borrower struct {
	*lake
	warehouse, list string
	lent, current   snapshot
	// failure is the store's error for the borrower's manifest list.
	failure atomic.Pointer[error]
	body    []byte
}

func (l *lake) newBorrower(warehouse string, isMapped bool) *borrower {
	b := &borrower{lake: l, warehouse: warehouse}
	b.lent, b.current = l.twoOldSnapshots()
	root := l.root + "/" + warehouse
	if warehouse == "default" {
		l.addBorrower(warehouse, root+"/b", b.lent.data)
	} else {
		l.inWarehouse(warehouse, root, root+"/b", b.lent.data)
	}
	if !isMapped {
		updates, err := iceberg.ParseUpdates(l.t.Context(), fmt.Appendf(nil, `[{"action":"remove-properties","removals":[%q]}]`, iceberg.PropNameMapping))
		l.check(err)
		l.try(l.cat.CommitTable(l.t.Context(), ledger.Change{}, warehouse, catalog.CommitTable{Identifier: ident("b"), Updates: updates}))
	}
	b.list = root + "/b/metadata/b-snap.avro"
	var err error
	b.body, err = os.ReadFile(path(b.list))
	l.check(err)
	l.store = hooked{l.store, func(location string) error {
		if failure := b.failure.Load(); failure != nil && location == b.list {
			return *failure
		}
		return nil
	}}
	return b
}

func (b *borrower) damage() { b.write(b.list, []byte("damaged")) }

func (b *borrower) repair() {
	b.write(b.list, b.body)
	b.failure.Store(nil)
}

func (l *lake) heldPurges() []*catalog.Dropped {
	l.t.Helper()
	list, _, err := l.cat.History.ListHeldPurges(l.t.Context(), ledger.Read{}, "", nil, ledger.Page{}, seesAll{})
	l.check(err)
	return list
}

func TestWhichUnreadableTablesHoldDeletion(t *testing.T) {
	t.Parallel()
	failsWith := func(err error) func(*borrower) { return func(b *borrower) { b.failure.Store(&err) } }
	faults := map[string]struct {
		cause     func(*borrower)
		isMissing bool
	}{
		"missing file":   {func(b *borrower) { b.check(os.Remove(path(b.list))) }, true},
		"missing bucket": {failsWith(&storage.Failure{Kind: storage.ErrDenied, Cause: storage.ErrNoBucket}), true},
		"damaged":        {(*borrower).damage, false},
		"unavailable":    {failsWith(storage.ErrUnavailable), false},
		"denied":         {failsWith(storage.ErrDenied), false},
	}
	for name, fault := range faults {
		for _, c := range []struct {
			warehouse       string
			isMapped, holds bool
		}{{"default", false, true}, {"second", false, false}, {"second", true, true}} {
			t.Run(fmt.Sprint(name, c), func(t *testing.T) {
				t.Parallel()
				inLake(t, func(t *testing.T, l *lake) {
					l.withoutDelay()
					b := l.newBorrower(c.warehouse, c.isMapped)
					fault.cause(b)
					l.expect(worker.Expire, "expired 1 snapshot")
					l.drop("t")
					settle()
					// A missing list holds only if the table has a name mapping and its metadata file.
					holds := c.holds && (c.isMapped || !fault.isMissing)
					if l.exists(b.current.data) != holds || (len(l.heldPurges()) == 1) != holds {
						t.Fatalf("the store has %v, and the held purges are %v", l.files(), l.heldPurges())
					}
					if fault.isMissing && !holds {
						l.wantHealthy()
						return
					}
					l.wantProblem("deletion-held", "floeberg table release-hold ns.b --warehouse "+c.warehouse)
					if problems := healthtest.Lines(t, l.cat.History.HeldPurges); len(problems) > 0 {
						t.Errorf("the status reports the same failure again: %v", problems)
					}

					b.repair()
					l.keepReviewing()
					settle()
					l.wantHealthy()
					if l.exists(b.lent.data) != holds || l.exists(b.current.data) {
						t.Errorf("a minute after the repair, the store has %v", l.files())
					}
					if held := l.heldPurges(); holds && (len(held) != 1 || held[0].HoldCode != deletion.OtherTable) {
						t.Errorf("the purge keeps the borrowed file, but the held purges are %v", held)
					}
				})
			})
		}
	}
}

func TestRestoredFileGuardsAgain(t *testing.T) {
	t.Parallel()
	for name, notice := range map[string]func(*borrower){
		"after a minute": func(*borrower) { settle() },
		"after a verify": func(b *borrower) { b.try(b.schedule.CheckHold(b.t.Context(), ledger.Read{}, "", ident("b"))) },
		"after a drop and an undrop": func(b *borrower) {
			b.check(os.Remove(path(b.list)))
			b.try(b.cat.DropTable(b.t.Context(), ledger.Change{}, "", ident("b"), false))
			settle()
			b.create("second", nil)
			b.drop("second")
			b.awaitDone()
			b.repair()
			name := ident("b").Path()
			d, err := b.cat.History.FindDropped(b.t.Context(), "", catalog.TableObject, name, "", seesAll{})
			b.check(err)
			b.try(b.cat.History.Undrop(b.t.Context(), ledger.Change{}, "", catalog.Undrop{Kind: catalog.TableObject, Path: name, As: name, Dropped: d, Force: true}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				b := l.newBorrower("default", false)
				l.check(os.Remove(path(b.list)))
				l.create("first", nil)
				l.drop("first")
				l.awaitDone()
				b.repair()
				notice(b)
				l.purgeLender(b.lent)
			})
		})
	}
}

func TestMissingFileDoesNotHideAnUnreadableOne(t *testing.T) {
	t.Parallel()
	for _, damaged := range []int{0, 1} {
		for _, searchesBetween := range []bool{false, true} {
			inLake(t, func(t *testing.T, l *lake) {
				asOther := l.withOther()
				for i := range 2 {
					asOther(func() {
						if list := l.overwrite("").list; i == damaged {
							l.write(list, []byte("damaged"))
						} else {
							l.check(os.Remove(path(list)))
						}
					})
					if searchesBetween && i == 0 {
						l.create("first", nil)
						l.drop("first")
						synctest.Wait()
					}
				}
				own := l.overwrite("")
				l.drop("t")
				settle()
				if !l.exists(own.data) {
					t.Errorf("snapshot %d is damaged, but the purge has run", damaged)
				}
			})
		}
	}
}

func TestPurgeOfTheUnreadableTableEndsItsHold(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		b := l.newBorrower("default", false)
		b.damage()
		l.drop("t")
		l.keepReviewing()
		settle()
		l.wantProblem("deletion-held")
		l.try(l.cat.PurgeTable(t.Context(), ledger.Change{}, "", ident("b"), false))
		settle()
		l.wantHealthy()
		if l.exists(b.current.data) {
			t.Errorf("the store still has %v", l.files())
		}
		if held := l.heldPurges(); len(held) != 1 || held[0].HoldCode != deletion.PurgeFails {
			t.Errorf("the purge of the damaged table fails, but the held purges are %v", held)
		}
	})
}

func TestReleaseEndsTheHoldOfATableThatStillGetsCommits(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		asOther := l.withOther()
		asOther(func() { l.write(l.overwrite("").list, []byte("damaged")) })
		l.create("first", nil)
		l.drop("first")
		settle()
		l.wantProblem("deletion-held", "floeberg table release-hold ns.other --warehouse default")
		l.try(l.cat.History.ReleaseHold(t.Context(), ledger.Change{}, "", ident("other").Path()))
		own := l.overwrite("")
		asOther(func() { l.overwrite("") })
		l.drop("t")
		settle()
		if l.exists(own.data) {
			t.Errorf("the purge waits: %v", l.problems())
		}
	})
}

func TestCheckOfAHoldDoesNotNeedTheStore(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		b := l.newBorrower("default", false)
		b.damage()
		l.drop("t")
		settle()
		l.withFaultyStore().unavailable.Store(l.root, true)
		hold, err := l.schedule.CheckHold(t.Context(), ledger.Read{}, "", ident("b"))
		l.check(err)
		l.contains(hold, "holds the deletion of files in its warehouse")
	})
}

func TestReleaseEndsTheHoldOfATableThatHasLeft(t *testing.T) {
	t.Parallel()
	for _, isRecorded := range []bool{false, true} {
		inLake(t, func(t *testing.T, l *lake) {
			outside := l.root + "/elsewhere"
			l.changeWarehouse(func(w *state.Warehouse) { w.Root, w.AllowedRoots = l.root+"/ns", []string{outside} })
			lent := l.overwrite("")
			l.addBorrower("default", outside+"/b", lent.data)
			if isRecorded {
				l.create("first", nil)
				l.drop("first")
				l.awaitDone()
			}
			left, err := l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident("b"))
			l.check(err)
			l.changeWarehouse(func(w *state.Warehouse) { w.AllowedRoots = nil })
			l.drop("t")
			l.keepReviewing()
			l.trimAfter(30 * day)
			if !l.exists(lent.data) {
				t.Fatal("the unreadable table has lost a file")
			}
			l.wantProblem("deletion-held", "--allow-locations "+outside+";", "floeberg table release-hold ns.b --warehouse default --id ")

			_, id, _ := strings.Cut(l.problems()[0], "--id ")
			d, err := l.cat.History.FindEnded(t.Context(), "", ident("b").Path(), id, seesAll{})
			l.check(err)
			l.try(l.cat.History.ReleaseHoldOfDropped(t.Context(), ledger.Change{}, "", ident("b").Path(), d))
			settle()
			l.wantHealthy()
			if l.exists(lent.data) != isRecorded || !l.exists(left.MetadataLocation) {
				t.Errorf("the claim is recorded: %t, and the store has %v", isRecorded, l.files())
			}
			_, err = l.cat.History.ReleaseHoldOfDropped(t.Context(), ledger.Change{}, "", ident("b").Path(), d)
			l.contains(fmt.Sprint(err), "holds no deletion")
		})
	}
}

func TestSearchedTableHoldsNothingWhenItsLocationIsRetired(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		outside := l.root + "/elsewhere"
		l.changeWarehouse(func(w *state.Warehouse) { w.Root, w.AllowedRoots = l.root+"/ns", []string{outside} })
		l.addBorrower("default", outside+"/b", outside+"/b/data/own.parquet")
		l.create("first", nil)
		l.drop("first")
		l.awaitDone()
		l.try(l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("b"), false))
		l.changeWarehouse(func(w *state.Warehouse) { w.AllowedRoots = nil })
		own := l.overwrite("")
		l.drop("t")
		settle()
		if l.exists(own.data) {
			t.Errorf("the purge waits: %v", l.problems())
		}
	})
}

func TestManifestWithoutASchemeIsSearched(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		b := l.newBorrower("default", false)
		manifest := strings.Replace(b.list, "b-snap", "b-m0", 1)
		l.write(b.list, manifesttest.List(1, []manifesttest.File{{Path: path(manifest)}}))
		l.purgeLender(b.lent)
	})
}

func TestFailureThatAnOlderReleaseHasRecordedIsSearchedAgain(t *testing.T) {
	t.Parallel()
	for _, isMissing := range []bool{false, true} {
		inLake(t, func(t *testing.T, l *lake) {
			b := l.newBorrower("default", false)
			b.damage()
			if isMissing {
				l.check(os.Remove(path(b.list)))
			}
			var id []byte
			l.inTx(func(tx *catalog.Tx) {
				table, err := tx.Table(ident("b"))
				l.check(err)
				id = table.Record.Id
				l.log.Put(t, state.ClaimSearchKey("default"), &state.ClaimSearch{Revision: tx.View.Revision})
			})
			l.log.PutBytes(t, state.UnsearchedKey("default", id), []byte{1})
			l.log.PutBytes(t, state.UnsearchedKey("default", []byte("a table that is gone")), []byte{1})
			l.wantProblem("deletion-held", "ns.b")
			l.drop("t")
			settle()
			if !l.exists(b.current.data) {
				t.Errorf("missing is %t, and the store has %v", isMissing, l.files())
			}
			l.inTx(func(tx *catalog.Tx) {
				backlog, err := tx.UnsearchedTables(true)
				l.check(err)
				if len(backlog.Obsolete) > 0 || len(backlog.Tables) != 1 || backlog.Tables[0].Failure.Path == nil {
					t.Errorf("the backlog is %+v", backlog)
				}
			})
		})
	}
}

func (l *lake) inTx(read func(*catalog.Tx)) {
	l.t.Helper()
	v, err := l.schedule.Ledger.Local()
	l.check(err)
	defer v.Close()
	tx, err := l.cat.Begin(&ledger.Plan{View: v}, "default")
	l.check(err)
	read(tx)
}

func TestSearchFindsABorrowerAfterEachKindOfChange(t *testing.T) {
	t.Parallel()
	drop := func(l *lake) { l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("copy"), false)) }
	for name, change := range map[string]func(*lake){
		"rename":     func(l *lake) { l.rename("copy", "a"); l.rename("a", "b") },
		"drop":       drop,
		"unregister": func(l *lake) { l.try(l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("copy"))) },
		"undo of a drop": func(l *lake) {
			then := l.pointInTime()
			drop(l)
			l.check(l.undo(then))
		},
		"end of the history": func(l *lake) { l.trimAfter(30 * day) },
		"end of the drop":    func(l *lake) { drop(l); l.trimAfter(30 * day) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				lent := l.overwrite("")
				l.measure() // stores the revision of a search
				l.lend(lent.data)
				change(l)
				l.purgeLender(lent)
			})
		})
	}
}

func TestPurgeAndStatusDoNotReadUnchangedTables(t *testing.T) {
	t.Parallel()
	rowsBeside := func(tables int, isHeld bool) (rows int64) {
		inLake(t, func(t *testing.T, l *lake) {
			b := l.newBorrower("default", false)
			b.damage()
			if !isHeld {
				l.check(os.Remove(path(b.list)))
			}
			for i := range tables {
				l.create(fmt.Sprint("unchanged", i), nil)
			}
			for _, name := range []string{"first", "second"} {
				l.create(name, nil)
				before := l.log.rows.Load()
				l.drop(name)
				settle()
				if held := strings.Contains(fmt.Sprint(l.problems()), "deletion-held"); held != isHeld {
					t.Errorf("the problems are %v", l.problems())
				}
				rows = l.log.rows.Load() - before
			}
		})
		return rows
	}
	for _, isHeld := range []bool{false, true} {
		few, many := rowsBeside(3, isHeld), rowsBeside(200, isHeld)
		t.Logf("held %t: %d and %d rows", isHeld, few, many)
		if many > few+few/10 {
			t.Errorf("a purge and a status read %d rows beside 3 tables, and %d beside 200", few, many)
		}
	}
}
