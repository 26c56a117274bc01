// Package ledger reads and changes the replicated state for all use cases. It retries after conflicts, replays the
// stored response for repeated requests, and turns errors of the cluster into refusals for clients. DESIGN.md explains
// the rules.
package ledger

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

// Log is the replicated log and the state that it leads to: a *cluster.Node, or a fake
// in tests.
type Log interface {
	// Propose appends a transaction to the log and returns its outcome.
	Propose(ctx context.Context, tx *command.Transaction) (command.Result, error)
	// View returns the state with the requested consistency. The caller closes it.
	View(ctx context.Context, c cluster.Consistency, maxStaleness time.Duration) (*state.View, error)
	// WaitApplied returns once this node has applied the log up to index. It returns
	// cluster.ErrUnavailable soon if the node is far behind.
	WaitApplied(ctx context.Context, index uint64) error
	// SteadyMs returns the current steady time, which is the clock for the expiry of stored values. Calendar returns the mapping between steady
	// time and replicated time in this node's state.
	SteadyMs() uint64
	Calendar() calendar.Calendar
	// LeapMs returns the time that the nodes' clocks show, if they have jumped away from replicated time. Otherwise it returns 0.
	LeapMs() uint64
}

// Options configure a Ledger.
type Options struct {
	// IdempotencyLifetime is how long an Idempotency-Key is remembered. Default 30 minutes.
	IdempotencyLifetime time.Duration
	// MaxWaiters limits how many changes of one entity may be queued on this node. Default 256.
	MaxWaiters int
	// MaxChangeBytes limits the size of a transaction to fit the nodes' memory. With 0, only MaxTransactionBytes
	// applies. A transaction of this size must fit into the log's queue of proposals.
	MaxChangeBytes int
	// Conflict is called each time another change invalidates a proposal. Optional.
	Conflict func()
	// RequestLock sends a request to HandleLock on the leader, and Leads reports whether this node is the leader.
	// Without them, the changes of a busy entity are serialized only on this node.
	RequestLock func(ctx context.Context, request []byte) (response []byte, err error)
	Leads       func() bool
}

// Ledger reads and changes the replicated state. It is safe for concurrent use.
type Ledger struct {
	log  Log
	opts Options

	queues            *Queues // one queue per entity
	idempotencyQueues *Queues // one queue per Idempotency-Key
	locks             *entityLocks
	lockQueue         *lockQueue

	// proposed is the log index of this node's latest proposal. Each change is planned on a state that includes this
	// index, so that a client's consecutive changes on one node don't conflict with each other.
	proposed atomic.Uint64
	// acknowledged is the newest change that this node has acknowledged. Reads wait for this change, so that a client that stays on one node
	// sees its own writes.
	acknowledged acknowledged
	// synced is set after the first linearizable read. Before that, a restarted node's cluster time may still be the
	// time at which it stopped.
	synced atomic.Bool
}

// New makes a ledger over a log.
func New(log Log, opts Options) *Ledger {
	if opts.IdempotencyLifetime == 0 {
		opts.IdempotencyLifetime = 30 * time.Minute
	}
	if opts.MaxWaiters == 0 {
		opts.MaxWaiters = 256
	}
	l := &Ledger{
		log: log, opts: opts, queues: NewQueues(opts.MaxWaiters), idempotencyQueues: NewQueues(opts.MaxWaiters),
		lockQueue: &lockQueue{queues: NewQueues(opts.MaxWaiters), held: map[string]func(){}},
	}
	l.locks = &entityLocks{send: l.sendLockRequest, busy: make(map[string]*busyEntity)}
	return l
}

// Read says how current a read must be. The zero value is linearizable.
type Read struct {
	Consistency cluster.Consistency
	// MaxStaleness is the greatest age of a bounded read.
	MaxStaleness time.Duration
	// Revision selects an earlier state; 0 is the present. See state.View.At.
	Revision uint64
}

// local selects a read of this node's state, which may be out of date.
var local = Read{Consistency: cluster.Local}

// View returns the state with the requested consistency, or a refusal. A bounded read also includes all changes that
// this node has acknowledged. The caller closes the view.
func (l *Ledger) View(ctx context.Context, read Read) (v *state.View, err error) {
	if read.Revision != 0 {
		return l.pastView(ctx, read)
	}
	if last := l.acknowledged.newest.Load(); last != nil && read.Consistency == cluster.Bounded {
		err = l.log.WaitApplied(ctx, last.index)
	}
	if err == nil {
		v, err = l.log.View(ctx, read.Consistency, read.MaxStaleness)
	}
	switch {
	case errors.Is(err, cluster.ErrRemoved):
		return nil, RefuseBecause(KindUnavailable, err, "This node was removed from its cluster; ask another one")
	case errors.Is(err, cluster.ErrDiskHangs):
		return nil, RefuseBecause(KindUnavailable, err, "This node's disk hangs; ask another node")
	case errors.Is(err, cluster.ErrDisk):
		return nil, RefuseBecause(KindUnavailable, err, "This node's disk is full or too slow; ask another node")
	case errors.Is(err, cluster.ErrUnsettled):
		return nil, RefuseBecause(KindUnavailable, err, "Since its start this node may lack data that it has shown before, so it waits for a leader; ask another node")
	case err != nil && (read.Consistency == cluster.Stale || read.Consistency == cluster.Local):
		return nil, Unreadable(err)
	case err != nil:
		return nil, RefuseBecause(KindUnavailable, err, "The catalog can't prove that its state is current; try again")
	}
	if read.Consistency == cluster.Linearizable {
		l.synced.Store(true)
	}
	return v, nil
}

