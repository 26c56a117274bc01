package raftstore

import (
	"errors"
	"fmt"
)

// State is the state machine that log and snapshots must match.
type State interface {
	// Applied returns the last entry whose effects are in the state.
	Applied() (index, term uint64)
	// NeedsRestore reports whether the state must be restored from the snapshot with this index.
	NeedsRestore(latestSnapshotIndex uint64) bool
}

// Check returns an error if the state machine does not match log and snapshots. noRestore
// is set if raft can start without restoring a snapshot.
func (s *Store) Check(machine State) (noRestore bool, err error) {
	first, last, err := s.Log().Bounds()
	if err != nil {
		return false, err
	}
	snapshot, err := s.usable(machine)
	if err != nil {
		return false, fmt.Errorf("cluster: snapshots: %w", err)
	}
	if last == 0 && snapshot == 0 {
		if err := s.resetBootstrap(); err != nil {
			return false, err
		}
	}
	if first > snapshot+1 {
		return false, fmt.Errorf("%w: %s begins with entry %d, and there is no undamaged snapshot of what came before; %s",
			ErrLogLost, s.path(), first, RepairHint)
	}
	s.appliedBefore, _ = machine.Applied()
	if applied := s.appliedBefore; applied > max(last, snapshot) {
		return false, fmt.Errorf("%w: entry %d is applied, but log and snapshots end at %d. "+
			"%s was lost or replaced by an older copy. Put the right one back, or %s", ErrLogLost, applied, max(last, snapshot), s.path(), RepairHint)
	}
	return !machine.NeedsRestore(snapshot), nil
}

// usable returns the index of the snapshot that raft will start from; 0 if there is none.
// If the state must be restored, it opens the snapshot before raft does: otherwise raft
// could silently use an older one.
func (s *Store) usable(machine State) (index uint64, err error) {
	for {
		snaps, err := s.snapshots.List()
		if err != nil || len(snaps) == 0 {
			return 0, err
		}
		index = snaps[0].Index
		s.opts.Configured(snaps[0].ConfigurationIndex, snaps[0].Configuration.Servers)
		if !machine.NeedsRestore(index) {
			return index, nil
		}
		_, stream, err := s.snapshots.Open(snaps[0].ID)
		if err == nil {
			return index, stream.Close()
		}
		if !errors.Is(err, ErrDamaged) {
			return 0, err
		}
	}
}

// resetBootstrap undoes a bootstrap that was interrupted. Raft writes the term and then the
// configuration. With the term alone, it takes the node for a member, and the node could
// never bootstrap again. No node votes or leads in that term, so it can be reset.
func (s *Store) resetBootstrap() error {
	term, err := s.getUint64(keyTerm)
	if errors.Is(err, errNoKey) || err == nil && term != bootstrapTerm {
		return nil
	}
	if err == nil {
		err = (&stable{s}).SetUint64(keyTerm, 0)
	}
	if err != nil {
		return logError(err)
	}
	return nil
}

// AppliedBefore returns the last entry that the state had at Check.
func (s *Store) AppliedBefore() uint64 { return s.appliedBefore }
