package fsm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"
	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// keepsHistory reports whether the machine keeps old values and a timeline.
func (m *appliedState) keepsHistory() bool { return m.version >= command.HistoryVersion }

// beginHistory starts the history, with the current state as the oldest readable one. It deletes the events in
// SpaceEvent, which the timeline supersedes.
func (b *batch) beginHistory(id uint64) error {
	b.pos.past = state.History{Oldest: b.pos.revision, OldestMs: b.pos.replicatedMs(), OldestID: id}
	events := state.SpaceRange(state.SpaceEvent)
	return b.deleteRange(&command.Range{Start: events.Start, End: events.End})
}

// writePast stores the state.History record, which says how far back the history reaches. If the record has not changed, writePast does
// nothing. writeBookkeeping calls writePast.
func (b *batch) writePast() error {
	if !b.pos.keepsHistory() || b.before.keepsHistory() && b.pos.past == b.before.past {
		return nil
	}
	if b.before.keepsHistory() {
		b.value = appendPast(b.value[:0], b.before.past)
		b.pos.sum.remove(b.hash.row(pastKey, b.value))
	}
	b.before.past = b.pos.past
	b.value = appendPast(b.value[:0], b.pos.past)
	return b.insert(pastKey, b.value)
}

// retire is called with a stored value that the current transaction replaces or deletes. It copies the value into the
// history if needed, and returns the value's expiry.
func (b *batch) retire(key, raw []byte) (expiresMs uint64, err error) {
	v, err := parseValue(raw)
	if err != nil || !b.pos.keepsHistory() || !state.HasHistory(key) || v.revision == b.pos.revision {
		return v.expiresMs, err
	}
	b.entry.Replaced = append(b.entry.Replaced, key)
	if b.pos.version >= command.PatchesVersion && len(v.data) >= patchFromBytes && v.expiresMs == 0 {
		v.data = bytes.Clone(v.data)
		b.large = append(b.large, retired{key, v})
		return 0, nil
	}
	return v.expiresMs, b.insertOld(key, raw)
}

func (b *batch) insertOld(key, raw []byte) error {
	b.key = state.AppendOldValueKey(b.key[:0], key, b.pos.revision)
	b.entry.OldBytes += uint64(len(b.key) + len(raw))
	return b.insert(b.key, raw)
}

// retired is a value that a transaction has replaced or deleted.
type retired struct {
	key []byte
	storedValue
}

// insertLarge stores a large old value in the history, after all writes of the transaction. If the key has a new value,
// the old value is usually stored as a patch against it.
func (b *batch) insertLarge(old retired) error {
	err := readRow(b.rows, old.key, func(raw []byte) error {
		next, err := parseValue(raw)
		if err != nil || next.expiresMs != 0 {
			return err
		}
		// A read must follow the chain of patches until it finds a full value. The pseudo-random choice below stores
		// full values often enough that a chain costs about as much to read as one full value.
		patch := state.MakePatch(old.data, next.data)
		if xxh3.HashSeed(old.key, b.pos.revision)%uint64(len(old.data)) >= uint64(len(patch)+patchRowBytes) {
			old.data, old.patch = patch, true
		}
		return nil
	})
	if err != nil {
		return err
	}
	return b.insertOld(old.key, appendValue(nil, old.storedValue))
}

// record runs after a transaction's writes and adds its timeline entry. It then deletes old history, as requested by the
// transaction's Shorten and ForgetThrough fields. A transaction without writes has no revision, and so no timeline entry.
func (b *batch) record(t *command.Transaction) error {
	for _, old := range b.large {
		if err := b.insertLarge(old); err != nil {
			return err
		}
	}
	b.large = nil
	if len(t.GetWrites()) > 0 && len(t.GetEvents())+len(b.entry.Replaced) > 0 {
		for _, e := range t.GetEvents() {
			b.entry.Events = append(b.entry.Events, e.GetPayload())
		}
		b.entry.Revision, b.entry.TimeMs, b.entry.ID = b.pos.revision, b.pos.replicatedMs(), entryID(t.GetId())
		if err := b.insertEntry(&b.entry); err != nil {
			return err
		}
	}
	if err := b.shorten(t.GetShorten()); err != nil {
		return err
	}
	return b.forget(t.GetForgetThrough())
}

// entryID returns the id of a timeline entry: the first eight bytes of the transaction's random id.
func entryID(id []byte) uint64 {
	var first [8]byte
	copy(first[:], id)
	return binary.BigEndian.Uint64(first[:])
}

