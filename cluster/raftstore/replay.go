package raftstore

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"
)

// Machine is a state machine to which entries and snapshots can be applied. After it has halted, ApplyBatch returns an error as the result of
// an entry.
type Machine interface {
	State
	raft.BatchingFSM
}

// Replay applies the log to the state machine, up to the last entry that is known to be committed. It runs after Check
// and before Start. The state has no write-ahead log, so a crash loses its latest entries, and raft would not reapply
// them until there is a leader.
//
// Raft's RestoreCommittedLogs can't do this in v1.8.0: it skips configuration entries, and blocks forever if there are
// more entries than fit in its queue.
func (s *Store) Replay(ctx context.Context, machine Machine) error {
	snapshots, err := s.snapshots.List()
	if err != nil {
		return fmt.Errorf("cluster: snapshots: %w", err)
	}
	var snapshot uint64
	if len(snapshots) > 0 {
		snapshot = snapshots[0].Index
	}
	if machine.NeedsRestore(snapshot) {
		_, stream, err := s.snapshots.Open(snapshots[0].ID)
		if err == nil {
			err = machine.Restore(stream)
		}
		if err != nil {
			return fmt.Errorf("cluster: restoring the state from %s: %w", s.files.path(snapshots[0].ID, ""), err)
		}
	}
	if s.Committed() >= snapshot+readAheadEntries {
		s.readAhead()
	}
	applied, _ := machine.Applied()
	err = s.Log().Forwards(ctx, max(applied, snapshot)+1, s.Committed(), func(entries []*raft.Log) error {
		for _, response := range machine.ApplyBatch(entries) {
			if err, failed := response.(error); failed {
				return fmt.Errorf("cluster: applying the committed entries again: %w", err)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	applied, term := machine.Applied()
	s.appliedBefore = applied
	// Mark the last applied entry as committed. The state may have been written by an earlier release, which did not record the commit index.
	s.Log().MarkCommitted(&raft.Log{Index: applied, Term: term})
	s.acknowledged.committed.Store(max(s.Committed(), snapshot))
	return nil
}

// readAheadEntries is the minimum number of entries for which it pays off to read the whole log file in advance.
const readAheadEntries = 1000

// readAhead loads the log file into the page cache. Startup reads each entry since the last snapshot, and bbolt
// disables the kernel's read-ahead, so after a reboot each page would need its own disk read. Errors are ignored here,
// because the later reads report them.
func (s *Store) readAhead() {
	if file, err := os.Open(s.path()); err == nil {
		defer file.Close()
		_, _ = io.Copy(io.Discard, file)
	}
}

// replayBatch is how many entries Forwards reads at once.
const replayBatch = 64

// Forwards reads the entries with indexes from first to last. It passes the command and configuration entries among them to
// visit, in batches.
func (l *Log) Forwards(ctx context.Context, first, last uint64, visit func([]*raft.Log) error) error {
	for next := first; next <= last; {
		if err := ctx.Err(); err != nil {
			return err
		}
		var entries []*raft.Log
		for size := 0; next <= last && len(entries) < replayBatch && size < loadBytes; next++ {
			entry := new(raft.Log)
			if err := l.Read(next, entry); err != nil {
				return fmt.Errorf("entry %d of %s: %w", next, l.store.path(), err)
			}
			if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration {
				entries, size = append(entries, entry), size+len(entry.Data)
			}
		}
		if err := visit(entries); err != nil {
			return err
		}
	}
	return nil
}
