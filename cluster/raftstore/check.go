package raftstore

import (
	"errors"
	"fmt"
	"path/filepath"
)

// State is the state machine, which the log and the snapshots must be consistent with.
type State interface {
	// Applied returns the last entry whose effects are in the state.
	Applied() (index, term uint64)
	// NeedsRestore reports whether the state must be restored from the snapshot with this index.
	NeedsRestore(latestSnapshotIndex uint64) bool
}

// Check returns an error if the state machine is inconsistent with the log and the snapshots. The result noRestore is true if the state need
// not be restored from a snapshot.
func (s *Store) Check(machine State) (noRestore bool, err error) {
	first, last, err := s.Log().Bounds()
	if err != nil {
		return false, err
	}
	snapshot, err := s.usable(machine)
	if err != nil {
		return false, fmt.Errorf("cluster: snapshots: %w", err)
	}
	if s.file == salvagedFile {
		return !machine.NeedsRestore(snapshot.index), nil
	}
	if first > snapshot.index+1 {
		return false, fmt.Errorf("%w: %s begins with entry %d, and %s has no undamaged snapshot of what came before; %s",
			ErrLogLost, s.path(), first, filepath.Join(s.dir, snapshotFolder), RepairHint)
	}
	applied, appliedTerm := machine.Applied()
	committed, end := max(applied, s.Committed()), max(last, snapshot.index)
	if committed > end {
		return false, lost(s.path(), "or a snapshot was lost or replaced by an older copy: entry %d was applied, but log and snapshots end at %d", committed, end)
	}
	term, err := s.Term()
	if err != nil {
		return false, err
	}
	if term < appliedTerm {
		return false, s.lostTerm(term, appliedTerm)
	}
	if end == 0 {
		if err := s.resetBootstrap(); err != nil {
			return false, err
		}
	}
	return !machine.NeedsRestore(snapshot.index), nil
}

// usable returns the position of the snapshot that the node will start from; zero if there is none. If the state must be
// restored, usable opens the newest snapshot to verify it, and falls back to the previous snapshot if the newest is damaged.
func (s *Store) usable(machine State) (position, error) {
	for {
		snaps, err := s.snapshots.List()
		if err != nil || len(snaps) == 0 {
			return position{}, err
		}
		newest := position{snaps[0].Term, snaps[0].Index}
		s.opts.Configured(snaps[0].ConfigurationIndex, snaps[0].Configuration.Servers)
		if !machine.NeedsRestore(newest.index) {
			return newest, nil
		}
		_, stream, err := s.snapshots.Open(snaps[0].ID)
		if err == nil {
			return newest, stream.Close()
		}
		if !errors.Is(err, ErrDamaged) {
			return position{}, err
		}
	}
}

// resetBootstrap undoes an interrupted bootstrap. Raft writes the term first, and then the configuration. If only the term
// was written, raft treats the node as a member, and the node could never bootstrap again. Resetting the term is safe,
// because no node votes or leads in bootstrapTerm.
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