func (b *batch) insertEntry(e *state.TimelineEntry) error {
	b.value = e.Append(appendValue(b.value[:0], storedValue{revision: e.Revision}))
	b.pos.past.Bytes += e.Bytes()
	return b.insert(state.TimelineKey(e.Revision), b.value)
}

// eachEntry calls fn for each timeline entry after a revision, until fn returns false. fn may retain the entries.
func eachEntry(r pebble.Reader, after uint64, fn func(*state.TimelineEntry) (bool, error)) error {
	for row, err := range scan(r, state.TimelineKey(after+1), state.TimelineKey(math.MaxUint64)) {
		if err != nil {
			return err
		}
		e, err := parseEntry(row.value)
		if err != nil {
			return err
		}
		if more, err := fn(e); err != nil || !more {
			return err
		}
	}
	return nil
}

// parseEntry parses a copy of a stored timeline entry.
func parseEntry(raw []byte) (*state.TimelineEntry, error) {
	v, err := parseValue(bytes.Clone(raw))
	if err != nil {
		return nil, err
	}
	e, err := state.ParseTimelineEntry(state.Value{Data: v.data, Revision: v.revision})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return e, nil
}

// forget deletes the oldest timeline entries up to a revision, with their old values. It deletes whole entries, so each
// later state stays readable.
func (b *batch) forget(through uint64) error {
	if through <= b.pos.past.Oldest {
		return nil
	}
	var due []*state.TimelineEntry
	rows := 0
	err := eachEntry(b.rows, b.pos.past.Oldest, func(e *state.TimelineEntry) (bool, error) {
		if e.Revision > through {
			return false, nil
		}
		due, rows = append(due, e), rows+1+len(e.Replaced)
		return rows < forgetRows, nil
	})
	if err != nil {
		return err
	}
	for _, e := range due {
		if err := b.removeEntry(e, nil); err != nil {
			return err
		}
		b.pos.past.Oldest, b.pos.past.OldestMs, b.pos.past.OldestID = e.Revision, e.TimeMs, e.ID
	}
	return b.removePassedHorizons()
}

// removeEntry deletes a timeline entry and its old values. If seen is not nil, it is called with each deleted old
// value.
func (b *batch) removeEntry(e *state.TimelineEntry, seen func(key, raw []byte) error) error {
	for _, key := range e.Replaced {
		err := b.remove(state.AppendOldValueKey(nil, key, e.Revision), func(raw []byte) error {
			if seen == nil {
				return nil
			}
			return seen(key, raw)
		})
		if err != nil {
			return err
		}
	}
	b.pos.past.Bytes -= e.Bytes()
	return b.remove(state.TimelineKey(e.Revision), nil)
}

// continueHistory resumes the history of a restored state. The caller must already have advanced the revision. continueHistory marks the
// skipped revisions as lost. If the restored state has no history, continueHistory begins a new one.
func (b *batch) continueHistory(restored appliedState, id []byte) (err error) {
	switch {
	case !b.pos.keepsHistory():
		return nil
	case restored.keepsHistory():
		err = b.insertEntry(&state.TimelineEntry{Revision: b.pos.revision, TimeMs: b.pos.replicatedMs(), ID: entryID(id), LostFrom: restored.revision + 1})
	default:
		err = b.beginHistory(entryID(id))
	}
	b.pos.past.Continued = b.pos.revision
	return err
}

// moveHistory renumbers the history: it adds skip to each revision greater than the argument after, and marks the
// skipped revisions as lost. Call it before advancing the machine's revision.
func (b *batch) moveHistory(stored pebble.Reader, after, skip uint64, id []byte) error {
	b.pos.past.Continued = b.pos.revision + skip
	gap := &state.TimelineEntry{Revision: after + skip, TimeMs: b.pos.replicatedMs(), ID: entryID(id), LostFrom: after + 1}
	err := eachEntry(stored, after, func(e *state.TimelineEntry) (bool, error) {
		gap.TimeMs = min(gap.TimeMs, e.TimeMs) // times never go back in the timeline
		err := b.removeEntry(e, func(key, raw []byte) error {
			v, err := parseValue(raw)
			if err != nil {
				return err
			}
			if v.revision > after {
				v.revision += skip
			}
			return b.insert(state.AppendOldValueKey(nil, key, e.Revision+skip), appendValue(nil, v))
		})
		if err != nil {
			return false, err
		}
		if e.Revision += skip; e.LostFrom != 0 {
			e.LostFrom += skip
		}
		return true, b.insertEntry(e)
	})
	if err != nil {
		return err
	}
	if b.pos.past.Oldest > after {
		b.pos.past.Oldest += skip
		return nil
	}
	return b.insertEntry(gap)
}
