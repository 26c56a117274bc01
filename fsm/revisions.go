package fsm

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
)

// A restore or a recovery continues an earlier state. The lost history went on from that state too, and so may other
// restores and recoveries, of which the state knows nothing. Clients take equal revisions for equal content, so each
// continuation skips a random number of revisions. These numbers are part of the replicated format.
const (
	// leastSkip is more than any history writes, with its restores before command.RandomSkipVersion.
	leastSkip = 1 << 40
	// skipRange makes it unlikely that two continuations meet. Revisions still stay below 2^53, which every JSON
	// library reads exactly, for more than a hundred skips in a row.
	skipRange = 1 << 46
	// fixedSkip is the skip of a restore before command.RandomSkipVersion.
	fixedSkip = 1 << 32
)

// revisionsToSkip returns how many revisions the continuation with a random id skips.
func revisionsToSkip(id []byte) uint64 { return leastSkip + xxh3.Hash(id)%skipRange }

// SkipRevisions advances the revision for the recovery with a random id. committed is the last revision that a
// majority is known to have had. Values with later ones move too, because the majority may have dropped their entries
// and used these revisions for other changes.
//
// It changes the state without an entry, so no raft instance may use the machine, and other nodes must get the state
// by a snapshot.
func (m *Machine) SkipRevisions(id []byte, committed uint64) (err error) {
	m.applying.Lock()
	defer m.applying.Unlock()
	if err := m.Failure(); err != nil {
		return err
	}
	s, err := m.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	b := newBatch(s, m.pos.Load(), m.nextExpiry)
	defer func() { err = errors.Join(err, b.close()) }()
	b.moved = true
	if err := b.skipRevisions(s.db, committed, id); err != nil {
		return fmt.Errorf("fsm: skip revisions: %w", err)
	}
	return m.commit(s, b)
}

// skipRevisions advances all revisions after one.
func (b *batch) skipRevisions(stored pebble.Reader, after uint64, id []byte) error {
	skip := revisionsToSkip(id)
	for row, err := range scan(stored, []byte{byte(state.SpaceHorizon)}, nil) { // the horizons and all records
		if err != nil {
			return err
		}
		v, err := parseValue(row.value)
		if err != nil {
			return err
		}
		if v.revision <= after {
			continue
		}
		v.revision += skip
		b.value = appendValue(b.value[:0], v)
		if err := b.set(row.key, b.value); err != nil {
			return err
		}
	}
	if b.pos.keepsHistory() {
		if err := b.moveHistory(stored, min(after, b.pos.revision), skip, id); err != nil {
			return err
		}
	}
	b.pos.revision += skip
	return b.writeBookkeeping()
}

// continueAfterRevert advances the revision for the transaction with a random id. Values keep their revisions, because
// clients may have seen them.
func (b *batch) continueAfterRevert(id []byte) error {
	was := b.pos
	b.pos.revision += revisionsToSkip(id)
	return b.continueHistory(was, id)
}
