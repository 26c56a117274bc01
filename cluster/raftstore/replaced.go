package raftstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// ErrLostChanges is the reason of a node that stops because its leader lacks committed entries.
var ErrLostChanges = errors.New("the cluster has lost acknowledged changes")

// LostChangesPage names the steps after ErrLostChanges.
const LostChangesPage = `see "Acknowledged changes were lost" in the manual`

// checkReplace returns an error, and calls Options.Lost, if a leader must not replace the end of the log from an
// entry on because that entry is committed.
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
		// The log may have entries from before a leader's snapshot that were never committed. If it has the
		// snapshot's last entry, it has no such entries.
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

// checkSnapshot is checkReplace for a leader's snapshot that ends after the last applied entry. Terms never fall within a log,
// so a snapshot with a lower term than that entry belongs to another history.
func (l *Log) checkSnapshot(applied, term uint64) error {
	var entry raft.Log
	// Only a snapshot can repair a log that lacks the entry.
	hasEntry := l.readBelow(largeData, applied, &entry, nil) == nil
	if !hasEntry || entry.Term <= term {
		return nil
	}
	return l.checkReplace(applied)
}
