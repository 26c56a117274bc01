package fsm

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// shorten deletes timeline entries of one warehouse. It moves the warehouse's horizon, the point at which its history begins,
// to the newest deleted entry.
func (b *batch) shorten(s *command.Shorten) error {
	var newest *state.TimelineEntry
	for _, revision := range s.GetRevisions() {
		var e *state.TimelineEntry
		err := readRow(b.rows, state.TimelineKey(revision), func(raw []byte) (err error) {
			e, err = parseEntry(raw)
			return err
		})
		if err != nil {
			return err
		}
		if e == nil || e.LostFrom != 0 { // All warehouses need the mark of a restore.
			continue
		}
		if err := b.removeEntry(e, nil); err != nil {
			return err
		}
		if newest == nil || e.Revision > newest.Revision {
			newest = e
		}
	}
	if newest == nil {
		return nil
	}
	key := state.HorizonKey(s.GetWarehouse())
	if horizon, _, err := b.revision(key); err != nil || horizon > newest.Revision {
		return err
	}
	// Store the horizon as the row's revision, so that a recovery renumbers it like any other revision.
	return b.set(key, appendValue(nil, storedValue{revision: newest.Revision, data: newest.Horizon()}))
}

// removePassedHorizons deletes the horizons that are no longer needed. A horizon marks the start of one warehouse's history. It is no longer
// needed once the cluster's history starts at the same revision or later.
func (b *batch) removePassedHorizons() error {
	var passed [][]byte
	horizons := state.SpaceRange(state.SpaceHorizon)
	err := scanLive(b.rows, horizons.Start, horizons.End, b.pos.steadyMs, func(key []byte, v storedValue) bool {
		if v.revision <= b.pos.past.Oldest {
			passed = append(passed, bytes.Clone(key))
		}
		return true
	})
	for _, key := range passed {
		if err == nil {
			err = b.remove(key, nil)
		}
	}
	return err
}
