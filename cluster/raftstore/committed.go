package raftstore

import "github.com/hashicorp/raft"

// Committed returns the last entry that this node knows to be committed. The value survives a restart.
func (s *Store) Committed() uint64 { return s.acknowledged.committed.Load() }

// MarkCommitted records that an entry is committed. The state machine's goroutine calls MarkCommitted before applying the entry.
func (l *Log) MarkCommitted(entry *raft.Log) {
	a := &l.store.acknowledged
	if entry.Index > a.committed.Load() {
		a.committed.Store(entry.Index)
		a.raise(func(m *marks) { m.committed = positionOf(entry) })
	}
}

// Uncertain returns the index of the last entry that the state machine may have applied before the restart. If it is certain that the state
// machine applied no entry beyond the index from Store.Committed, the result is 0.
func (s *Store) Uncertain() uint64 { return s.uncertain.index }

// closeMarks records a clean stop in acknowledgedFile. After an earlier crash, the node may still not know whether the entries from
// before that crash were committed; see Uncertain. In that case closeMarks does not set marks.exact.
func (s *Store) closeMarks() error {
	if s.applied.Load() != nil {
		committed := s.Committed()
		err := s.acknowledged.lower(func(m *marks) {
			m.exact = committed >= s.uncertain.index || m.committed.term > s.uncertain.term
		})
		if err != nil {
			s.logger.Warn("recording the commit index failed; the next start is like one after a crash", "error", err)
		}
	}
	return s.acknowledged.close()
}
