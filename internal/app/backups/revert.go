package backups

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/ops/backup"
)

var errTwin = errors.New("a copy of this cluster writes to the same backup store; stop the copy, then run floeberg cluster activate")

// recordRevert records that the cluster was reverted to an earlier state. As after a restore, deletions are paused and
// the revision counter skips ahead.
func (s *Store) recordRevert(ctx context.Context, found backup.Revert) error {
	node := s.opts.Node
	for {
		tx, revert, err := s.planRevert(ctx, found)
		if err != nil || tx == nil {
			return err
		}
		result, err := node.Propose(ctx, tx)
		if err != nil {
			return err
		}
		if result.Outcome == command.Applied {
			s.recordedRevert.Store(true)
			s.opts.Logger.Warn(revertWarning(revert))
			return node.WaitApplied(ctx, result.Index)
		}
	}
}

// planRevert returns the transaction that records a revert, or nil if the revert is already recorded.
func (s *Store) planRevert(ctx context.Context, found backup.Revert) (*command.Transaction, *state.Revert, error) {
	v, err := s.opts.Node.View(ctx, cluster.Linearizable, 0)
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	settings, revision, err := v.MaintenanceSettings()
	if err != nil {
		return nil, nil, err
	}
	own, _, err := v.Get(state.ClusterKey())
	switch last := s.revertIn(settings); {
	case err != nil || last.GetFinding() == found.Finding:
		return nil, nil, err
	case last != nil && s.recordedRevert.Load():
		// This process has already recorded a revert, and the machine can't be reverted again without ending the process. So another
		// cluster must be writing to the store. Without this error, the two clusters would keep starting new series of backups forever.
		return nil, nil, errTwin
	}
	settings.Paused = true
	settings.Revert = &state.Revert{
		ClusterId: s.opts.Node.ClusterID(), FoundMs: s.opts.Node.NowMs(), Finding: found.Finding, Index: found.Index, Line: found.Line,
	}
	value, err := state.Encode(settings)
	key := state.MaintenanceSettingsKey()
	return &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(key, revision), command.KeyUnchanged(state.ClusterKey(), own.Revision)},
		// Rewrite the cluster's record with the same value, to change its revision. Deletions that are already planned have that
		// revision as a precondition, so they will fail.
		Writes:        []*command.Write{command.PutValue(key, value), command.PutValue(state.ClusterKey(), append([]byte(nil), own.Data...))},
		SkipRevisions: true,
	}, settings.Revert, err
}

// revertIn returns this cluster's revert record from settings. If there is no such record, or if an operator has activated the cluster after the
// revert, it returns nil. A stored record may have outlived its hold, so revertIn also checks that maintenance is still paused.
func (s *Store) revertIn(settings *state.MaintenanceSettings) *state.Revert {
	if revert := settings.GetRevert(); settings.GetPaused() && revert.GetClusterId() == s.opts.Node.ClusterID() {
		return revert
	}
	return nil
}

// revert returns the revert that is recorded in this node's state. It returns nil if there is none, or if an operator
// has activated the cluster since.
func (s *Store) revert() (*state.Revert, error) {
	v, err := s.opts.Machine.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	settings, _, err := v.MaintenanceSettings()
	return s.revertIn(settings), err
}

// keepsAbandoned reports whether abandoned backups must still be kept. After a revert, the leader starts a new series of backups, and the
// backups of earlier series count as abandoned.
func (s *Store) keepsAbandoned() bool {
	revert, err := s.revert()
	return revert != nil || err != nil
}

// knownRevert returns the recorded revert. If the disk is slow, knownRevert returns the same result as last time, because metrics must not
// wait for the disk.
func (s *Store) knownRevert() *state.Revert {
	revert, _ := s.lastRevert.Get(time.Second, s.revert) // RevertProblems reports a state that can't be read
	return revert
}

var kindReverted = health.Register(health.Kind{
	Code: "cluster-reverted", Severity: health.Critical, Alert: "FloebergReverted",
	Summary: "The catalog was reverted to an earlier state, and lacks changes",
	Runbook: "operations.md#all-machines-were-reverted",
})

// RevertProblems is a health.Check for a revert that no operator has accepted yet.
func (s *Store) RevertProblems(context.Context) ([]health.Problem, error) {
	revert, err := s.revert()
	if revert == nil {
		return nil, err
	}
	return kindReverted.Problems(revertWarning(revert)), err
}

func revertWarning(r *state.Revert) string {
	return fmt.Sprintf(`the cluster was reverted to an earlier state: at %s the backup store had entry %d, which the cluster lacks; `+
		`backups continue in line %d, and deletions are paused; check "floeberg table verify --all-warehouses" and "floeberg key list", `+
		`then end this warning with "floeberg cluster activate"`, state.Time(r.GetFoundMs()).Format(time.RFC3339), r.GetIndex(), r.GetLine())
}
