package fsm

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/state"
)

var _ state.Reader = (*pinnedState)(nil)

// readable returns an error for a key of the machine's internal rows, because those are not encoded as values. Events and
// history are encoded as values, so they can be read.
func readable(key []byte) error {
	if len(key) == 0 || key[0] < byte(state.SpaceEvent) {
		return fmt.Errorf("%w: %x", ErrReservedKey, key)
	}
	return nil
}

// Get returns the value under key.
func (h *pinnedState) Get(key []byte) (value state.Value, ok bool, err error) {
	if err := readable(key); err != nil {
		return value, false, err
	}
	v, err := h.store.recent.read(h.snap, key, h.pos.index)
	if err != nil || v.revision == 0 || !v.live(h.pos.steadyMs) {
		return value, false, err
	}
	return state.Value{Data: v.data, Revision: v.revision}, true, nil
}

// Scan calls fn for each key of the range in order until it returns false.
func (h *pinnedState) Scan(rng state.KeyRange, fn func(key []byte, v state.Value) bool) error {
	if err := readable(rng.Start); err != nil {
		return err
	}
	return scanLive(h.snap, rng.Start, rng.End, h.pos.steadyMs, func(key []byte, v storedValue) bool {
		return fn(key, state.Value{Data: v.data, Revision: v.revision, ExpiresMs: v.expiresMs, Patch: v.patch})
	})
}

// scanLive calls fn for each live value with start <= key < end until it returns false. Key and value are valid only
// during the call.
func scanLive(r pebble.Reader, start, end []byte, nowMs uint64, fn func(key []byte, v storedValue) bool) error {
	if bytes.Compare(start, end) >= 0 {
		return nil
	}
	for row, err := range scan(r, start, end) {
		if err != nil {
			return err
		}
		v, err := parseValue(row.value)
		if err != nil {
			return fmt.Errorf("key %x: %w", row.key, err)
		}
		if v.live(nowMs) && !fn(row.key, v) {
			return nil
		}
	}
	return nil
}
