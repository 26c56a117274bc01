package catalog

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// indexKey is a lookup key of the historyIndex. It is a hash and may collide, so readers must check that the changes
// they find match their query.
type indexKey uint64

// everyRevision selects all entries of the timeline, also those without a change.
const everyRevision indexKey = 0

func (k indexKey) with(names ...string) indexKey {
	for _, name := range names {
		k = indexKey(xxh3.HashStringSeed(name, uint64(k)))
	}
	return k
}

// changesBelow returns the index key for the changes of objects whose old or new name is at or below path.
func changesBelow(warehouse string, path Path) indexKey {
	return everyRevision.with("changes", warehouse).with(path...)
}

// arrivalsBelow returns the index key for the changes that move an existing object to a name at or below path, such as renames. The
// object may have earlier history under another name.
func arrivalsBelow(warehouse string, path Path) indexKey {
	return everyRevision.with("arrivals", warehouse).with(path...)
}

// changesOf returns the index key for all changes of one object, under any of its names.
func changesOf(subject string) indexKey { return everyRevision.with("object", subject) }

// minIndexEntries is the size that the index must exceed before it is rebuilt to save memory. A smaller index keeps even the entries for
// revisions that were trimmed from history.
const minIndexEntries = 10_000

// historyIndex maps names and objects to the timeline revisions that changed them. Each node keeps its own index in
// memory: the first request builds it, and later requests add the new entries.
type historyIndex struct {
	// lock guards the other fields. It is a channel with one slot instead of a mutex, so that a request can give up waiting.
	lock chan struct{}
	// revisions are ascending. The lists are append-only, so readers may use them after releasing the lock.
	revisions map[indexKey][]uint64
	// through is the last indexed revision. The field "continued" is the revision at which history resumed after the last restore or recovery.
	// If state.History.Continued differs from that field, the index must be rebuilt.
	through, continued uint64
	// builtAt is the log index of the oldest state that this index can serve. An older state may still have timeline entries that this index
	// lacks.
	builtAt uint64
	// bytes is the size of the history that was read.
	bytes uint64
}

func newHistoryIndex() *historyIndex { return &historyIndex{lock: make(chan struct{}, 1)} }

// lists returns for each key its revisions in the range (after, end]. It omits empty lists. Callers must not modify the lists.
func (x *historyIndex) lists(ctx context.Context, v *state.View, after, end uint64, keys ...indexKey) (lists [][]uint64, _ error) {
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if err := x.update(ctx, v); err != nil {
		return nil, err
	}
	for _, key := range keys {
		all := x.revisions[key]
		first, _ := slices.BinarySearch(all, max(after, v.History.Oldest)+1)
		if last, _ := slices.BinarySearch(all, min(end, v.Revision)+1); first < last {
			lists = append(lists, all[first:last:last])
		}
	}
	return lists, nil
}

// since returns, in ascending order, the revisions that are later than the given one and are indexed under any of the
// keys. Callers must not modify the result.
func (x *historyIndex) since(ctx context.Context, v *state.View, after uint64, keys ...indexKey) ([]uint64, error) {
	lists, err := x.lists(ctx, v, after, v.Revision, keys...)
	if len(lists) == 1 {
		return lists[0], nil
	}
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all), err
}

// update indexes the timeline entries of v that are not indexed yet. After an error, the next call resumes at the
// failed entry.
func (x *historyIndex) update(ctx context.Context, v *state.View) error {
	// Rebuild the index if v is older than the state from which the index was built: v may still have entries that this state had
	// trimmed. Also rebuild the index after a restore, which replaces the timeline.
	if x.revisions == nil || v.Index < x.builtAt || v.History.Continued != x.continued || x.isMostlyForgotten(v) {
		x.revisions, x.through, x.bytes = map[indexKey][]uint64{}, 0, 0
		x.continued, x.builtAt = v.History.Continued, v.Index
	}
	if v.Revision <= x.through {
		return nil
	}
	if completeAfter, err := v.CompleteAfter(); err != nil {
		return ledger.Unreadable(err)
	} else if x.through < completeAfter {
		x.builtAt = v.Index
	}
	cluster := *v
	cluster.History.Oldest = 0 // The view may be limited to the history of one warehouse.
	var failed error
	err := cluster.Timeline(x.through, func(e *state.TimelineEntry) bool {
		if failed = ctx.Err(); failed != nil {
			return false
		}
		if failed = x.addEntry(e); failed == nil {
			x.through, x.bytes = e.Revision, x.bytes+e.Bytes()
		}
		return failed == nil
	})
	if err != nil {
		return ledger.Unreadable(err)
	}
	if failed == nil {
		x.through = v.Revision
	}
	return failed
}

// isMostlyForgotten reports whether more than half of the indexed history has been trimmed. The index is then rebuilt, because entries are
// never removed from it one by one.
func (x *historyIndex) isMostlyForgotten(v *state.View) bool {
	return len(x.revisions[everyRevision]) > minIndexEntries && x.bytes > 2*v.History.Bytes
}

func (x *historyIndex) addEntry(e *state.TimelineEntry) error {
	add := func(key indexKey) {
		if list := x.revisions[key]; len(list) == 0 || list[len(list)-1] != e.Revision {
			x.revisions[key] = append(list, e.Revision)
		}
	}
	addLevels := func(key indexKey, path Path) {
		add(key)
		for _, level := range path {
			key = key.with(level)
			add(key)
		}
	}
	add(everyRevision)
	for _, payload := range e.Events {
		event, c := &state.Event{}, Change{}
		if err := state.Decode(state.Value{Data: payload}, event); err != nil {
			return ledger.Unreadable(err)
		}
		if !c.setEvent(event, event.Warehouse) {
			continue
		}
		add(changesOf(c.subject()))
		addLevels(changesBelow(event.Warehouse, nil), c.Path)
		addLevels(changesBelow(event.Warehouse, nil), c.From)
		if c.arrives() {
			addLevels(arrivalsBelow(event.Warehouse, nil), c.Path)
		}
	}
	return nil
}
