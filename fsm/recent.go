package fsm

import (
	"bytes"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/state"
)

// recent caches the current values of some keys of a store, because requests and transactions read the same few records
// repeatedly. Each write to the store also updates the cache.
type recent struct {
	mu     sync.RWMutex
	values map[string]recentValue
	// newest is the index of the last log entry that may have changed values.
	newest uint64
}

// recentValue is a cached value. The field from holds a log index, and the value is valid at that index and all later ones. Revision 0 stands
// for a missing value.
type recentValue struct {
	storedValue
	from uint64
}

const (
	maxRecent      = 8192
	maxRecentBytes = 4 << 10
)

// isRecent reports whether the key belongs to a keyspace that is cached.
func isRecent(key []byte) bool {
	switch state.Space(key[0]) {
	case state.SpaceWarehouse, state.SpaceNamespace, state.SpaceTable, state.SpaceView, state.SpaceLabels,
		state.SpaceLocation, state.SpaceAPIKey, state.SpaceSigningKey, state.SpacePolicySet, state.SpaceWarehouses, state.SpaceHorizon,
		state.SpaceCluster, state.SpaceHistory, state.SpacePurge, state.SpaceRule:
		return true
	}
	return false
}

// get returns the cached value of key as of the given log index. ok is false if the cache has no such value.
func (r *recent) get(key []byte, at uint64) (v storedValue, ok bool) {
	if !isRecent(key) {
		return v, false
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	found, ok := r.values[string(key)]
	return found.storedValue, ok && found.from <= at
}

// read returns the value of key as of the given log index. On a cache miss it reads from rows, which must hold the state at that index.
// Revision 0 stands for a missing value. The caller must not modify the data.
func (r *recent) read(rows pebble.Reader, key []byte, at uint64) (v storedValue, err error) {
	if v, ok := r.get(key, at); ok {
		return v, nil
	}
	err = readRow(rows, key, func(raw []byte) (err error) {
		v, err = parseValue(raw)
		v.data = bytes.Clone(v.data) // the bytes belong to the store
		return err
	})
	if err != nil || !isRecent(key) {
		return v, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if at == r.newest { // otherwise a later entry may have changed it
		r.set(key, v, at)
	}
	return v, nil
}

// advance must be called before an entry changes values.
func (r *recent) advance(index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.newest = index
}

// wrote updates the cache. It must be called after a log entry has changed a row. If the row was deleted, raw is nil.
func (r *recent) wrote(key, raw []byte, index uint64) error {
	if !isRecent(key) {
		return nil
	}
	var v storedValue
	if raw != nil {
		var err error
		if v, err = parseValue(raw); err != nil {
			return err
		}
		v.data = bytes.Clone(v.data)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.set(key, v, index)
	return nil
}

// set replaces a value. r.mu is held.
func (r *recent) set(key []byte, v storedValue, from uint64) {
	if len(v.data) > maxRecentBytes {
		delete(r.values, string(key))
		return
	}
	if len(r.values) >= maxRecent {
		for other := range r.values {
			delete(r.values, other)
			break
		}
	}
	r.values[string(key)] = recentValue{v, from}
}
