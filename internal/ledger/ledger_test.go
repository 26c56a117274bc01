package ledger

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// failingLog is a log that applies each transaction. If err is set, Propose returns err after the transaction was applied.
type failingLog struct {
	*fsmtest.Log
	err error
}

func (l *failingLog) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	res, err := l.Log.Propose(ctx, tx)
	if l.err != nil {
		return command.Result{}, l.err
	}
	return res, err
}

func (l *failingLog) View(context.Context, cluster.Consistency, time.Duration) (*state.View, error) {
	return l.State()
}

// behindLog refuses the first waits, like a node that is far behind.
type behindLog struct {
	*failingLog
	refusals int
}

func (l *behindLog) WaitApplied(ctx context.Context, index uint64) error {
	if l.refusals > 0 {
		l.refusals--
		return cluster.ErrUnavailable
	}
	return l.failingLog.WaitApplied(ctx, index)
}

// WaitApplied keeps waiting on a node that is far behind. A restore relies on this, because a restored state can take long to apply.
func TestWaitAppliedOnANodeThatIsBehind(t *testing.T) {
	t.Parallel()
	log := &behindLog{&failingLog{Log: fsmtest.NewLog(t)}, 2}
	if err := New(log, Options{}).WaitApplied(t.Context(), 0); err != nil || log.refusals != 0 {
		t.Errorf("%d refusals left, %v", log.refusals, err)
	}
	log.refusals = 1000
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := New(log, Options{}).WaitApplied(ctx, 0); !errors.Is(err, cluster.ErrUnavailable) {
		t.Errorf("after the context has ended: %v", err)
	}
}

// Apply returns 0 if a precondition does not hold, and asks for a retry after every error.
func TestApply(t *testing.T) {
	t.Parallel()
	log := &failingLog{Log: fsmtest.NewLog(t)}
	l := New(log, Options{})
	key := state.KeysChangedKey()
	create := func() (uint64, error) {
		return l.Apply(t.Context(), &command.Transaction{
			Preconditions: []*command.Precondition{command.KeyAbsent(key)}, Writes: []*command.Write{command.PutValue(key, nil)},
		})
	}
	if revision, err := create(); revision == 0 || err != nil {
		t.Errorf("got %d, %v", revision, err)
	}
	if revision, err := create(); revision != 0 || err != nil {
		t.Errorf("again: got %d, %v", revision, err)
	}
	log.err = cluster.ErrUnknown
	if _, err := create(); KindOf(err) != KindUnavailable || !errors.Is(err, cluster.ErrUnknown) {
		t.Errorf("got %v", err)
	}
}

// Each error of a proposal maps to the right Kind. Clients use the Kind to decide whether to retry, so a wrong Kind could cause a change to be
// applied twice.
func TestProposalErrors(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		from error
		want Kind
	}{
		{cluster.ErrUnavailable, KindUnavailable},
		{cluster.ErrInvalidTransaction, KindUnavailable},
		{fmt.Errorf("%w: %w", cluster.ErrUnavailable, cluster.ErrRemoved), KindUnavailable},
		{fmt.Errorf("%w: %w", cluster.ErrUnavailable, cluster.ErrDisk), KindUnavailable},
		{cluster.ErrBusy, KindBusy},
		{cluster.ErrUnknown, KindCommitUnknown},
		{cluster.ErrClosed, KindCommitUnknown},
		{context.DeadlineExceeded, KindCommitUnknown},
		{errors.New("never heard of"), KindCommitUnknown},
		// An unknown outcome takes precedence over any other error in the chain.
		{fmt.Errorf("%w: %w", cluster.ErrUnknown, cluster.ErrUnavailable), KindCommitUnknown},
	} {
		got := notApplied(fmt.Errorf("context: %w", tc.from))
		if KindOf(got) != tc.want || !errors.Is(got, tc.from) {
			t.Errorf("%v became %v of kind %s, want %s", tc.from, got, KindOf(got), tc.want)
		}
	}
}

