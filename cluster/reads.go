package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// Consistency is how current a read must be.
type Consistency uint8

// The consistencies.
const (
	// Linearizable reads show everything that was acknowledged before they began.
	Linearizable Consistency = iota
	// Bounded reads show everything that was acknowledged a given time before.
	Bounded
	// Stale reads show the state that this node has.
	Stale
)

// roundTimeout bounds one request for a read index. Readers send another one then.
const roundTimeout = 2 * time.Second

// reads gives a node's state to readers. There are two kinds of state:
//
//   - What this node has applied, by Machine.View. It needs no other node and may be
//     old: use it if the result is checked again before it counts.
//   - What the leader has confirmed to be current, by View, and by Proven if it need
//     not be newer than earlier reads on this node.
type reads struct {
	*peers
	// confirming has the leader prove its leadership, asking has other nodes ask the
	// leader for a read index.
	confirming, asking *rounds
	voters             *voters
	toLeader           *termStream
	proven             atomic.Pointer[proof]
	progress           *catchUp
}

func newReads(p *peers, streams *raftStreams, progress *catchUp) *reads {
	r := &reads{peers: p, progress: progress, toLeader: &termStream{streams: streams}}
	r.voters = &voters{reads: r, known: make(map[raft.Server]*voter)}
	r.confirming = newRounds(roundTimeout, r.confirm)
	r.asking = newRounds(roundTimeout, r.askLeader)
	return r
}

func (r *reads) close() {
	r.asking.close()
	r.confirming.close()
	r.voters.close()
}

// proof is an index that contains everything acknowledged before a moment, and
// that this node has applied.
type proof struct {
	at    time.Time
	index uint64
}

