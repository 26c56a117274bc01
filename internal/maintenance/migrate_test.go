package maintenance_test

import (
	"cmp"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// storeDropsWithoutTombstones stores each dropped table in the form that has no tombstone and no claims, but keys for its waiting purge.
func (l *lake) storeDropsWithoutTombstones() {
	l.t.Helper()
	v, err := l.log.State()
	l.check(err)
	defer v.Close()
	var drops []state.Entry[*state.Dropped]
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		l.check(err)
		drops = append(drops, e)
	}
	slices.SortFunc(drops, func(a, b state.Entry[*state.Dropped]) int { return cmp.Compare(a.Revision, b.Revision) })
	for _, e := range drops {
		e.Record.HasTombstone = false
		l.log.Put(l.t, e.Key, e.Record)
		l.log.Delete(l.t, state.TombstoneKey(e.Record.Warehouse, e.Record.Id))
		l.log.Delete(l.t, state.ClaimKey(e.Record.GetTable().Location, e.Record.Id))
		for _, folder := range e.Record.PurgeFolders {
			l.log.PutBytes(l.t, state.WaitingPurgeKey(folder, e.Record.Id), nil)
		}
	}
}

func TestPurgeWaitsForTheMigrationOfItsDrop(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = uint64(day.Milliseconds()) })
		s := l.overwrite("")
		l.try(l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("t"), true))
		l.storeDropsWithoutTombstones()
		l.trimAfter(30 * day)
		if !l.exists(s.data) {
			t.Fatal("the table was purged before its drop was converted")
		}
		l.changeWarehouse(func(w *state.Warehouse) { w.ReadOnly = true })
		l.check(l.cat.History.MigrateDrops(t.Context()))
		l.changeWarehouse(func(w *state.Warehouse) { w.ReadOnly = false })
		l.trimAfter(day)
		if l.exists(s.data) {
			t.Error("the table was not purged after the migration")
		}
	})
}

// After the restore of an old backup, a drop may be overdue before the migration has run.
func TestDropDoesNotExpireBeforeItsMigration(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		l.dropPlainly()
		l.storeDropsWithoutTombstones()
		l.trimAfter(30 * day)
		l.check(l.cat.History.MigrateDrops(t.Context()))
		l.trimAfter(day)
		if list := l.reclaimable(); len(list) != 1 || list[0].Exempt == "" {
			t.Errorf("reclaim lists %+v, want one table that is exempt", list)
		}
	})
}

func TestReclaimSparesAConvertedUnregisterOfTrino(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		s := l.overwrite("")
		l.try(l.cat.DropTable(t.Context(), ledger.Change{Principal: "trino", Permissions: asTrino{}}, "", ident("t"), false))
		l.storeDropsWithoutTombstones()
		l.check(l.cat.History.MigrateDrops(t.Context()))
		l.trimAfter(30 * day)
		l.reclaimAll()
		if !l.exists(s.data) {
			t.Error("reclaim has deleted the files of a table that Trino has unregistered")
		}
	})
}

func TestReclaimSparesAnEarlierDropOfAConvertedTable(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		s := l.overwrite("")
		last, _ := l.load()
		l.dropPlainly()
		l.try(l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation}))
		l.try(l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident("t")))
		l.storeDropsWithoutTombstones()
		l.check(l.cat.History.MigrateDrops(t.Context()))
		l.trimAfter(30 * day)
		l.reclaimAll()
		if !l.exists(s.data) {
			t.Error("reclaim has deleted the files of an unregistered table")
		}
	})
}
