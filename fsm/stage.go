package fsm

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// restore builds a new store from the snapshot stream of a restore transaction, and directs the batch's further writes
// to that store. It returns false if the stream is damaged or can't be used.
func (b *batch) restore(t *command.Transaction) (ok bool, err error) {
	next, pos, err := b.staging.buildReplacement(b.rows, b.pos.steadyMs, t.GetRestore())
	if errors.Is(err, ErrBadSnapshot) || errors.Is(err, ErrNewerCommands) {
		// All nodes reject this restore, so they don't diverge. Every node reads the same stream from the state, and finds the same damage. If the
		// stream is too new for one node, the stream is also newer than the command version in use. The other nodes then reject the stream too,
		// because a restore must not raise the command version.
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if pos.version > b.pos.version {
		// A restore must not raise the command version. Only RaiseVersion does that, once all members support the
		// version.
		return false, b.staging.machine.discardStore(next)
	}
	rows, recent := b.rows, b.recent
	b.next, b.rows, b.recent = next, next.db.NewIndexedBatch(), &next.recent
	if decided, _, err := b.findOutcome(t.GetId()); err != nil || decided {
		// Reject a snapshot that already contains this transaction's id. A valid snapshot predates its restore.
		err = errors.Join(err, b.rows.Close(), b.staging.machine.discardStore(next))
		b.next, b.rows, b.recent = nil, rows, recent
		return false, err
	}
	b.before = pos
	b.pos.sum = pos.sum
	skip := uint64(fixedSkip)
	if b.pos.version >= command.RandomSkipVersion {
		skip = revisionsToSkip(t.GetId())
	}
	b.pos.revision = max(b.pos.revision, pos.revision) + skip
	b.pos.events, b.pos.past = pos.events, pos.past
	// Reset nextExpiry, because the expiry index of the new store has not been read yet.
	b.nextExpiry = 0
	err = errors.Join(b.continueTime(pos), b.continueHistory(pos, t.GetId()), b.keepIdentities(rows))
	if e := rows.Close(); e != nil {
		err = errors.Join(err, fmt.Errorf("close batch: %w", e))
	}
	return true, err
}

// keepIdentities copies the outcomes of earlier transactions from the previous state, so that a repeated transaction
// gets its first result.
func (b *batch) keepIdentities(from *pebble.Batch) error {
	expiring := state.SpaceRange(state.SpaceExpiry)
	for row, err := range scan(from, expiring.Start, expiring.End) {
		if err != nil {
			return err
		}
		_, key, err := parseExpiryKey(row.key)
		if err != nil {
			return err
		}
		if len(key) == 0 || key[0] != byte(state.SpaceIdentity) {
			continue
		}
		known, _, err := b.findOutcome(key[1:])
		if err != nil {
			return err
		}
		if known {
			// A snapshot of this same cluster may already contain the outcome.
			continue
		}
		err = readRow(from, key, func(raw []byte) error { return b.insert(key, raw) })
		if err == nil {
			err = b.insert(row.key, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// staging builds a replacement store next to the current one when a batch contains a restore.
type staging struct {
	machine *Machine
	current string
}

// buildReplacement builds the store that will replace the current one. It reads the snapshot stream from the key range
// that r specifies.
func (s staging) buildReplacement(rows *pebble.Batch, nowMs uint64, r *command.Restore) (_ *store, pos appliedState, err error) {
	m := s.machine
	next, stop := iter.Pull2(scan(rows, r.GetStream().GetStart(), r.GetStream().GetEnd()))
	defer stop()
	stream := &valueReader{next: next, nowMs: nowMs}
	header, err := ReadHeader(stream)
	if err != nil {
		return nil, pos, err
	}
	name, err := m.folder.newState(s.current)
	if err != nil {
		return nil, pos, err
	}
	built, pos, err := m.buildStore(name, header, stream)
	if err != nil {
		return nil, pos, errors.Join(err, m.folder.remove(name))
	}
	return built, pos, nil
}

// discardStore releases and removes a store that was built but is not used.
func (m *Machine) discardStore(next *store) error {
	if next == nil {
		return nil
	}
	next.release()
	return m.folder.remove(next.name)
}

// commitRestored atomically switches to the store that a restore transaction has built. After a crash before the switch, the node restarts
// with the old state and replays the log. After a later crash, the node restarts with the new state.
func (m *Machine) commitRestored(old *store, b *batch) error {
	err := b.rows.Commit(pebble.NoSync)
	if err == nil {
		err = b.next.flush()
	}
	if err != nil {
		return errors.Join(fmt.Errorf("fsm: write the restored state: %w", err), m.discardStore(b.next))
	}
	if err := m.folder.setCurrent(b.next.name); err != nil {
		// As in Restore, CURRENT may or may not have changed on disk, so delete neither state directory.
		b.next.release()
		return err
	}
	m.replaceStore(old, b.next, b.pos)
	m.opts.Logger.Info("state restored by an entry of the log", "index", b.pos.index, "term", b.pos.term, "revision", b.pos.revision)
	return nil
}

// valueReader reads the values of live rows as one stream.
type valueReader struct {
	next  func() (row, error, bool)
	nowMs uint64
	rest  []byte
}

// Read implements io.Reader.
func (r *valueReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		row, err, ok := r.next()
		if !ok {
			return 0, io.EOF
		}
		if err != nil {
			return 0, fmt.Errorf("read the stream of a restore: %w", err)
		}
		v, err := parseValue(row.value)
		if err != nil {
			return 0, err
		}
		if v.live(r.nowMs) {
			r.rest = v.data
		}
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
