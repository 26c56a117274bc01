package claims

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
)

// A drop without a tombstone marks its waiting purge with special keys. This file reads those keys, until the migration in package
// catalog has converted the drop and deleted them.

// waitingPurges finds the waiting-purge keys in the given key ranges, and returns each key as a claim. If it finds a key, it must
// scan all drops. Such keys exist only until the migration, so the scan is rare.
func waitingPurges(v *state.View, ranges []state.KeyRange) (found []Claim, _ error) {
	if none, err := v.Empty(state.SpaceRange(state.SpaceWaitingPurge)); err != nil || none {
		return nil, err
	}
	for _, r := range ranges {
		if err := v.Scan(state.WaitingPurges(r), func(key []byte, value state.Value) bool {
			found = append(found, claimAt(key, value.Revision, &state.Claim{}))
			return true
		}); err != nil {
			return nil, err
		}
	}
	if found == nil {
		return nil, nil
	}
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		if err != nil {
			return nil, err
		}
		for _, c := range found {
			if last := len(e.Record.Path) - 1; bytes.Equal(c.TableID, e.Record.Id) {
				c.Warehouse, c.Namespace, c.Name = e.Record.Warehouse, e.Record.Path[:last], e.Record.Path[last]
			}
		}
	}
	return found, nil
}

// hasWaitingKeys reports whether all waiting-purge keys of a dropped table still exist. If one is missing, the purge was canceled.
func hasWaitingKeys(v *state.View, rec *state.Dropped) (bool, error) {
	for _, directory := range rec.PurgeFolders {
		if _, ok, err := v.Get(state.WaitingPurgeKey(directory, rec.Id)); err != nil || !ok {
			return false, err
		}
	}
	return true, nil
}
