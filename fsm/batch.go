package fsm

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// batch collects the changes of several log entries for one write to the store. Transactions read through the batch, so
// they see the writes of earlier transactions in it.
type batch struct {
	rows   *pebble.Batch
	recent *recent
	pos    appliedState
	// The field before holds the version and the counters that are already stored. writeBookkeeping compares them with b.pos, and writes only
	// the changed rows.
	before appliedState
	// marks holds the state's position (log index, term and checksum) after each log entry of the batch.
	marks []position
	// moved is set once the batch has something to commit: a log entry, or the change made by SkipRevisions. heard is set once the batch contains
	// a command, and thus a timestamp from a leader.
	moved, heard bool
	nextExpiry   uint64

	// staging builds a new store for a restore transaction. The field next holds the new store, which receives all rows that are
	// written after the restore.
	staging staging
	next    *store
	// alone is set if the current entry consists of a single restore transaction. Only such an entry may replace the
	// store.
	alone bool

	// entry collects the current transaction's timeline entry, which is the record of that transaction in the history.
	entry state.TimelineEntry
	// large holds the large old values that the current transaction has replaced. They may be stored as patches; see
	// insertLarge.
	large []retired

	hash    hasher
	key     []byte
	value   []byte
	old     []byte
	pending [][]byte
}

func newBatch(s *store, from *appliedState, nextExpiry uint64) *batch {
	return &batch{
		rows:       s.db.NewIndexedBatch(),
		recent:     &s.recent,
		pos:        *from,
		before:     *from,
		nextExpiry: nextExpiry,
	}
}

func (b *batch) close() error {
	if err := b.rows.Close(); err != nil {
		return fmt.Errorf("fsm: close batch: %w", err)
	}
	return nil
}

// applyEntry applies one entry. A nil entry only advances the index.
func (b *batch) applyEntry(index, term uint64, entry *command.Entry) ([]command.Result, error) {
	b.moved = true
	b.pos.index, b.pos.term = index, term
	b.recent.advance(index)
	if entry == nil {
		b.marks = append(b.marks, b.pos.position)
		return nil, nil
	}
	b.alone = entry.Restores()
	results := make([]command.Result, 0, len(entry.GetCommands()))
	for _, c := range entry.GetCommands() {
		b.heard = true
		b.pos.steadyMs = max(b.pos.steadyMs, c.GetTimeMs())
		result := command.Result{Outcome: command.Applied, Revision: b.pos.revision, Index: index}
		switch kind := c.GetKind().(type) {
		case *command.Command_OpenTerm:
		case *command.Command_RaiseVersion:
			if err := b.raiseVersion(kind.RaiseVersion.GetVersion()); err != nil {
				return nil, err
			}
		case *command.Command_Transaction:
			var err error
			if result, err = b.transaction(kind.Transaction); err != nil {
				return nil, err
			}
		default:
			// Decode rejects unknown commands. This catches a new kind without a case here.
			return nil, fmt.Errorf("%w: command %T", command.ErrUnknownCommand, kind)
		}
		results = append(results, result)
	}
	if err := b.sweep(sweepPerCommand * len(results)); err != nil {
		return nil, err
	}
	if err := b.writeBookkeeping(); err != nil {
		return nil, err
	}
	b.marks = append(b.marks, b.pos.position)
	return results, nil
}

func (b *batch) raiseVersion(version uint32) error {
	kept := b.pos.keepsHistory()
	if b.pos.version = max(b.pos.version, version); kept || !b.pos.keepsHistory() {
		return nil
	}
	return b.beginHistory(0)
}

// writeBookkeeping writes the machine's own replicated rows. It runs once per entry, not once per batch. Otherwise the state and
// the checksum after an entry would depend on how the entries were batched.
func (b *batch) writeBookkeeping() error {
	if err := b.writePast(); err != nil {
		return err
	}
	if b.pos.version != b.before.version {
		b.value = appendVersion(b.value[:0], b.pos.version)
		if err := b.set(versionKey, b.value); err != nil {
			return err
		}
		b.before.version = b.pos.version
	}
	if b.pos.counters != b.before.counters {
		if b.before.counters != (counters{}) { // otherwise there is no such row yet
			b.value = b.before.counters.append(b.value[:0])
			b.pos.sum.remove(b.hash.row(countersKey, b.value))
		}
		b.value = b.pos.counters.append(b.value[:0])
		if err := b.insert(countersKey, b.value); err != nil {
			return err
		}
		b.before.counters = b.pos.counters
	}
	return nil
}

// finish adds the state's log position to the batch.
func (b *batch) finish() error {
	b.value = b.pos.position.append(b.value[:0])
	if err := b.rows.Set(positionKey, b.value, nil); err != nil {
		return fmt.Errorf("fsm: write position: %w", err)
	}
	return nil
}

// set writes a row and replaces an existing one.
func (b *batch) set(key, value []byte) error {
	if err := b.subtractFromChecksum(key, nil); err != nil {
		return err
	}
	return b.insert(key, value)
}

// insert writes a row that does not exist yet.
func (b *batch) insert(key, value []byte) error {
	if err := b.rows.Set(key, value, nil); err != nil {
		return fmt.Errorf("write key %x: %w", key, err)
	}
	b.invalidate(key)
	b.pos.sum.add(b.hash.row(key, value))
	return b.recent.wrote(key, value, b.pos.index)
}

// remove deletes a row. A missing row is not an error. If seen is not nil, it is called with the deleted bytes.
func (b *batch) remove(key []byte, seen func(raw []byte) error) error {
	gone := false
	err := b.subtractFromChecksum(key, func(raw []byte) error {
		gone = true
		if seen == nil {
			return nil
		}
		return seen(raw)
	})
	if err != nil || !gone {
		return err
	}
	if err := b.rows.Delete(key, nil); err != nil {
		return fmt.Errorf("delete key %x: %w", key, err)
	}
	b.invalidate(key)
	return b.recent.wrote(key, nil, b.pos.index)
}

func (b *batch) invalidate(key []byte) {
	b.pos.caches.Invalidate(key, b.pos.index)
	if state.AffectsPermissions(key) {
		b.pos.permissionsVersion++
	}
}

// subtractFromChecksum removes the row under a key, if there is one, from the checksum.
func (b *batch) subtractFromChecksum(key []byte, seen func(raw []byte) error) error {
	subtract := func(raw []byte) error {
		b.pos.sum.remove(b.hash.row(key, raw))
		if seen == nil {
			return nil
		}
		return seen(raw)
	}
	v, known := b.recent.get(key, b.pos.index)
	switch {
	case !known:
		return readRow(b.rows, key, subtract)
	case v.revision == 0:
		return nil
	}
	b.old = appendValue(b.old[:0], v)
	return subtract(b.old)
}