// View returns the state, as current as the consistency says. The caller closes it.
// A Linearizable read asks the leader, and so does a Bounded one if the last answer
// is older than maxStaleness. It returns ErrUnavailable if no leader answers before
// the context ends, and soon if this node can't follow the leader.
func (r *reads) View(ctx context.Context, c Consistency, maxStaleness time.Duration) (*state.View, error) {
	if err := r.checkRemoved(); err != nil {
		return nil, err
	}
	switch c {
	case Stale:
		return r.machine.View()
	case Bounded:
		if p := r.proven.Load(); r.holds(p) && time.Since(p.at) <= maxStaleness {
			return r.machine.View()
		}
	case Linearizable:
	}
	ctx, cancel := r.withDeadline(ctx)
	defer cancel()
	start := time.Now()
	index, err := r.readIndex(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.WaitApplied(ctx, index); err != nil {
		return nil, err
	}
	r.prove(proof{start, index})
	return r.machine.View()
}

// Proven returns a state that has everything that any read on this node has shown. A
// node that was restarted may have shown more than it had on disk, so a member asks
// the leader once after each start. After that, the applied state is enough. The
// caller closes the view.
func (r *reads) Proven(ctx context.Context) (*state.View, error) {
	if r.holds(r.proven.Load()) || !r.InCluster() || r.isRemoved() {
		return r.machine.View()
	}
	return r.View(ctx, Linearizable, 0)
}

// CatchUp waits until this node has everything that was acknowledged before the
// call. It returns at once if the node belongs to no cluster, or was removed.
func (r *reads) CatchUp(ctx context.Context) error {
	if !r.InCluster() || r.isRemoved() {
		return nil
	}
	view, err := r.View(ctx, Linearizable, 0)
	if err != nil {
		return err
	}
	view.Close()
	return nil
}

// WaitApplied waits until this node has applied the entry. It returns ErrUnavailable if the
// context ends. If the node's disk fails or is too slow to follow the leader, it does not wait for
// longer than ReadyDelay. A node that was cut off waits, because it catches up as soon as it returns.
func (r *reads) WaitApplied(ctx context.Context, index uint64) error {
	if applied, _ := r.machine.Applied(); applied >= index {
		return nil
	}
	began := time.Now()
	defer trace.Begin(ctx, trace.Freshness).End()
	for {
		if reason := r.cannotFollow(time.Since(began)); reason != "" {
			return fmt.Errorf("%w: %w: entry %d is not applied here: %s", ErrUnavailable, ErrDisk, index, reason)
		}
		soon, cancel := context.WithTimeout(ctx, r.opts.ReadyDelay/8)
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

// cannotFollow returns why this node's disk keeps it from following the leader; "" if it does not.
// An entry is missing at least since the caller began to wait.
func (r *reads) cannotFollow(waited time.Duration) string {
	if r.writes.Failing() {
		return r.writes.Failed()
	}
	delay := max(waited, r.progress.delay(r.machine))
	if r.progress.done.Load() && r.writes.TooSlow() && delay > r.opts.ReadyDelay {
		return "slow disk, " + behindText(delay)
	}
	return ""
}

// holds reports whether the state still has everything up to a proof; nil means no proof.
func (r *reads) holds(p *proof) bool {
	if p == nil {
		return false
	}
	applied, _ := r.machine.Applied()
	return applied >= p.index
}

// prove remembers a proof unless there is a later one.
func (r *reads) prove(p proof) {
	for {
		was := r.proven.Load()
		if was != nil && was.at.After(p.at) || r.proven.CompareAndSwap(was, &p) {
			return
		}
	}
}

// readIndex returns an index that contains everything acknowledged before the call.
// It waits for a leader until the context ends, unless this node can't learn of one.
func (r *reads) readIndex(ctx context.Context) (uint64, error) {
	defer trace.Begin(ctx, trace.Freshness).End()
	pause := firstPause
	for {
		changed := r.leaderChanged.Next()
		start := time.Now()
		ask := r.asking.join
		if r.raft.State() == raft.Leader {
			ask = func(ctx context.Context) (uint64, error) { return r.leaderIndex(ctx, r.openTerm.Load()) }
		}
		index, err := ask(ctx)
		r.opts.Events.ReadIndex(time.Since(start), err)
		if err == nil {
			return index, nil
		}
		if failed := r.checkLog(); failed != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnavailable, failed)
		}
		if ended := r.pause(ctx, changed, &pause); ended != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
}

// askLeader asks the leader once for a read index.
func (r *reads) askLeader(ctx context.Context) (uint64, error) {
	id, address := r.leader()
	switch id {
	case "":
		return 0, errNoLeader
	case r.opts.ID:
		return 0, errTermNotOpen
	}
	ctx, end := r.caller.WhileLeading(ctx, id)
	defer end()
	if r.knowTermStreams() {
		answer, err := r.toLeader.ask(ctx, id, address, r.raft.CurrentTerm())
		if err == nil && answer.index == 0 {
			err = errNotLeader
		}
		r.clock.heard(answer.nowMs)
		return answer.index, err
	}
	req, resp := &ReadIndexRequest{TimeoutMs: calls.RemainingMs(ctx)}, &ReadIndexResponse{}
	if err := r.caller.Call(ctx, address, pathReadIndex, req, resp); err != nil {
		return 0, err
	}
	if !resp.GetConfirmed() {
		return 0, errNotLeader
	}
	r.clock.heard(resp.GetNowMs())
	return resp.GetIndex(), nil
}

// answerReadIndex answers a node that does not know whether all members have term streams.
func (r *reads) answerReadIndex(ctx context.Context, _ *ReadIndexRequest) (*ReadIndexResponse, error) {
	a := r.answerTerm(ctx, "", r.raft.CurrentTerm())
	return &ReadIndexResponse{Confirmed: a.index > 0, Index: a.index, NowMs: a.nowMs}, nil
}

// leaderIndex returns a read index if this node leads. The askers had the term after the read began. If it is this
// node's, and they are a quorum together, this node asks no others.
func (r *reads) leaderIndex(ctx context.Context, term uint64, askers ...string) (uint64, error) {
	index, err := r.provenIndex(term, func(servers []raft.Server) error {
		if missing(servers, append(askers, r.opts.ID)...) > 0 {
			return errNotLeader
		}
		return nil
	})
	if err == nil {
		return index, nil
	}
	return r.confirming.join(ctx)
}

// confirm asks other voters for a read index.
func (r *reads) confirm(ctx context.Context) (uint64, error) {
	if !r.awaitOpen(ctx) {
		return 0, errNotLeader
	}
	term := r.openTerm.Load()
	return r.provenIndex(term, func(servers []raft.Server) error { return r.voters.confirm(ctx, term, servers) })
}

// provenIndex returns an index that contains everything acknowledged before the call if this node leads in the
// term. A quorum must have the term after the call began, and confirm checks that. DESIGN.md proves each step.
func (r *reads) provenIndex(term uint64, confirm func([]raft.Server) error) (uint64, error) {
	if !r.leadsIn(term) {
		return 0, errNotLeader
	}
	index := r.raft.CommitIndex()
	servers, err := r.servers()
	if err == nil {
		err = confirm(servers)
	}
	if err == nil && !r.leadsIn(term) {
		err = errNotLeader
	}
	return index, err
}
