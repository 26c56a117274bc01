package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// proposals sends transactions to the leader, from any node.
type proposals struct {
	self      string
	life      *lifetime
	consensus interface {
		leads() bool
		leader() (id, address string)
		nextChange() <-chan struct{}
		awaitOpen(ctx context.Context) bool
		checkLog() error
		checkDisk() error
		awaitsSuccessor() bool
	}
	clock  *clock
	caller *calls.Caller
	// readIndex requests a read index from the leader. A restarted node learns the cluster time from the response.
	readIndex func(context.Context) (uint64, error)
	// checkSuccessor returns ErrSuperseded if the leader would refuse a transaction because another cluster has
	// replaced this one.
	checkSuccessor func(*command.Transaction) error
	onForward      func(result string, transactions int) // see Events.Forwarded
	tracer         *trace.Tracer
	logger         *slog.Logger

	coalescer *batcher // on the leader: batches proposals into log entries
	forwarder *batcher // on followers: batches proposals into calls to the leader
}

// Propose submits a transaction to the replicated state machine and returns the outcome. It can be called on any node. If the
// transaction has no id, Propose generates one. If the transaction has no deadline, Propose derives one, in steady time, from the
// context.
//
// Propose retries under the same id after elections and broken connections. It gives up when the context ends, or when this node
// can't learn of a leader. The error shows the outcome:
//   - nil: the result is definite.
//   - ErrUnavailable or ErrBusy: the transaction was not applied and never will be.
//   - ErrUnknown: the transaction was proposed, and its outcome is unknown.
//
// Propose does not wait until this node has applied the result; use WaitApplied for that. The caller must not change the
// transaction afterwards, because a delayed attempt may still be sending it.
func (n *Node) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	if err := n.awaitWritable(ctx); err != nil {
		return command.Result{}, err
	}
	return n.proposals.propose(ctx, tx)
}

// ProposeAtAnyVersion is like Propose, but also works on old data. Use it only for a record that reads need, and that has the same
// form in all releases.
func (n *Node) ProposeAtAnyVersion(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	return n.proposals.propose(ctx, tx)
}

// proposeFunc is the type of proposals.propose, through which the cluster writes its own records at any command version.
type proposeFunc func(context.Context, *command.Transaction) (command.Result, error)

func (q *proposals) propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	if err := q.life.checkRemoved(); err != nil {
		return command.Result{}, err
	}
	if err := q.consensus.checkDisk(); err != nil {
		return command.Result{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	ctx, cancel := q.life.withDeadline(ctx)
	defer cancel()
	if q.clock.known() == 0 {
		// This node has not heard from a leader since it started, so it could compute a deadline that has already
		// passed. Requesting a read index also fetches the leader's time.
		if _, err := q.readIndex(ctx); err != nil {
			return command.Result{}, err
		}
	}
	ownDeadline := tx.GetDeadlineMs() == 0
	if err := q.complete(ctx, tx); err != nil {
		return command.Result{}, err
	}
	wait := trace.Begin(ctx, trace.Consensus)
	defer wait.End()
	t := &attempts{proposer: q, tx: tx, ownDeadline: ownDeadline, requestID: RequestID(ctx), span: wait.Span}
	pauses := leaderPauses()
	for {
		changed := q.consensus.nextChange()
		result, done, err := t.next(ctx)
		if done {
			return result, err
		}
		if err := q.checkSuccessor(tx); err != nil {
			return command.Result{}, t.giveUp(err)
		}
		if err := q.consensus.checkLog(); err != nil && (!t.maybeLogged || !q.consensus.awaitsSuccessor()) {
			return command.Result{}, t.giveUp(err)
		}
		if err := q.life.pause(ctx, changed, pauses.Next()); err != nil {
			return command.Result{}, t.giveUp(err)
		}
	}
}

// complete gives a transaction its id and deadline, and validates it.
func (q *proposals) complete(ctx context.Context, tx *command.Transaction) error {
	if len(tx.Id) == 0 {
		tx.Id = make([]byte, command.IDBytes)
		// Read never fails: it ends the process if there is no randomness.
		_, _ = rand.Read(tx.Id)
	}
	if tx.DeadlineMs == 0 {
		tx.DeadlineMs = q.deadline(ctx)
	}
	if err := tx.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidTransaction, err)
	}
	return nil
}

