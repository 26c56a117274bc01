package catalog

import (
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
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
// has taken.
func (tx *Tx) EachTable(below Namespace, visit func(t *StoredTable, dropped *Dropped) error) error {
	for e, err := range state.All[state.Table](tx.View, state.TablesIn(tx.Warehouse.Name)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		_, namespace, name, err := state.TableName(e.Key)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if len(namespace) < len(below) || !slices.Equal(namespace[:len(below)], below) {
			continue
		}
		if err := visit(&StoredTable{Name: Identifier{namespace, name}, Record: e.Record, Key: e.Key, Revision: e.Revision}, nil); err != nil {
			return err
		}
	}
	return tx.eachDropped(below, visit)
}

func (tx *Tx) eachDropped(below Namespace, visit func(*StoredTable, *Dropped) error) error {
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
	for _, location := range slices.Sorted(maps.Keys(last)) {
		o := last[location]
		d, err := describeDropped(tx.View, o)
		if err != nil {
			return err
		}
		taken, err := tx.Folders.IsShared(d.Location, nil)
		if err == nil && !taken {
			err = visit(&StoredTable{Name: o.path.Identifier(), Record: o.dropped.GetTable(), Key: o.key, Revision: o.revision, Dropped: true}, d)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
