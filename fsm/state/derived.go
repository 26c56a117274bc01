package state

import (
	"context"
	"maps"
	"slices"
	"sync"
)

const (
	// maxDerivedRows limits the memory of Derived. It is the total number of keys and rows that the cached values may
	// depend on.
	maxDerivedRows = 200_000
	// maxChangedKeys limits how many changed keys are tracked. Beyond it, all cached values are invalidated.
	maxChangedKeys = 50_000
	// keepUnusedMs is how long Refresh keeps a value that nobody asks for.
	keepUnusedMs = 7 * 24 * 3600 * 1000
)

// isTracked reports whether changes to key are reported to Derived. The untracked keyspaces change too often.
func isTracked(key []byte) bool {
	switch Space(key[0]) {
	case SpaceWarehouse, SpaceNamespace, SpaceTable, SpaceLocation, SpaceSharedFolder, SpaceTask, SpaceHistory, SpaceDropped,
		SpaceWaitingPurge, SpaceMaintenance, SpaceRule, SpaceTombstone:
		return true
	}
	return false
}

// Derived caches the results of Derive. A result is invalidated when a key that was read to compute it changes. All
// views of a store share one Derived.
type Derived struct {
	changes changedKeys

	mu     sync.Mutex
	values map[string]*derivedValue
	// The field through is a log index. All key changes up to this index have been checked against the cached values.
	through uint64
	rows    int
}

type derivedValue struct {
	derive func(*View) (any, error)
	usedMs uint64
	// The field value is the cached result. Unless the result is stale, it is valid for the log indexes in [derivedValue.from, Derived.through].
	value any
	from  uint64
	stale bool
	reads []keySpan
	rows  int
}

// Derive calls the function derive on a view, and caches the result under name. A change to any key that the function has read
// invalidates the result. Callers must not change the result. The result must depend only on the name and the view, because
// Refresh calls derive again. A result can include an expired record until the state machine deletes that record.
func Derive[T any](v *View, name string, derive func(*View) (T, error)) (T, error) {
	d := v.Caches.Derived
	if d == nil {
		return derive(v)
	}
	untyped := func(v *View) (any, error) { return derive(v) }
	if value, ok := d.get(v, name, untyped).(T); ok {
		return value, nil
	}
	value, err := d.compute(v, name, &derivedValue{usedMs: v.TimeMs, derive: untyped})
	typed, _ := value.(T)
	return typed, err
}

func (d *Derived) get(v *View, name string, derive func(*View) (any, error)) any {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.advance(v.Index)
	found := d.values[name]
	if found == nil || found.stale || v.Index < found.from {
		return nil
	}
	found.usedMs, found.derive = v.TimeMs, derive // Keep the newest function: an old one could keep replaced services in memory.
	return found.value
}

func (d *Derived) compute(v *View, name string, next *derivedValue) (any, error) {
	recorded, r := *v, &recorder{Reader: v.Reader}
	recorded.Reader, recorded.Caches, recorded.release = r, Caches{}, nil // Disable the caches, which would hide reads from the recorder.
	value, err := next.derive(&recorded)
	next.value, next.from, next.reads, next.rows = value, v.Index, r.reads, r.rows
	d.mu.Lock()
	defer d.mu.Unlock()
	if v.Index == d.through { // Don't cache the result for an older view: the changes since then are no longer known.
		if d.remove(name); err == nil && !r.untracked && d.rows+next.rows <= maxDerivedRows {
			d.values[name], d.rows = next, d.rows+next.rows
		}
	}
	return value, err
}

func (d *Derived) remove(name string) {
	if old := d.values[name]; old != nil {
		d.rows -= old.rows
		delete(d.values, name)
	}
}

// advance processes the key changes up to the given log index. If a change may affect a cached value, advance marks that value as stale. The
// caller holds d.mu.
func (d *Derived) advance(index uint64) {
	if index <= d.through {
		return
	}
	keys, missed := d.changes.take(index)
	incomplete := missed > d.through
	if d.through = max(index, missed); len(keys) == 0 && !incomplete {
		return
	}
	slices.Sort(keys)
	changed := func(s keySpan) bool {
		i, _ := slices.BinarySearch(keys, s.start)
		return i < len(keys) && keys[i] < s.end
	}
	for _, value := range d.values {
		value.stale = value.stale || incomplete || slices.ContainsFunc(value.reads, changed)
	}
}

// Refresh recomputes the stale values ahead of the next request, and evicts values that are no longer used.
func (d *Derived) Refresh(ctx context.Context, v *View) {
	stale := map[string]*derivedValue{}
	d.mu.Lock()
	if len(d.values) > 0 {
		d.advance(v.Index)
	}
	for name, old := range d.values {
		if old.usedMs+keepUnusedMs < v.TimeMs {
			d.remove(name)
		} else if old.stale {
			stale[name] = &derivedValue{derive: old.derive, usedMs: old.usedMs}
		}
	}
	d.mu.Unlock()
	for name, next := range stale {
		if ctx.Err() == nil {
			_, _ = d.compute(v, name, next) // The next request for the value gets the error.
		}
	}
}

// changedKeys collects the keys that the state machine has changed. It has its own lock, so that the state machine
// never waits while Derived checks its cached values.
type changedKeys struct {
	mu sync.Mutex
	// The field last maps each key to the log index of the key's last change. The map is nil until the method take is first called. When the map
	// reaches maxChangedKeys entries, it is reset to nil.
	last map[string]uint64
	// missed is the highest log index of a change that is not recorded in the map.
	missed uint64
}

func (c *changedKeys) add(key []byte, index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || len(c.last) >= maxChangedKeys {
		c.last, c.missed = nil, index
		return
	}
	c.last[string(key)] = index
}

// take returns all changed keys. If a key last changed at or before the given log index, take then forgets that key.
func (c *changedKeys) take(index uint64) (keys []string, missed uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[string]uint64{}
	}
	keys = slices.Collect(maps.Keys(c.last))
	maps.DeleteFunc(c.last, func(_ string, changed uint64) bool { return changed <= index })
	return keys, c.missed
}

// keySpan is a KeyRange that needs less memory.
type keySpan struct{ start, end string }

// recorder is a Reader that records the keys and ranges of its reads.
type recorder struct {
	Reader
	reads     []keySpan
	rows      int
	untracked bool
}

func (r *recorder) Get(key []byte) (Value, bool, error) {
	end := string(key) + "\x00"
	r.note(key, keySpan{end[:len(key)], end})
	return r.Reader.Get(key)
}

func (r *recorder) Scan(keys KeyRange, fn func([]byte, Value) bool) error {
	r.note(keys.Start, keySpan{string(keys.Start), string(keys.End)})
	return r.Reader.Scan(keys, func(key []byte, v Value) bool {
		r.rows++
		return fn(key, v)
	})
}

func (r *recorder) note(first []byte, s keySpan) {
	r.untracked = r.untracked || !isTracked(first)
	if r.rows++; r.rows <= maxDerivedRows {
		r.reads = append(r.reads, s)
	}
}
