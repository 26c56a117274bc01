package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// Consistency is how current a read must be.
type Consistency uint8

// The consistency levels of a read.
const (
	// Linearizable reads show everything that was acknowledged before they began.
	Linearizable Consistency = iota
	// Bounded reads show every change that was acknowledged more than a given duration before they began.
	Bounded
	// Stale reads show this node's local state. They are refused if this node may have served a newer state earlier.
	Stale
	// Local reads show this node's local state, even if the node may have served a newer state earlier. They are for
	// internal use, such as status, metrics, and work whose result is validated later. Clients can't request them.
	Local
)

// reads gives a node's state to readers. There are two kinds of state:
//
//   - The state that this node has applied (Machine.View). Reading it needs no other node, but the state may be old. Use it only if
//     the result is validated again before it has any effect.
//   - The state that the leader has confirmed to be current (View). If the state only has to be as new as earlier reads on this
//     node, use MonotonicView.
type reads struct {
	life    *lifetime
	machine interface {
		applier
		viewer
	}
	inCluster func() bool
	unsettled func() error
	readIndex func(context.Context) (uint64, error)
	// writes, progress and readyDelay are used to decide whether this node's disk can keep up with the leader.
	writes     *raftstore.Writes
	progress   *catchUp
	readyDelay time.Duration
	checkDisk  func() error

	// confirmed is the latest read index up to which this node has applied the log. pending is a later read index, which this node had not
	// reached yet when the index arrived.
	confirmed, pending atomic.Pointer[readIndex]
}

// readIndex is a log index with a time. The log up to the index contains every change that was acknowledged before that time.
type readIndex struct {
	at    time.Time
	index uint64
}

// View returns the state with the requested consistency. The caller closes the view. A Linearizable read always asks
// the leader for a read index. A Bounded read asks only if the last read index is older than maxStaleness. View returns
// ErrUnavailable if no leader responds before the context ends, or earlier if this node's disk can't keep up.
func (n *Node) View(ctx context.Context, c Consistency, maxStaleness time.Duration) (*state.View, error) {
	return n.reads.view(ctx, c, maxStaleness)
}

func (r *reads) view(ctx context.Context, c Consistency, maxStaleness time.Duration) (*state.View, error) {
	if err := r.life.checkRemoved(); err != nil {
		return nil, err
	}
	switch c {
	case Stale:
		if err := r.unsettled(); err != nil {
			return nil, err
		}
		return r.machine.View()
	case Local:
		return r.machine.View()
	case Bounded:
		if p := r.lastReadIndex(); p != nil && time.Since(p.at) <= maxStaleness {
			return r.machine.View()
		}
	case Linearizable:
	}
	ctx, cancel := r.life.withDeadline(ctx)
	defer cancel()
	start := time.Now()
	index, err := r.readIndex(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.waitApplied(ctx, index); err != nil {
		return nil, err
	}
	r.recordReadIndex(readIndex{start, index})
	return r.machine.View()
}

// MonotonicView returns a state that is at least as new as every earlier read on this node. After a restart, the local state may be older than
// a state that the node has already served. So a member fetches a read index once after each start. All later calls use the local state. The
// caller closes the view.
func (n *Node) MonotonicView(ctx context.Context) (*state.View, error) {
	return n.reads.monotonicView(ctx)
}

func (r *reads) monotonicView(ctx context.Context) (*state.View, error) {
	if r.lastReadIndex() != nil || !r.inCluster() || r.life.isRemoved() {
		return r.machine.View()
	}
	return r.view(ctx, Linearizable, 0)
}

// ReadyForReads returns nil if this node can serve stale reads, else ErrNotReady with the reason. Unauthenticated
// clients can see the reason, so it must not contain file paths.
func (n *Node) ReadyForReads() error {
	if n.draining.Load() || n.broken.Load() || n.life.isRemoved() || n.admission.oldCopy.Load() || !n.InCluster() {
		return n.Ready()
	}
	view, err := n.reads.view(n.life.ctx, Stale, 0)
	if errors.Is(err, ErrUnsettled) {
		return fmt.Errorf("%w: %w", ErrNotReady, ErrUnsettled)
	}
	if err != nil {
		return fmt.Errorf("%w: the state can't be read", ErrNotReady)
	}
	view.Close()
	return nil
}

// CatchUp waits until this node has everything that was acknowledged before the
// call. It returns at once if the node belongs to no cluster, or was removed.
func (n *Node) CatchUp(ctx context.Context) error {
	return n.reads.catchUp(ctx)
}

func (r *reads) catchUp(ctx context.Context) error {
	if !r.inCluster() || r.life.isRemoved() {
		return nil
	}
	view, err := r.view(ctx, Linearizable, 0)
	if err == nil {
		view.Close()
	} else if r.life.isRemoved() {
		return nil
	}
	return err
}

// WaitApplied waits until this node has applied the entry. It returns ErrUnavailable if the context ends or the node is removed. If
// the node's disk fails or is too slow to follow the leader, WaitApplied gives up after ReadyDelay. If the node is only
// partitioned, WaitApplied keeps waiting, because the node catches up as soon as it reconnects.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	return n.reads.waitApplied(ctx, index)
}

