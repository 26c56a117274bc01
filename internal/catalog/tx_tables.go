package catalog

import (
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CheckNamespace returns a refusal if a namespace does not exist. The empty path, which is the top level, always
// exists.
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

// EachTable visits the tables in a namespace and its descendants, and then the dropped tables that EachDroppedTable
// visits.
func (tx *Tx) EachTable(below Namespace, visit func(t *StoredTable, dropped *Dropped) error) error {
	for _, keys := range state.TablesBelow(tx.Warehouse.Name, below, maxNamespaceDepth) {
		if err := EachTableIn(tx.View, keys, func(t *StoredTable) error { return visit(t, nil) }); err != nil {
			return err
		}
	}
	return tx.EachDroppedTable(below, visit)
}

// EachTableIn visits the tables in a range of keys.
func EachTableIn(v *state.View, keys state.KeyRange, visit func(*StoredTable) error) error {
	for e, err := range state.All[state.Table](v, keys) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		_, namespace, name, err := state.TableName(e.Key)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if err := visit(&StoredTable{Name: Identifier{namespace, name}, Record: e.Record, Key: e.Key, Revision: e.Revision}); err != nil {
			return err
		}
	}
	return nil
}

// EachDroppedTable visits the dropped tables below a namespace, except those whose location a later table has
// taken. It sets only the fields ObjectVersion and Purge of each Dropped.
func (tx *Tx) EachDroppedTable(below Namespace, visit func(*StoredTable, *Dropped) error) error {
	created, err := createdAt(tx.View, tx.Warehouse.Name)
	if err != nil {
		return err
	}
	last := map[string]*object{} // by location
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
		d := &Dropped{ObjectVersion: ObjectVersionOf(o.dropped)}
		if d.Purge, err = claims.PurgeWaits(tx.View, o.dropped); err != nil {
			return err
		}
		if err := visit(&StoredTable{Name: o.path.Identifier(), Record: o.dropped.GetTable(), Key: o.key, Revision: o.revision, Dropped: true}, d); err != nil {
			return err
		}
	}
	return nil
}
