package catalog

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// MayTake reports whether the caller may have the folders, and so the files, of a dropped table that waits for its purge. A nil
// function allows nothing.
type MayTake func(*state.Dropped) (bool, error)

// SightingOf returns the sighting of a dropped object.
func SightingOf(rec *state.Dropped) Sighting {
	o := droppedObject(nil, 0, rec)
	return Sighting{Kind: o.kind, Warehouse: rec.Warehouse, Names: []LabelledName{o.name()}, Dropped: true, DroppedBy: rec.Principal}
}

// mayTake allows the folders of the dropped tables that the caller sees.
func (sees Sees) mayTake(rec *state.Dropped) (bool, error) { return sees(SightingOf(rec)) }

// setMayTake lets the plan have the folders of the waiting purges that a check allows, and of those that were called off.
func (p *plan) setMayTake(mayTake MayTake) *plan {
	p.mayTake = mayTake
	p.folders.OnWaitingPurge(func(tableID []byte) (bool, error) {
		rec, err := waitingPurgeOf(p.View, tableID)
		if err != nil || rec == nil || mayTake == nil {
			return rec == nil, err
		}
		return mayTake(rec)
	})
	return p
}

// waitingPurgeOf returns the record of a dropped table if its purge still waits, or nil. The state has no index for this, but
// only a request for such a table's folder gets here, and only keys are compared.
func waitingPurgeOf(v *state.View, tableID []byte) (*state.Dropped, error) {
	var found []byte
	err := v.Scan(state.SpaceRange(state.SpaceDropped), func(key []byte, _ state.Value) bool {
		if bytes.HasSuffix(key, tableID) {
			found = bytes.Clone(key)
		}
		return found == nil
	})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if found == nil {
		return nil, nil
	}
	o, err := findDropped(v, found)
	if err != nil {
		return nil, err
	}
	_, _, exists, err := v.Warehouse(o.dropped.Warehouse)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if created, err := createdAt(v, o.dropped.Warehouse); err != nil || !exists || o.revision < created {
		return nil, err
	}
	if waits, err := purgeWaits(v, o.dropped); err != nil || !waits {
		return nil, err
	}
	return o.dropped, nil
}