// Local returns the state of this node, which may be behind. It does not wait. The
// caller closes it.
func (l *Ledger) Local() (*state.View, error) { return l.View(context.Background(), local) }

// appliedPoll is how long WaitApplied pauses before it retries after cluster.ErrUnavailable.
const appliedPoll = 100 * time.Millisecond

// WaitApplied returns once this node has applied the log up to index. Unlike Log.WaitApplied, it keeps waiting if the node is far
// behind, because a restored state takes long to apply. It gives up if the context ends or the disk hangs.
func (l *Ledger) WaitApplied(ctx context.Context, index uint64) error {
	for {
		err := l.log.WaitApplied(ctx, index)
		if !errors.Is(err, cluster.ErrUnavailable) || errors.Is(err, cluster.ErrDiskHangs) || ctx.Err() != nil {
			return err
		}
		backoff.Sleep(ctx, appliedPoll)
	}
}

// Propose appends one transaction to the log. The error is nil if it was applied.
// The kind of a refusal says more:
//
//   - KindCommitFailed: a precondition did not hold (Result.Failed says which), or the
//     deadline had passed. It was not applied and never will be.
//   - KindInvalid: the transaction is malformed.
//   - KindBusy, KindUnavailable: it was not proposed; a retry is safe.
//   - KindCommitUnknown: it may have been applied, or may be later.
//
// Use Transact unless the caller keeps track of the record's revision itself.
func (l *Ledger) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	res, err := l.log.Propose(ctx, tx)
	if err != nil {
		return res, notApplied(err)
	}
	l.noteProposed(res.Index)
	switch {
	case res.Outcome == command.Applied:
		return res, nil
	case res.Outcome == command.Rejected && res.Failed == command.Malformed:
		return res, Refuse(KindInvalid, "The change can't be written to the log: the state machine rejects its form")
	case res.Outcome == command.Rejected, res.Outcome == command.Expired:
		return res, Refuse(KindCommitFailed, "Another change came first; nothing was changed")
	}
	return res, Refuse(KindCommitUnknown, "The change was proposed, and its outcome was forgotten")
}

// RequireWritable refuses a change while the view's data is too old for this release; see command.OldestWritten.
func RequireWritable(v *state.View) error {
	if err := cluster.CheckWritable(v); err != nil {
		return notApplied(err)
	}
	return nil
}

// Apply proposes a transaction that is safe to repeat, and waits until this node has
// applied it. It returns the revision of the written records, or 0 if a precondition
// did not hold. Every error is of KindUnavailable: try again.
func (l *Ledger) Apply(ctx context.Context, tx *command.Transaction) (revision uint64, err error) {
	res, err := l.Propose(ctx, tx)
	if err == nil {
		revision = res.Revision
	} else if KindOf(err) == KindUnavailable && refusesChanges(err) {
		return 0, err
	} else if res.Outcome != command.Rejected || res.Failed == command.Malformed {
		return 0, RefuseBecause(KindUnavailable, err, "The log did not confirm the change in time; try again")
	}
	if err := l.log.WaitApplied(ctx, res.Index); err != nil {
		return 0, RefuseBecause(KindUnavailable, err, "This node is behind the log; try again")
	}
	return revision, nil
}

// refusesChanges reports whether the cluster takes no changes until an operator acts.
func refusesChanges(err error) bool {
	return errors.Is(err, cluster.ErrSuperseded) || errors.Is(err, cluster.ErrUpgradeRequired)
}

const supersededText = "This cluster takes no changes, because another cluster was restored from its backup or recovered from one of its nodes; nothing was changed. " +
	"Use that cluster, or keep this one: floeberg cluster status has the steps"

// notApplied converts the error of a proposal into a refusal. A refusal says "nothing was changed" only if the error guarantees it,
// because clients retry after such a refusal. Every other error becomes KindCommitUnknown.
func notApplied(err error) error {
	switch {
	case errors.Is(err, cluster.ErrUnknown):
	case errors.Is(err, cluster.ErrUnavailable) && errors.Is(err, cluster.ErrRemoved):
		return RefuseBecause(KindUnavailable, err, "This node was removed from its cluster and nothing was changed; ask another one")
	case errors.Is(err, cluster.ErrUnavailable) && errors.Is(err, cluster.ErrDiskHangs):
		return RefuseBecause(KindUnavailable, err, "This node's disk hangs and nothing was changed; ask another node")
	case errors.Is(err, cluster.ErrUnavailable) && errors.Is(err, cluster.ErrDisk):
		return RefuseBecause(KindUnavailable, err, "This node's disk is full or too slow and nothing was changed; ask another node")
	case errors.Is(err, cluster.ErrUnavailable) && errors.Is(err, cluster.ErrSuperseded):
		return RefuseBecause(KindUnavailable, err, supersededText)
	case errors.Is(err, cluster.ErrUpgradeRequired):
		return RefuseBecause(KindUnavailable, err, "Nothing was changed: %s", cluster.ErrUpgradeRequired)
	case errors.Is(err, cluster.ErrBusy):
		return RefuseBecause(KindBusy, err, "Too many changes are waiting; nothing was changed, try again")
	case errors.Is(err, cluster.ErrUnavailable), errors.Is(err, cluster.ErrInvalidTransaction):
		return RefuseBecause(KindUnavailable, err, "There is no leader to take the change; nothing was changed, try again")
	}
	return RefuseBecause(KindCommitUnknown, err, "The change was proposed and its outcome is unknown")
}

func (l *Ledger) noteProposed(index uint64) {
	for {
		old := l.proposed.Load()
		if index <= old || l.proposed.CompareAndSwap(old, index) {
			return
		}
	}
}
