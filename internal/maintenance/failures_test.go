package maintenance_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// faultyStore fails the catalog's calls for some prefixes. Workers open the directory themselves.
type faultyStore struct {
	storage.Store
	// full has the prefixes that take no writes, and unavailable those that can't be read either.
	full, unavailable sync.Map
	failedReads       atomic.Int64
}

func (l *lake) withFaultyStore() *faultyStore {
	store := &faultyStore{Store: l.store}
	l.store = store
	return store
}

func hasPrefixIn(prefixes *sync.Map, location string) bool {
	for prefix := range prefixes.Range {
		if strings.HasPrefix(location, prefix.(string)) {
			return true
		}
	}
	return false
}

func (s *faultyStore) Get(ctx context.Context, location string, most int64) ([]byte, error) {
	if hasPrefixIn(&s.unavailable, location) {
		s.failedReads.Add(1)
		return nil, storage.ErrUnavailable
	}
	return s.Store.Get(ctx, location, most)
}

func (s *faultyStore) Put(ctx context.Context, location string, body ...[]byte) error {
	if hasPrefixIn(&s.full, location) || hasPrefixIn(&s.unavailable, location) {
		return storage.ErrUnavailable
	}
	return s.Store.Put(ctx, location, body...)
}

// addWarehouse creates a warehouse with expiry, and tables with two snapshots each. It returns its root.
func (l *lake) addWarehouse(name string, tables int) string {
	ctx, root := l.t.Context(), l.root+"/"+name
	l.log.Put(l.t, state.WarehouseKey(name), &state.Warehouse{Name: name, Root: root, Maintenance: "expire"})
	l.try(l.cat.CreateNamespace(ctx, ledger.Change{}, name, []string{"ns"}, nil))
	for i := range tables {
		id := ident(fmt.Sprint("t", i))
		location := root + "/ns/" + id.Name
		l.try(l.cat.CreateTable(ctx, ledger.Change{}, name, catalog.CreateTable{Identifier: id, Location: location, Schema: json.RawMessage(schema)}))
		for _, n := range []int64{1, 2} {
			list := l.write(fmt.Sprintf("%s/metadata/snap-%d.avro", location, n), manifesttest.List(n, nil))
			updates, err := iceberg.ParseUpdates(ctx, fmt.Appendf(nil, `[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":%[1]d,"timestamp-ms":%d,
				"manifest-list":%q,"summary":{"operation":"overwrite"}}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`, n, l.log.NowMs(), list))
			l.check(err)
			l.try(l.cat.CommitTable(ctx, ledger.Change{}, name, catalog.CommitTable{Identifier: id, Updates: updates}))
		}
	}
	return root
}

func (l *lake) passIntervals(n int) {
	for range n {
		settle()
		l.pass(time.Hour)
	}
	settle()
}

func TestFailuresStayInTheirWarehouseAndTable(t *testing.T) {
	t.Parallel()
	const tables = 17 // more than the unfinished runs of a cluster
	inLake(t, func(t *testing.T, l *lake) {
		store := l.withFaultyStore()
		l.withoutDelay()
		store.full.Store(l.addWarehouse("full", tables), true)
		store.unavailable.Store(l.addWarehouse("dead", tables), true)
		healthy := l.addWarehouse("healthy", 1)
		l.pass(6 * day)
		l.keepScheduling()
		l.passIntervals(1)
		if reads := store.failedReads.Load(); reads >= tables {
			t.Errorf("%d reads have waited for the dead store", reads)
		}

		l.withOther()(func() { store.unavailable.Store(l.overwrite("").list, true) })
		l.appendRows(6)
		small := fmt.Sprintf("%s/data/%s%d.parquet", l.location, byWriter, l.lastID)
		l.set("history.expire.max-snapshot-age-ms", "1")
		l.set("history.expire.min-snapshots-to-keep", "1")
		l.set(catalog.PropMaintenance, "all")
		l.passIntervals(2)
		l.wantSnapshots(l.head("main"))
		if l.dataFileCount() != 1 || l.exists(healthy+"/ns/t0/metadata/snap-1.avro") {
			t.Errorf("the healthy tables were not maintained: %+v", l.status())
		}
		if !l.exists(small) {
			t.Error("a file was deleted in the warehouse of an unreadable table")
		}
		if s := l.status(); s.Backlog+s.Running > 0 {
			t.Errorf("failed runs keep their places: %+v", s)
		}
		l.wantProblems(0, 2*tables)

		store.full.Clear()
		store.unavailable.Clear()
		l.passIntervals(1)
		l.wantHealthy()
		if l.exists(small) {
			t.Error("the file has stayed after the end of the hold")
		}
	})
}

func TestFullBucketFreesItsExpiredFiles(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		store := l.withFaultyStore()
		_, second := l.twoOldSnapshots()
		l.expect(worker.Expire, "expired 1 snapshot")
		third := l.overwrite("")
		l.pass(9 * day)
		store.full.Store(l.root, true)
		l.contains(l.maintain(only(worker.Expire, worker.Orphans)), "expire failed", "orphans done")
		l.wantData(second.files(), third.files())
	})
}

func TestHoldStopsNeitherCompactionNorTheSchedule(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.withOther()(func() {
			l.set(iceberg.PropNameMapping, "[]")
			l.write(l.overwrite("").list, []byte("damaged"))
		})
		l.setDeadline("30d")
		l.appendRows(6)
		l.pass(6 * day)
		l.contains(l.maintain(only(worker.Compact, worker.Expire)), "compact done", "no files are deleted")
		if run := l.status().Recent[0]; run.Next.Sub(run.At) != time.Hour {
			t.Errorf("the run is %+v", run)
		}
	})
}

func TestHoldEndsSoonAfterAnOutage(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		root := l.root + "/second"
		l.inWarehouse("second", root, root+"/ns/b", l.overwrite("").data)
		var recovered atomic.Bool
		l.store = hooked{l.store, func(location string) error {
			if recovered.Load() || !strings.HasPrefix(location, root) {
				return nil
			}
			<-time.After(20 * time.Second) // the timeout of a store that hangs
			return storage.ErrUnavailable
		}}
		l.drop("t")
		settle()
		l.keepReviewing()
		settle()
		l.wantProblem("deletion-held", "ns.b")

		recovered.Store(true)
		settle()
		settle()
		l.wantHealthy()
	})
}

func TestHoldOutlastsTheEntryOfTheTable(t *testing.T) {
	t.Parallel()
	unregister := func(l *lake) { l.try(l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("copy"))) }
	for name, leave := range map[string]func(*lake){
		"unregistered": unregister,
		"dropped":      func(l *lake) { l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("copy"), false)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				lent := l.overwrite("")
				l.lend(lent.data)
				l.commit("copy", `[{"action":"set-properties","updates":{"schema.name-mapping.default":"[]"}}]`)
				var left atomic.Bool
				l.store = hooked{l.store, func(location string) error {
					if !strings.Contains(location, "/copy/metadata/snap") {
						return nil
					}
					if !left.Swap(true) { // during the search
						leave(l)
					}
					return storage.ErrUnavailable
				}}
				l.drop("t")
				for _, wait := range []time.Duration{0, day, 8 * day, day} {
					if l.trimAfter(wait); !l.exists(lent.data) {
						t.Fatal("the unreadable table has lost a file")
					}
				}
				l.wantProblem("deletion-held", "floeberg table release-hold ns.copy")
			})
		})
	}
}
