package catalog

import (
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

// EachTable visits the tables in a namespace and in all below it. Then it visits the dropped ones that wait for their purge,
// each with its sighting.
func (tx *Tx) EachTable(below Namespace, visit func(t *StoredTable, dropped *Sighting) error) error {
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
	return tx.eachWaitingPurge(below, visit)
}

func (tx *Tx) eachWaitingPurge(below Namespace, visit func(*StoredTable, *Sighting) error) error {
	created, err := createdAt(tx.View, tx.Warehouse.Name)
	if err != nil {
		return err
	}
	for e, err := range state.All[state.Dropped](tx.View, state.DroppedBelow(tx.Warehouse.Name, state.SpaceTable, below)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Revision < created || len(e.Record.Path) == len(below) {
			continue
		}
		d, err := describeDropped(tx.View, droppedObject(e.Key, e.Revision, e.Record))
		if err != nil {
			return err
		}
		if !d.Purge {
			continue
		}
		// A table that has taken the location ends the purge.
		taken, err := tx.Folders.IsShared(d.Location, nil)
		if err == nil && !taken {
			err = visit(&StoredTable{Name: Path(e.Record.Path).Identifier(), Record: e.Record.GetTable(), Key: e.Key, Revision: e.Revision, Dropped: true}, &d.Sighting)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
