package raftstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// ErrLostChanges is the error with which a node stops if its leader lacks committed entries.
var ErrLostChanges = errors.New("the cluster has lost acknowledged changes")

// LostChangesPage refers operators to the manual's instructions for ErrLostChanges.
const LostChangesPage = `see "Acknowledged changes were lost" in the manual`

// checkReplace is called before a leader overwrites entries of this node's log. The parameter from is the index of the first such entry. If
// that entry is committed, checkReplace calls Options.Lost and returns an error.
func (l *Log) checkReplace(from uint64) error {
	s := l.store
	applied := s.applied.Load()
	if applied == nil || from > max((*applied)(), s.Committed()) {
		return nil
	}
	snapshots, err := s.snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) > 0 && from <= snapshots[0].Index {
		// After this node has installed a snapshot from the leader, the log may still have older entries that were never committed.
		// The leader may replace such entries. They can exist only if the log does not contain the snapshot's last entry.
		var entry raft.Log
		if err := l.read(snapshots[0].Index, &entry); err != nil && !errors.Is(err, raft.ErrLogNotFound) {
			return err
		}
		if entry.Term != snapshots[0].Term {
			return nil
		}
	}
	err = fmt.Errorf("%w: this node has applied entry %d, and the leader has another one there", ErrLostChanges, from)
	s.opts.Lost(err)
	return err
}

// checkSnapshot is like checkReplace, but it checks a snapshot that the leader has sent. The snapshot ends after this node's last applied
// entry. Terms never decrease within a log. So if the snapshot has a lower term than the last applied entry, the snapshot belongs to a
// diverged log.
func (l *Log) checkSnapshot(applied, term uint64) error {
	var entry raft.Log
	// Accept the snapshot if the entry can't be read, because only a snapshot can repair such a log.
	hasEntry := l.readBelow(largeData, applied, &entry, nil) == nil
	if !hasEntry || entry.Term <= term {
		return nil
	}
	return l.checkReplace(applied)
}
