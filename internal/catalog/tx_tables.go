package catalog

import (
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CheckNamespace returns a refusal if a namespace does not exist. The top level exists.
func (tx *Tx) CheckNamespace(path Namespace) error {
	if len(path) == 0 {
		return nil
	}
	if err := checkNamespace(path); err != nil {
		return err
	}
	_, _, err := findNamespace(tx.View, tx.Warehouse.Name, path)
	return err
}

// EachTable visits the tables in a namespace and in all below it. Then it visits the dropped ones whose location no later table
// has taken. Of a Dropped it sets only Sighting and Purge.
func (tx *Tx) EachTable(below Namespace, wanted Prefilter, visit func(t *StoredTable, dropped *Dropped) error) error {
	if err := tx.EachLiveTable(below, wanted, func(t *StoredTable) error { return visit(t, nil) }); err != nil {
		return err
	}
	return tx.eachDropped(below, wanted, visit)
}

// EachLiveTable is EachTable without the dropped tables.
func (tx *Tx) EachLiveTable(below Namespace, wanted Prefilter, visit func(*StoredTable) error) (failed error) {
	one := func(key []byte, value state.Value) error {
		_, namespace, name, err := state.TableName(key)
		if err != nil {
			return ledger.Unreadable(err)
		}
		id := Identifier{namespace, name}
		if ok, err := wanted(TableObject, id.Path(), ""); err != nil || !ok {
			return err
		}
		rec := &state.Table{}
		if err := state.Decode(value, rec); err != nil {
			return ledger.Unreadable(err)
		}
		return visit(&StoredTable{Name: id, Record: rec, Key: slices.Clone(key), Revision: value.Revision})
	}
	for _, keys := range state.TablesBelow(tx.Warehouse.Name, below, maxNamespaceDepth) {
		err := tx.View.Scan(keys, func(key []byte, value state.Value) bool {
			failed = one(key, value)
			return failed == nil
		})
		if err != nil {
			return ledger.Unreadable(err)
		}
		if failed != nil {
			return failed
		}
	}
	return nil
}

func (tx *Tx) eachDropped(below Namespace, wanted Prefilter, visit func(*StoredTable, *Dropped) error) error {
	created, err := createdAt(tx.View, tx.Warehouse.Name)
	if err != nil {
		return err
	}
	last := map[string]*object{} // by location, which an unwanted table can take too
	for e, err := range state.All[state.Dropped](tx.View, state.DroppedBelow(tx.Warehouse.Name, state.SpaceTable, below)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Revision < created || len(e.Record.Path) == len(below) {
			continue
		}
		if location := e.Record.GetTable().GetLocation(); last[location] == nil || last[location].revision < e.Revision {
			last[location] = droppedObject(e.Key, e.Revision, e.Record)
		}
	}
	for location, o := range last {
		switch ok, err := wanted(TableObject, o.path, o.dropped.Principal); {
		case err != nil:
			return err
		case !ok:
			delete(last, location)
		}
	}
	locations := slices.Sorted(maps.Keys(last))
	taken, err := tx.Folders.SharedAmong(locations)
	if err != nil {
		return err
	}
	for _, location := range locations {
		if taken[location] {
			continue
		}
		o := last[location]
		d := &Dropped{Sighting: SightingOf(o.dropped)}
		if d.Purge, err = claims.PurgeWaits(tx.View, o.dropped); err != nil {
			return err
		}
		if err := visit(&StoredTable{Name: o.path.Identifier(), Record: o.dropped.GetTable(), Key: o.key, Revision: o.revision, Dropped: true}, d); err != nil {
			return err
		}
	}
	return nil
}
