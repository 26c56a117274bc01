package ledger

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// Receipt ensures that a delegated change is applied at most once. The transaction that makes the change also writes
// the receipt, with the precondition that the receipt does not exist yet.
type Receipt struct {
	// ID is "" if the change has no receipt.
	ID string
	// DeadlineMs is the latest steady time at which the receipt can be written.
	DeadlineMs uint64
}

// receiptLifetime is how long a receipt can be written if the request's context has no deadline.
const receiptLifetime = 30 * time.Second

// key returns the receipt's key in the state. It can't collide with an Idempotency-Key, which is a UUID.
func (r Receipt) key() []byte { return state.IdempotencyKey("", "receipt "+r.ID) }

// addTo makes a transaction write the receipt. The stored receipt expires only after the transaction's deadline, so a
// duplicate always finds it.
func (r Receipt) addTo(tx *command.Transaction) {
	tx.Preconditions = append(tx.Preconditions, command.KeyAbsent(r.key()))
	tx.Writes = append(tx.Writes, command.PutExpiring(r.key(), nil, r.DeadlineMs+1))
	if tx.DeadlineMs == 0 || r.DeadlineMs < tx.DeadlineMs {
		tx.DeadlineMs = r.DeadlineMs
	}
}

// open reports whether the receipt can still be written.
func (r Receipt) open(v *state.View) bool {
	_, written, err := v.Get(r.key())
	return err == nil && !written && v.Calendar.Steady(v.TimeMs) <= r.DeadlineMs
}

// Delegate hands a change to another node or goroutine, which applies the change through Plan.Join. The function send delivers the change and
// returns the outcome. If the outcome is unknown, Delegate tries to write the change's Receipt itself. This write succeeds only if the change
// was not applied; see withdraw.
//
// The result is a log index at which the state includes the change. If the change was not applied and never will be, the index is 0. The
// caller can then try the change in another way.
func (l *Ledger) Delegate(ctx context.Context, ch Change, send func(Change) *cluster.ProposalResult) (index uint64, err error) {
	if ch.Recorded != nil {
		if err := ch.Recorded(ctx); err != nil {
			return 0, err
		}
	}
	left := receiptLifetime
	if deadline, ok := ctx.Deadline(); ok {
		left = max(time.Until(deadline), 0)
	}
	ch.Receipt = Receipt{ID: rand.Text(), DeadlineMs: l.log.SteadyMs() + uint64(left.Milliseconds())}
	switch result := send(ch); result.GetStatus() {
	case cluster.ProposalResult_STATUS_DECIDED:
		if command.Outcome(result.GetOutcome()) != command.Applied {
			return 0, nil
		}
		l.noteProposed(result.GetIndex())
		l.acknowledged.record(result.GetIndex())
		return result.GetIndex(), nil
	case cluster.ProposalResult_STATUS_NOT_PROPOSED:
		return 0, nil
	case cluster.ProposalResult_STATUS_BUSY:
		return 0, notApplied(cluster.ErrBusy)
	}
	return l.withdraw(ctx, ch.Receipt)
}

// withdraw writes a receipt without its change. If that succeeds, the change can no longer be applied, and withdraw
// returns 0. If the receipt already exists, the change was applied, and withdraw returns a log index that includes the
// change.
func (l *Ledger) withdraw(ctx context.Context, r Receipt) (index uint64, err error) {
	tx := &command.Transaction{}
	r.addTo(tx)
	res, err := l.Propose(ctx, tx)
	switch {
	case err == nil:
		return 0, nil
	case res.Outcome == command.Rejected && res.Failed != command.Malformed:
		l.acknowledged.record(res.Index)
		return res.Index, nil
	}
	return 0, RefuseBecause(KindCommitUnknown, err, "The change may have been proposed and its outcome is unknown")
}

// ProposalResultOf converts the result of Transact into the outcome for the changes that were added with Plan.Join.
func ProposalResultOf(res Result, err error) *cluster.ProposalResult {
	switch {
	case err == nil:
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_DECIDED, Outcome: uint32(command.Applied), Index: res.Index}
	case KindOf(err) == KindCommitUnknown:
		return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_UNKNOWN}
	}
	return &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_NOT_PROPOSED}
}
