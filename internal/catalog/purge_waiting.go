package catalog

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// SightingOf returns the sighting of a dropped object.
func SightingOf(rec *state.Dropped) Sighting {
	o := droppedObject(nil, 0, rec)
	return Sighting{Kind: o.kind, Warehouse: rec.Warehouse, Names: []LabelledName{o.name()}, Dropped: true, DroppedBy: rec.Principal}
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
