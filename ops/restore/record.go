package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// leaseTime is how long a node may be silent before another node can take over its restore.
	leaseTime = 30 * time.Second
	// stepTimeout bounds one step; a leader may have to be elected meanwhile.
	stepTimeout = time.Minute
	// replaceTimeout bounds the last step, in which each node builds its new state.
	replaceTimeout = 30 * time.Minute
)

// record is a local copy of a restore's record in the replicated state. The node that runs the restore holds the copy. A step of
// the restore is applied only if no other node has changed the replicated record.
type record struct {
	ledger *ledger.Ledger

	mu       sync.Mutex
	current  *state.Restore
	revision uint64
	// unsure is set while the outcome of the last step is unknown.
	unsure bool
	// late is set while a step with an unknown outcome may still be applied.
	late bool
}

// step holds the parts of a transaction other than the write of the restore's record.
type step struct {
	preconditions []*command.Precondition
	// refused is returned if one of the preconditions does not hold.
	refused error
	writes  []*command.Write
	restore *command.Restore
	timeout time.Duration // default stepTimeout
	// giveBack ends the lease, so that another node can take over at once.
	giveBack bool
}

// update commits the step s and the restore's record in one transaction. The parameter change is a function that modifies the record before
// the commit. It may be called twice.
func (r *record) update(ctx context.Context, s step, change func(*state.Restore)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.unsure {
		if err := r.reload(ctx); err != nil {
			return err
		}
	}
	late := r.late
	err := r.try(ctx, s, change)
	if late && errors.Is(err, errTakenOver) {
		// Either an earlier step with an unknown outcome was applied just before this step, or another node really has taken over.
		if err := r.reload(ctx); err != nil {
			return err
		}
		return r.try(ctx, s, change)
	}
	return err
}

func (r *record) try(ctx context.Context, s step, change func(*state.Restore)) error {
	next := proto.CloneOf(r.current)
	change(next)
	if next.LeaseMs = 0; underWay(next) && !s.giveBack {
		next.LeaseMs = r.ledger.NowMs() + uint64(leaseTime.Milliseconds())
	}
	value, err := state.Encode(next)
	if err != nil {
		return err
	}
	if s.timeout == 0 {
		s.timeout = stepTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	key := state.RestoreKey()
	result, err := r.ledger.Propose(ctx, &command.Transaction{
		Preconditions: append([]*command.Precondition{command.KeyUnchanged(key, r.revision)}, s.preconditions...),
		// Write the restore's record last, because the other writes may delete that record.
		Writes:  slices.Concat(s.writes, []*command.Write{command.PutValue(key, value)}),
		Restore: s.restore,
	})
	switch {
	case err == nil:
		r.current, r.revision, r.late = next, result.Revision, false
		return r.ledger.WaitApplied(ctx, result.Index)
	case ledger.KindOf(err) == ledger.KindInvalid:
		return errRefused
	case result.Outcome == command.Rejected && result.Failed == 0:
		return errTakenOver
	case result.Outcome == command.Rejected:
		return s.refused
	}
	r.unsure = true
	// The id identifies the restore, so a repeat is safe even if the outcome is unknown.
	return ledger.RefuseBecause(ledger.KindUnavailable, err, "The log did not confirm a step of the restore; repeat the request with the same id")
}

// reload finds out whether a step with an unknown outcome was applied. It returns
// errTakenOver if another node runs the restore now.
func (r *record) reload(ctx context.Context) error {
	v, err := r.ledger.View(ctx, ledger.Read{})
	if err != nil {
		return err
	}
	defer v.Close()
	rec, revision, _, err := v.Restore()
	switch {
	case err != nil:
		return err
	case rec.GetId() != r.current.GetId() || rec.GetNode() != r.current.GetNode():
		return errTakenOver
	}
	r.late = revision == r.revision
	r.current, r.revision, r.unsure = rec, revision, false
	return nil
}

// replaced resolves a last step with an unknown outcome. It reloads the record, and reports whether that step has replaced the state. If the
// outcome was already known, it returns false.
func (r *record) replaced(ctx context.Context) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unsure && r.reload(ctx) == nil && r.current.GetStatus() == state.RestoreStatus_RESTORE_STATUS_CHECKING
}

func underWay(s *state.Restore) bool {
	switch s.GetStatus() {
	case state.RestoreStatus_RESTORE_STATUS_COPYING, state.RestoreStatus_RESTORE_STATUS_CHECKING:
		return true
	default:
		return false
	}
}

// mustBeEmpty are the keyspaces whose records a restore must not delete. Tasks are not among them. A restore discards the cluster's tasks, and
// a running task stops before its next step, because tasks.Attempt.Guard no longer finds its lease.
var mustBeEmpty = []struct {
	space state.Space
	name  string
}{
	{state.SpaceNamespace, "namespaces"},
	{state.SpaceTable, "tables"},
	{state.SpaceView, "views"},
}

// stillEmpty returns the preconditions that the cluster is empty.
func stillEmpty() []*command.Precondition {
	var out []*command.Precondition
	for _, e := range mustBeEmpty {
		r := state.SpaceRange(e.space)
		out = append(out, command.RangeEmpty(r.Start, r.End))
	}
	return out
}

func checkEmpty(v *state.View) error {
	for _, e := range mustBeEmpty {
		empty, err := v.Empty(state.SpaceRange(e.space))
		if err != nil {
			return err
		}
		if !empty {
			return fmt.Errorf("%w: it has %s, which would be lost; restore into a new cluster", ErrNotEmpty, e.name)
		}
	}
	return nil
}
