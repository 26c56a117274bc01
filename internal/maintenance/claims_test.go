package maintenance_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// wantNoClaims checks that the state has no claims of tables that were removed from the catalog.
func (l *lake) wantNoClaims() {
	l.t.Helper()
	if claimed := l.hasKeys(state.SpaceClaim); claimed || l.hasKeys(state.SpaceTombstone) || l.hasKeys(state.SpaceUnusedFiles) {
		l.t.Errorf("the state has records of purged tables; claims: %t", claimed)
	}
}

func (l *lake) hasKeys(space state.Space) bool {
	v, err := l.log.State()
	l.check(err)
	defer v.Close()
	empty, err := v.Empty(state.SpaceRange(space))
	l.check(err)
	return !empty
}

// createGenerated replaces t by a table whose location the catalog chooses.
func (l *lake) createGenerated(properties map[string]string) {
	l.t.Helper()
	l.drop("t")
	l.awaitDone()
	made, err := l.cat.CreateTable(l.t.Context(), ledger.Change{}, "", catalog.CreateTable{Identifier: ident("t"), Schema: json.RawMessage(schema), Properties: properties})
	l.check(err)
	l.location = made.Location
}

func (l *lake) reclaimable() []*catalog.Dropped {
	l.t.Helper()
	list, _, err := l.cat.History.ListReclaimable(l.t.Context(), ledger.Read{}, "", nil, ledger.Page{}, seesAll{})
	l.check(err)
	return list
}

func (l *lake) reclaim(d *catalog.Dropped) error {
	_, err := l.cat.History.PurgeDropped(l.t.Context(), ledger.Change{Principal: "operator"}, "", d.Names[0].Path, d, false)
	settle()
	return err
}

func TestPurgeDeletesAFileOnceNoOtherTableUsesIt(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.createGenerated(nil)
		lent, failed := l.overwrite(""), l.write(l.location+"/data/failed.parquet", nil)
		last, _ := l.load()
		l.lend(lent.data)
		l.pass(time.Minute)
		l.purgeLender(lent)
		_, err := l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation})
		if ledger.KindOf(err) != ledger.KindAlreadyExists {
			t.Errorf("the register of the purged table: %v", err)
		}
		if l.trimAfter(30 * day); !l.exists(lent.data) || l.exists(failed) || len(l.reclaimable()) > 0 {
			t.Fatalf("the store has %v, and %d tables are reclaimable", l.files(), len(l.reclaimable()))
		}
		l.drop("copy")
		l.trimAfter(0)
		l.trimAfter(7 * day)
		l.wantFiles(nil)
		if l.hasKeys(state.SpaceTombstone) {
			t.Error("the record of a purged table stays")
		}
	})
}

func TestAddedFileIsNoticedBetweenTheBatchesOfAPurge(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		lent := l.overwrite("")
		other := l.create("other", nil)
		l.node.batch, l.node.deleting = 1, func(n *node, _ []string) error {
			n.deleting, l.location = nil, other
			l.rename("other", "t")
			l.overwrite("", lent.data)
			return nil
		}
		l.check(l.runner.Stop(t.Context()))
		l.start(l.node)
		l.drop("t")
		if settle(); l.node.deleting != nil || !l.exists(lent.data) {
			t.Errorf("the purge has left %v", l.files())
		}
	})
}

func TestRebuildsAtOneLocationArePurged(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = uint64(7 * day.Milliseconds()) })
		taken := l.overwrite("")
		for range 3 {
			l.pass(day)
			l.drop("t")
			l.create("t", nil)
			l.overwrite("")
		}
		first := snapshot{list: l.location + "/metadata/snap-" + byWriter + "4.avro", manifest: l.location + "/metadata/" + byWriter + "4-m0.avro"}
		current := l.overwrite("", taken.data)
		l.trimAfter(8 * day)
		data := slices.DeleteFunc(l.files(), func(file string) bool { return !strings.HasSuffix(file, ".parquet") })
		if len(data) != 3 || !l.exists(taken.data) || !l.exists(current.data) || !l.exists(first.list) || !l.exists(first.manifest) {
			t.Errorf("the purges have left %v", l.files())
		}
	})
}

func TestPurgeAndTheFilesOfFailedWrites(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare func(*lake)
		stays   bool
	}{
		"generated location": {func(l *lake) { l.createGenerated(nil) }, false},
		"chosen location":    {func(*lake) {}, true},
		"shared data files":  {func(l *lake) { l.createGenerated(map[string]string{"gc.enabled": "false"}) }, true},
		"table of another catalog": {func(l *lake) {
			l.createGenerated(nil)
			l.write(l.location+"/other/metadata/00000-a.metadata.json", nil)
		}, true},
		"dropped table": {func(l *lake) {
			l.createGenerated(nil)
			earlier, _ := l.load()
			l.dropPlainly()
			l.check(os.Remove(path(earlier.MetadataLocation)))
			l.try(l.cat.CreateTable(l.t.Context(), ledger.Change{}, "", catalog.CreateTable{Identifier: ident("t"), Schema: json.RawMessage(schema), Location: l.location}))
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				c.prepare(l)
				l.overwrite("")
				failed := l.write(l.location+"/data/failed.parquet", nil)
				l.pass(time.Minute)
				l.drop("t")
				if task := l.awaitDone(); l.exists(failed) != c.stays || (task.FilesLeft > 0) != c.stays {
					t.Errorf("the purge has left %v, and counts %d", l.files(), task.FilesLeft)
				}
				if !c.stays {
					l.wantNoClaims()
				} else if !l.hasKeys(state.SpaceClaim) {
					t.Error("the files have no claim")
				}
			})
		})
	}
}