// A transaction's deadline is slightly earlier than the deadline of the caller's context. The margin is a tenth of the remaining time, but at
// most maxMargin. The margin leaves time for a last retry, which learns definitely whether the transaction was applied or has expired.
const (
	marginShare = 10
	maxMargin   = 500 // in milliseconds
)

func (q *proposals) deadline(ctx context.Context) uint64 {
	left := calls.RemainingMs(ctx)
	return q.clock.now() + left - min(left/marginShare, maxMargin)
}

// attempts holds the state of one transaction across retries.
type attempts struct {
	proposer interface {
		submit(ctx context.Context, p *proposal) *ProposalResult
		deadline(ctx context.Context) uint64
	}
	tx        *command.Transaction
	requestID string
	span      *trace.Span
	// ownDeadline is set if the caller gave the transaction no deadline, so that Propose derived one from the context.
	ownDeadline bool
	// maybeLogged is set once an attempt may have put the transaction into a log. From
	// then on only the state machine knows the outcome: a later attempt that fails says
	// nothing about the earlier one.
	maybeLogged bool
}

// next makes one attempt to propose the transaction; done is false if a retry may succeed.
func (t *attempts) next(ctx context.Context) (result command.Result, done bool, err error) {
	p := newProposal(t.tx, t.requestID)
	p.again, p.span = t.maybeLogged, t.span
	proposed := t.proposer.submit(ctx, p)
	switch proposed.GetStatus() {
	case ProposalResult_STATUS_DECIDED:
		result := command.Result{
			Outcome: command.Outcome(proposed.GetOutcome()), Failed: int(proposed.GetFailed()),
			Revision: proposed.GetRevision(), Index: proposed.GetIndex(),
		}
		if result.Outcome == command.Forgotten && t.maybeLogged {
			// The state machine forgets a transaction's id some time after the transaction's deadline. This retry arrived later than that, so it
			// can't find out whether an earlier attempt was applied.
			return command.Result{}, true, fmt.Errorf("%w: the retry arrived long after the deadline", ErrUnknown)
		}
		if result.Outcome == command.Forgotten {
			result.Outcome = command.Expired // there was no earlier attempt
		}
		if result.Outcome == command.Expired && t.renewDeadline(ctx) {
			return command.Result{}, false, nil
		}
		return result, true, nil
	case ProposalResult_STATUS_BUSY:
		if !t.maybeLogged {
			return command.Result{}, true, ErrBusy
		}
	case ProposalResult_STATUS_LATE:
		if !t.renewDeadline(ctx) {
			return command.Result{}, true, t.giveUp(context.DeadlineExceeded)
		}
	case ProposalResult_STATUS_INVALID:
		if !t.maybeLogged {
			return command.Result{}, true, ErrInvalidTransaction
		}
	case ProposalResult_STATUS_NOT_PROPOSED:
	default:
		t.maybeLogged = true
	}
	return command.Result{}, false, nil
}

// renewDeadline recomputes the transaction's deadline from the context, and reports whether it did. This is safe only if the transaction was
// never appended to a log. A renewal is needed because the transaction's deadline can pass before the context ends. The transaction's deadline
// is measured on the cluster's clock (steady time), which can jump forward slightly to follow the clocks of most nodes.
func (t *attempts) renewDeadline(ctx context.Context) bool {
	if !t.ownDeadline || t.maybeLogged || ctx.Err() != nil {
		return false
	}
	t.tx.DeadlineMs = t.proposer.deadline(ctx)
	return true
}

func (t *attempts) giveUp(cause error) error {
	if t.maybeLogged {
		return fmt.Errorf("%w: %w", ErrUnknown, cause)
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, cause)
}

