package ledger

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// findAnswer looks for the answer to an earlier request with the same Idempotency-Key.
// A stored refusal is returned as the error that it was, with found true.
func findAnswer(v *state.View, ch Change) (answer *state.Answer, found bool, err error) {
	answer, found, err = v.Answer(ch.Principal, ch.Key)
	if err != nil {
		return nil, false, Unreadable(err)
	}
	if !found {
		return nil, false, nil
	}
	if !bytes.Equal(answer.Fingerprint, ch.Fingerprint) {
		return nil, true, Refuse(KindKeyReused, "Idempotency-Key %s was used for another request; send a new key", ch.Key)
	}
	if then := answer.WarehouseId; len(then) > 0 && len(ch.warehouseID) > 0 && !bytes.Equal(then, ch.warehouseID) {
		// The answer describes an entity that was deleted with that warehouse.
		return nil, true, Refuse(KindKeyReused, "Idempotency-Key %s was used for a deleted warehouse of the same name; send a new key", ch.Key)
	}
	if f := answer.GetFailure(); f != nil {
		return nil, true, &Error{Kind: Kind(f.Kind), Message: f.Message}
	}
	return answer, true, nil
}

// storeAnswer returns the write that stores an answer, and the precondition that there
// is none yet.
func (l *Ledger) storeAnswer(ch Change, answer *state.Answer) (*command.Precondition, *command.Write, error) {
	if answer == nil {
		answer = &state.Answer{Outcome: &state.Answer_Done{Done: &state.Done{}}}
	}
	key := state.AnswerKey(ch.Principal, ch.Key)
	answer.Fingerprint, answer.WarehouseId = ch.Fingerprint, ch.warehouseID
	data, err := state.Encode(answer)
	if err != nil {
		return nil, nil, err
	}
	expires := l.log.SteadyMs() + uint64(l.opts.AnswerLifetime.Milliseconds())
	return command.KeyAbsent(key), command.PutExpiring(key, data, expires), nil
}

// storeRefusal stores a refusal that the state decided, so that a repeat gets the same
// one even if the state has changed since.
func (l *Ledger) storeRefusal(ctx context.Context, ch Change, refusal error) (Result, next, error) {
	failure := &state.Failure{Kind: string(KindOf(refusal)), Message: MessageOf(refusal)}
	res, n, err := l.propose(ctx, ch, &Plan{Answer: &state.Answer{Outcome: &state.Answer_Failure{Failure: failure}}})
	switch {
	case KindOf(err) == KindCommitUnknown:
		// Only the refusal may have been stored.
		return Result{}, finished, RefuseBecause(KindUnavailable, err, "Nothing was changed; try again")
	case err != nil || n != finished:
		return res, n, err
	}
	return Result{}, finished, refusal
}