func TestPurgeSparesATableThatIsStagedAtItsLocation(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.createGenerated(nil)
		l.overwrite("")
		l.pass(time.Minute)
		l.check(l.runner.Stop(t.Context()))
		l.drop("t")
		staged := l.write(l.location+"/data/staged.parquet", nil)
		l.pass(time.Minute)
		l.start(l.node)
		settle()
		l.wantFiles([]string{staged})
		l.trimAfter(7 * day) // The staged table is never committed.
		l.wantFiles(nil)
		l.wantNoClaims()
	})
}

func TestReclaimAfterHistoryHasForgottenTheDrop(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.twoOldSnapshots()
		l.expect(worker.Expire, "expired 1 snapshot")
		l.dropPlainly()
		files := l.files()
		l.trimAfter(100 * day)
		l.wantFiles(files)
		list := l.reclaimable()
		if len(list) != 1 || list[0].Undroppable || list[0].Bytes == 0 || list[0].Exempt != "" {
			t.Fatalf("got %+v", list)
		}
		l.check(l.reclaim(list[0]))
		l.wantFiles(nil)
		l.wantNoClaims()
	})
}

func TestReclaimLeavesOutTablesThatOthersHave(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*lake){
		"unregistered": func(l *lake) { l.try(l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("t"))) },
		"imported":     func(l *lake) { l.reregister(true); l.dropPlainly() },
		"undropped":    func(l *lake) { then := l.pointInTime(); l.dropPlainly(); l.check(l.undo(then)) },
		"registered again": func(l *lake) {
			last, _ := l.load()
			l.dropPlainly()
			l.try(l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("other"), MetadataLocation: last.MetadataLocation}))
		},
		"continued by another catalog": func(l *lake) {
			last, _ := l.load()
			l.dropPlainly()
			l.trimAfter(8 * day)
			l.write(l.location+"/metadata/00009-other.metadata.json", bytes.Join(last.Metadata, nil))
			if err := l.reclaim(l.reclaimable()[0]); ledger.KindOf(err) != ledger.KindUnprocessable {
				l.t.Errorf("the purge: %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				written := l.overwrite("")
				leave(l)
				for _, wait := range []time.Duration{0, 30 * day} {
					if l.trimAfter(wait); len(l.reclaimable()) > 0 || !l.exists(written.data) {
						t.Errorf("after %s, %d tables are reclaimable, and the store has %v", wait, len(l.reclaimable()), l.files())
					}
				}
			})
		})
	}
}

func TestSearchReadsOnlyNewManifests(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.setOnWarehouse(inherit.PurgeOnDrop, "true")
		var old snapshot
		asOther := l.withOther()
		asOther(func() { l.set(iceberg.PropNameMapping, "[]"); old = l.overwrite(""); l.overwrite("") })
		l.drop("t")
		l.awaitDone()
		// Damage the manifest. The search for claims must not read it, or else the next purge would be blocked.
		l.write(old.manifest, []byte("damaged"))
		l.check(l.runner.Stop(t.Context()))
		l.start(l.node)
		l.location = l.create("t", nil)
		asOther(func() { l.overwrite("") })
		written := l.overwrite("")
		l.dropPlainly()
		if l.trimAfter(8 * day); l.exists(written.data) {
			t.Errorf("the purge is %+v", l.task())
		}
	})
}

func TestFilesInManyDirectoriesAreClaimed(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		var hashed []string
		for i := range 300 {
			hashed = append(hashed, l.write(fmt.Sprintf("%s/data/%d/%d/x.parquet", l.location, i%7, i), nil))
		}
		l.overwrite("", hashed...)
		l.withOther()(func() { l.overwrite("", hashed...) })
		l.drop("t")
		if settle(); slices.ContainsFunc(hashed, func(file string) bool { return !l.exists(file) }) {
			t.Error("a file of the other table was deleted")
		}
	})
}

func TestPurgesAtOneLocationLeaveNoClaim(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.check(l.runner.Stop(t.Context()))
		for range 2 {
			l.overwrite("")
			l.drop("t")
			l.create("t", nil)
		}
		l.drop("t")
		// Delay the first deletion, so that two purges list the directory before the first purge has deleted its files.
		var held atomic.Bool
		l.node.deleting = func(*node, []string) error {
			if !held.Swap(true) {
				<-time.After(5 * time.Second)
			}
			return nil
		}
		l.pass(time.Minute)
		l.start(l.node)
		l.trimAfter(0)
		l.wantFiles(nil)
		l.wantNoClaims()
	})
}
