package fsm

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
)

// A restore or a recovery continues from an earlier state. Other histories can continue from the same state: the history that
// was lost, and other restores or recoveries that this cluster knows nothing about. Clients assume that equal revisions mean
// equal content, so these histories must not share revisions. Each restore or recovery therefore skips a random number of
// revisions. These constants are part of the replicated format.
const (
	// leastSkip is the minimum number of revisions to skip. No history uses this many revisions, even if it includes old restores. Before
	// command.RandomSkipVersion, each restore skipped fixedSkip revisions.
	leastSkip = 1 << 40
	// skipRange is the range of a skip's random part. It is so large that two histories that continue from the same state are unlikely to share
	// revisions. Even after a hundred skips, revisions stay below 2^53, so every JSON library reads them exactly.
	skipRange = 1 << 46
	// fixedSkip is the skip of a restore before command.RandomSkipVersion.
	fixedSkip = 1 << 32
)

// revisionsToSkip returns how many revisions a restore or a recovery skips. The number is derived from the random id of that restore or
// recovery.
func revisionsToSkip(id []byte) uint64 { return leastSkip + xxh3.Hash(id)%skipRange }

// SkipRevisions advances the revision during a recovery, by an amount derived from the random id. The argument committed is the
// last revision that is known to have reached a quorum. Values with later revisions are renumbered by the same amount, because
// the old cluster may have discarded those entries and reused their revisions for other changes.
//
// SkipRevisions changes the state without a log entry. So no raft instance may be using the machine, and other nodes must get the
// state from a snapshot.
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

// skipRevisions adds a skip, derived from id, to every revision that is greater than the given one. It advances the current
// revision by the same amount.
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

// continueAfterRevert advances the revision by an amount derived from the transaction's random id. Existing values keep
// their revisions, because clients may have seen them.
func (b *batch) continueAfterRevert(id []byte) error {
	was := b.pos
	b.pos.revision += revisionsToSkip(id)
	return b.continueHistory(was, id)
}
