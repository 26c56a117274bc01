package state

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// HorizonKey returns the key of a warehouse's horizon. A warehouse's history can be shortened by deleting the oldest timeline
// entries of that warehouse alone. The horizon is the newest of these deleted entries, so the remaining history begins there. The
// row's revision is the revision of that entry.
func HorizonKey(warehouse string) []byte { return appendName([]byte{byte(SpaceHorizon)}, warehouse) }

// Horizon encodes the entry as the value of a HorizonKey. The encoding is part of the replicated format:
//
//	time_ms 8 | id 8
func (e *TimelineEntry) Horizon() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, e.TimeMs), e.ID)
}

var errHorizon = errors.New("state: horizon of an unknown layout")

// from returns the history that begins at a warehouse's horizon.
func (h History) from(warehouse string, horizon Value) (History, error) {
	if len(horizon.Data) != 16 {
		return h, errHorizon
	}
	h.Warehouse, h.Oldest = warehouse, horizon.Revision
	h.OldestMs, h.OldestID = binary.BigEndian.Uint64(horizon.Data), binary.BigEndian.Uint64(horizon.Data[8:])
	return h, nil
}

// In returns a view whose History field describes the given warehouse. A warehouse's history may begin later than the cluster's.
// The result is valid as long as v is open, and closing the result closes v.
func (v *View) In(warehouse string) (*View, error) {
	horizon, _, err := v.Get(HorizonKey(warehouse))
	if err != nil || horizon.Revision <= v.History.Oldest {
		return v, err
	}
	in := *v
	in.release = v.Close
	in.History, err = v.History.from(warehouse, horizon)
	return &in, err
}

// Horizons returns a History for each warehouse that has a horizon. The result is sorted by warehouse name, and may include deleted
// warehouses.
func (v *View) Horizons() (all []History, failed error) {
	horizons := SpaceRange(SpaceHorizon)
	err := v.Scan(horizons, func(key []byte, horizon Value) bool {
		name, errName := NameIn(horizons, key)
		h, err := v.History.from(name, horizon)
		all, failed = append(all, h), errors.Join(errName, err)
		return failed == nil
	})
	return all, errors.Join(err, failed)
}

// CompleteAfter returns the revision after which the timeline has the entries of all warehouses.
func (v *View) CompleteAfter() (uint64, error) {
	horizons, err := v.Horizons()
	revision := v.History.Oldest
	for _, h := range horizons {
		revision = max(revision, h.Oldest)
	}
	return revision, err
}

// KeyWarehouse returns the warehouse in the key of a namespace, a table, a view or labels. ok is false for other keys.
func KeyWarehouse(key []byte) (warehouse string, ok bool) {
	switch Space(key[0]) {
	case SpaceNamespace, SpaceTable, SpaceView, SpaceLabels:
		warehouse, _, err := cutName(key[1:])
		return warehouse, err == nil
	}
	return "", false
}

// ForgottenError is the error of a read before the horizon of a warehouse.
type ForgottenError struct{ History History }

// Error implements error.
func (e *ForgottenError) Error() string {
	return fmt.Sprintf("state: the history of warehouse %s begins at revision %d", e.History.Warehouse, e.History.Oldest)
}

// checkHorizon returns a ForgottenError if the history of the key's warehouse no longer reaches back to p.revision.
func (p past) checkHorizon(key []byte) error {
	warehouse, ok := KeyWarehouse(key)
	if !ok {
		return nil
	}
	horizon, _, err := p.present.Get(HorizonKey(warehouse))
	if err != nil || horizon.Revision <= p.revision {
		return err
	}
	h, err := History{}.from(warehouse, horizon)
	if err != nil {
		return err
	}
	return &ForgottenError{h}
}