// If the audit record can't be written, the change is not proposed, and its preparations are undone.
func TestNoChangeWithoutItsRecord(t *testing.T) {
	t.Parallel()
	log := &failingLog{Log: fsmtest.NewLog(t)}
	l := New(log, Options{})
	before, key, failure, undone := log.Index(), state.KeysChangedKey(), errors.New("the disk is full"), false
	change := func() (Result, error) {
		ch := Change{Recorded: func(context.Context) error { return failure }}
		return l.Transact(t.Context(), ch, func(_ context.Context, p *Plan) error {
			p.Write(command.PutValue(key, nil))
			p.OnAbandoned(func() { undone = true })
			return nil
		})
	}
	if _, err := change(); !errors.Is(err, failure) || !undone || log.Index() != before {
		t.Errorf("got %v; undone: %v; %d entries", err, undone, log.Index()-before)
	}
	failure = nil
	if res, err := change(); err != nil || res.Revision == 0 {
		t.Errorf("with the record: %+v, %v", res, err)
	}
}

// On data from before the last release, no change is even planned, because a plan may write files.
func TestNoChangeOfOldData(t *testing.T) {
	t.Parallel()
	log := &failingLog{Log: fsmtest.NewLogAt(t, command.OldestWritten-1)}
	log.Put(t, state.ClusterKey(), &state.Cluster{Id: "c1"})
	l, planned := New(log, Options{}), 0
	change := func() error {
		_, err := l.Transact(t.Context(), Change{Key: "k"}, func(_ context.Context, p *Plan) error {
			planned++
			p.Write(command.PutValue(state.KeysChangedKey(), nil))
			return nil
		})
		return err
	}
	if err := change(); KindOf(err) != KindUnavailable || !errors.Is(err, cluster.ErrUpgradeRequired) || planned != 0 {
		t.Errorf("got %v after %d plans", err, planned)
	}
	log.RaiseVersion(t)
	if err := change(); err != nil || planned != 1 {
		t.Errorf("after the upgrade: %v after %d plans", err, planned)
	}
}

// Clients retry an unavailable node, and the console's home page does without history only if it is unsupported.
func TestMissingHistoryIsNoOutage(t *testing.T) {
	t.Parallel()
	log := &failingLog{Log: fsmtest.NewLogAt(t, command.FirstVersion)}
	log.Put(t, state.ClusterKey(), &state.Cluster{Id: "c1"})
	v, err := New(log, Options{}).Local()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if err := RequireHistory(v); KindOf(err) != KindUnsupported {
		t.Errorf("got %v of kind %q", err, KindOf(err))
	}
}

// A node whose own state is old must not refuse a change that the current state allows.
func TestRefusalsComeFromCurrentState(t *testing.T) {
	t.Parallel()
	for _, kind := range []Kind{KindReadOnly, KindNoSuchTable, KindAlreadyExists, KindCommitFailed} {
		l, old := New(&failingLog{Log: fsmtest.NewLog(t)}, Options{}), true
		res, err := l.Transact(t.Context(), Change{}, func(_ context.Context, p *Plan) error {
			if old {
				old = false
				return Refuse(kind, "The old state says no")
			}
			p.Write(command.PutValue(state.KeysChangedKey(), nil))
			return nil
		})
		if err != nil || res.Revision == 0 {
			t.Errorf("%s: got %+v, %v", kind, res, err)
		}
	}
}

// A client deletes its files after a 409. So once a request is refused, a duplicate of that request must never commit.
func TestRefusalAfterManyConflictsIsStored(t *testing.T) {
	t.Parallel()
	l := New(&failingLog{Log: fsmtest.NewLog(t)}, Options{})
	ch, key := Change{Principal: "writer", Key: "once", Fingerprint: []byte("request")}, state.KeysChangedKey()
	for _, precondition := range []*command.Precondition{command.KeyPresent(key), command.KeyAbsent(key)} {
		_, err := l.Transact(t.Context(), ch, func(_ context.Context, p *Plan) error {
			p.Require(precondition)
			p.Write(command.PutValue(key, nil))
			return nil
		})
		if KindOf(err) != KindCommitFailed {
			t.Errorf("with the precondition %v: %v", precondition, err)
		}
	}
}