func (r *reads) waitApplied(ctx context.Context, index uint64) error {
	if applied, _ := r.machine.Applied(); applied >= index {
		return nil
	}
	began := time.Now()
	defer trace.Begin(ctx, trace.Freshness).End()
	for {
		if err := r.life.checkRemoved(); err != nil {
			return err
		}
		if err := r.checkDisk(); err != nil {
			return fmt.Errorf("%w: entry %d is not applied here: %w", ErrUnavailable, index, err)
		}
		if reason := r.cannotFollow(time.Since(began)); reason != "" {
			return fmt.Errorf("%w: %w: entry %d is not applied here: %s", ErrUnavailable, ErrDisk, index, reason)
		}
		soon, cancel := context.WithTimeout(ctx, r.readyDelay/8)
		err := r.machine.WaitApplied(soon, index)
		ended := soon.Err() != nil && ctx.Err() == nil
		cancel()
		if err == nil {
			return nil
		}
		if !ended {
			return fmt.Errorf("%w: entry %d is not applied here: %w", ErrUnavailable, index, err)
		}
	}
}

// cannotFollow returns why this node's disk can't keep up with the leader; "" if it can. waited is how long the caller
// has waited for an entry, which is a lower bound for this node's lag.
func (r *reads) cannotFollow(waited time.Duration) string {
	if r.writes.Failing() {
		return r.writes.Failed()
	}
	delay := max(waited, r.progress.delay())
	if r.progress.done.Load() && r.writes.TooSlow() && delay > r.readyDelay {
		return "slow disk, " + behindText(delay)
	}
	return ""
}

// CurrentAt returns the last time at which this node's state was known to be current. The state contains every change that
// was acknowledged before that time. The result is zero if the node has not caught up with a leader since its start.
func (n *Node) CurrentAt() time.Time {
	if p := n.reads.lastReadIndex(); p != nil {
		return p.at
	}
	return time.Time{}
}

// lastReadIndex returns the latest read index that this node has applied, or nil if there is none.
func (r *reads) lastReadIndex() *readIndex {
	if p := r.pending.Load(); r.holds(p) {
		r.recordReadIndex(*p)
		r.pending.CompareAndSwap(p, nil)
	}
	if p := r.confirmed.Load(); r.holds(p) {
		return p
	}
	return nil
}

// learn stores a read index as pending until this node has applied the log up to that index. If an earlier index is still pending,
// learn keeps the earlier one. Otherwise a node that always lags slightly would never reach its pending index, and so would never
// confirm one.
func (r *reads) learn(p readIndex) {
	r.progress.learn(p.index)
	r.lastReadIndex()
	r.pending.CompareAndSwap(nil, &p)
}

// holds reports whether the state machine has applied the log up to a read index. It returns false for nil.
func (r *reads) holds(p *readIndex) bool {
	if p == nil {
		return false
	}
	applied, _ := r.machine.Applied()
	return applied >= p.index
}

// recordReadIndex stores a read index, unless a later read index is already stored.
func (r *reads) recordReadIndex(p readIndex) {
	for {
		was := r.confirmed.Load()
		if was != nil && was.at.After(p.at) || r.confirmed.CompareAndSwap(was, &p) {
			return
		}
	}
}