// submit hands a proposal to the leader, which may be this node.
func (q *proposals) submit(ctx context.Context, p *proposal) *ProposalResult {
	if q.consensus.leads() {
		return q.coalescer.submit(ctx, p)
	}
	id, _ := q.consensus.leader()
	if id == "" || id == q.self {
		return resultWith(ProposalResult_STATUS_NOT_PROPOSED)
	}
	return q.forwarder.submit(ctx, p)
}

// forward sends a batch of proposals to the leader.
func (q *proposals) forward(batch []*proposal) {
	id, address := q.consensus.leader()
	if id == "" || id == q.self {
		finishAll(batch, ProposalResult_STATUS_NOT_PROPOSED)
		return
	}
	// The call's timeout is the latest deadline in the batch, plus time for the response. A caller whose context ends
	// earlier does not wait for the call.
	now := q.clock.now()
	longest := now
	req := &ProposeRequest{Proposals: make([]*Proposal, len(batch))}
	for i, p := range batch {
		req.Proposals[i] = &Proposal{Transaction: p.tx, RequestId: p.requestID, Again: p.again, Traceparent: p.span.Header()}
		longest = max(longest, p.tx.GetDeadlineMs())
	}
	ctx, cancel := calls.Within(q.life.ctx, longest-now+uint64(roundTimeout.Milliseconds()))
	defer cancel()
	ctx, end := q.caller.WhileLeadingTimed(ctx, id)
	defer end()
	req.TimeoutMs = calls.RemainingMs(ctx)
	resp := &ProposeResponse{}
	err := q.caller.Call(ctx, address, pathPropose, req, resp)
	q.forwarded(batch, resp, err)
}

// forwarded delivers the leader's results for a forwarded batch to the waiting callers.
func (q *proposals) forwarded(batch []*proposal, resp *ProposeResponse, err error) {
	switch {
	case errors.Is(err, calls.ErrNotDialled):
		q.onForward("broken", len(batch))
		q.logger.Debug("leader not reached; proposals not sent", "error", err)
		finishAll(batch, ProposalResult_STATUS_NOT_PROPOSED)
		return
	case err != nil || len(resp.GetResults()) != len(batch):
		q.onForward("broken", len(batch))
		q.logger.Debug("no response to proposals; the leader may have them", "error", err)
		finishAll(batch, ProposalResult_STATUS_UNKNOWN)
		return
	}
	q.clock.heard(resp.GetNowMs())
	result := "ok"
	for i, p := range batch {
		v := resp.GetResults()[i]
		switch v.GetStatus() {
		case ProposalResult_STATUS_NOT_PROPOSED:
			result = "not_leader"
		case ProposalResult_STATUS_BUSY:
			result = "busy"
		}
		p.done <- v
	}
	q.onForward(result, len(batch))
}

// handlePropose enqueues the proposals that another node has forwarded, and returns their results.
func (q *proposals) handlePropose(ctx context.Context, req *ProposeRequest) (*ProposeResponse, error) {
	ctx, cancel := calls.Within(ctx, req.GetTimeoutMs())
	defer cancel()
	results := make([]*ProposalResult, len(req.GetProposals()))
	if !q.consensus.awaitOpen(ctx) {
		for i := range results {
			results[i] = resultWith(ProposalResult_STATUS_NOT_PROPOSED)
		}
		return &ProposeResponse{Results: results, NowMs: q.clock.known()}, nil
	}
	queued := make([]*proposal, len(results))
	for i, in := range req.GetProposals() {
		p := newProposal(in.GetTransaction(), in.GetRequestId())
		p.again = in.GetAgain()
		if parent := in.GetTraceparent(); parent != "" {
			p.span = q.tracer.Begin("propose", parent)
		}
		if p.tx == nil || p.tx.Validate() != nil {
			results[i] = resultWith(ProposalResult_STATUS_INVALID)
			continue
		}
		if !q.coalescer.enqueue(p) {
			results[i] = resultWith(ProposalResult_STATUS_BUSY)
			continue
		}
		queued[i] = p
	}
	for i, p := range queued {
		if p != nil {
			results[i] = q.coalescer.await(ctx, p)
			p.span.End()
		}
	}
	return &ProposeResponse{Results: results, NowMs: q.clock.known()}, nil
}
