package fsm

import (
	"errors"
	"fmt"

	"github.com/zeebo/xxh3"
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
	// fixedSkip is what a restore skips before command.RandomSkipVersion.
	fixedSkip = 1 << 32
)

// revisionsToSkip returns how many revisions the continuation with a random id skips.
func revisionsToSkip(id []byte) uint64 { return leastSkip + xxh3.Hash(id)%skipRange }

// SkipRevisions advances the revision for the recovery with a random id. It changes the state without an entry, so no
// raft instance may use the machine, and other nodes must get the state by a snapshot.
func (m *Machine) SkipRevisions(id []byte) (err error) {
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
	b.pos.revision += revisionsToSkip(id)
	if err := b.writeBookkeeping(); err != nil {
		return fmt.Errorf("fsm: skip revisions: %w", err)
	}
	return m.commit(s, b)
}
