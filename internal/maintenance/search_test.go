package maintenance_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// withOther creates a second table. The returned function lets the helpers for t act on that one.
func (l *lake) withOther() func(func()) {
	other := l.create("other", nil)
	return func(do func()) {
		own := l.location
		l.rename("t", "aside")
		l.rename("other", "t")
		l.location = other
		do()
		l.rename("t", "other")
		l.rename("aside", "t")
		l.location = own
	}
}

func TestPurgeOnDropFindsBorrowersWithoutRuns(t *testing.T) {
	t.Parallel()
	const stream = `,"flink.job-id":"a"`
	for name, c := range map[string]struct {
		commit func(l *lake, file string)
		stays  bool
	}{
		"current snapshot": {func(l *lake, file string) { l.overwrite("", file) }, true},
		"older snapshot":   {func(l *lake, file string) { l.overwrite("", file); l.overwrite("") }, true},
		"a stream follows": {func(l *lake, file string) { l.overwrite("", file); l.overwrite(stream, file) }, true},
		"lost parent": {func(l *lake, file string) {
			parent := l.overwrite("", file)
			l.overwrite(stream, file)
			l.check(os.Remove(path(parent.list)))
		}, true},
		"no borrower":    {func(l *lake, _ string) { l.overwrite("") }, false},
		"lost manifests": {func(l *lake, _ string) { l.check(os.Remove(path(l.overwrite("").list))) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.setOnWarehouse(inherit.PurgeOnDrop, "true")
				asOther := l.withOther()
				asOther(func() { l.overwrite("") })
				l.dropPlainly()
				l.trimAfter(8 * day) // The next search reads only later snapshots.
				l.location = l.create("t", nil)
				staged := l.overwrite("")
				asOther(func() { c.commit(l, staged.data) })
				l.dropPlainly()
				l.trimAfter(8 * day)
				if l.exists(staged.data) != c.stays || l.exists(staged.list) != c.stays {
					t.Errorf("the data file exists: %t, the manifest list: %t", l.exists(staged.data), l.exists(staged.list))
				}
			})
		})
	}
}

func TestPurgeOnDropWaitsForADamagedTable(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.setOnWarehouse(inherit.PurgeOnDrop, "true")
		staged := l.overwrite("")
		var list string
		l.withOther()(func() { l.set(iceberg.PropNameMapping, "[]"); list = path(l.overwrite("").list) })
		l.check(os.Rename(list, list+".good"))
		l.check(os.WriteFile(list, []byte("damaged"), 0o600))
		l.dropPlainly()
		if l.trimAfter(8 * day); !l.exists(staged.data) {
			t.Fatal("the purge did not wait")
		}
		l.check(os.Rename(list+".good", list))
		if l.trimAfter(day); l.exists(staged.data) {
			t.Error("the purge did not continue after the repair")
		}
	})
}

func TestAddedFilesAreNotUnowned(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("", l.write(l.root+"/hive/live/day=1/x.parquet", nil))
		l.write(l.root+"/hive/dead/x.parquet", nil)
		l.measure()
		usage, err := l.schedule.Usage(l.t.Context(), ledger.Read{}, "", nil, nil)
		l.check(err)
		if got := usage.Unowned.Prefixes; len(got) != 1 || got[0].Location != l.root+"/hive/dead/" {
			t.Errorf("got %v, want only hive/dead", usage.Unowned)
		}
	})
}

func TestUseSurvivesDropAndRegister(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"lender", "borrower"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				lent, asOther := l.overwrite(""), l.withOther()
				asOther(func() { l.overwrite("", lent.data); l.maintain(only(worker.Expire)) })
				dropAndRegister := func(between func()) {
					last, _ := l.load()
					l.dropPlainly()
					between()
					l.try(l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation}))
					l.try(l.schedule.Adopt(t.Context(), ledger.Change{}, "", ident("t"), false))
				}
				if who == "lender" {
					dropAndRegister(func() { l.rename("other", "t"); l.maintain(only(worker.Expire)); l.rename("t", "other") })
				} else {
					asOther(func() { dropAndRegister(func() {}) })
				}
				l.trimAfter(8 * day)
				l.purgeLender(lent)
			})
		})
	}
}

// distantStore counts the catalog's reads of the manifests and manifest lists below a prefix.
type distantStore struct {
	storage.Store
	prefix string
	traffic
}

func (s *distantStore) Get(ctx context.Context, location string, most int64) ([]byte, error) {
	if strings.HasPrefix(location, s.prefix) && strings.HasSuffix(location, ".avro") {
		s.request()
	}
	return s.Store.Get(ctx, location, most)
}

func TestSearchReadsSeveralTablesAtOnce(t *testing.T) {
	t.Parallel()
	const tables = 17 // The first is read alone, and the others in two batches.
	for name, tc := range map[string]struct {
		manifests     int
		manifestBytes int64
		want          requestCounts
	}{
		"one manifest":    {manifests: 1, want: requestCounts{all: 2 * tables, inARow: 2 + 2*2, atOnce: 8}},
		"many manifests":  {manifests: 16, want: requestCounts{all: 17 * tables, inARow: 2 + 2*(1+4), atOnce: 32}},
		"large manifests": {manifests: 2, manifestBytes: 2 << 20, want: requestCounts{all: 3 * tables, inARow: 2 + 2*(1+8), atOnce: 8}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				store := &distantStore{Store: l.store, prefix: l.root + "/ns/a"}
				l.store = store
				for i := range tables {
					table := fmt.Sprint("a", i)
					location := l.create(table, nil)
					var listed []manifesttest.File
					for m := range tc.manifests {
						body := manifesttest.Manifest(1, []manifesttest.Entry{{Path: fmt.Sprintf("%s/hive/%s/%d.parquet", l.root, table, m)}})
						file := l.write(fmt.Sprintf("%s/metadata/m%d.avro", location, m), body)
						listed = append(listed, manifesttest.File{Path: file, Length: max(int64(len(body)), tc.manifestBytes)})
					}
					l.addSnapshot(table, 1, l.write(location+"/metadata/snap-1.avro", manifesttest.List(1, listed)))
				}
				l.twoOldSnapshots()
				l.expect(worker.Expire, "expired 1 snapshot")
				if got := store.counts(); got != tc.want {
					t.Errorf("the reads are %+v, want %+v", got, tc.want)
				}
				v, err := l.log.State()
				l.check(err)
				defer v.Close()
				claims := 0
				for e, err := range state.All[state.Claim](v, state.SpaceRange(state.SpaceClaim)) {
					l.check(err)
					if directory, _ := state.LocationIn(e.Key); directory == l.root+"/hive/"+e.Record.Name {
						claims++
					}
				}
				if claims != tables {
					t.Errorf("%d tables have their claim, want %d", claims, tables)
				}
			})
		})
	}
}
