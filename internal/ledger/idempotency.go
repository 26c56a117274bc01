package ledger

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// findIdempotencyRecord looks for the record of an earlier request with the same Idempotency-Key. A stored refusal is
// returned as the original error, with found true.
func findIdempotencyRecord(v *state.View, ch Change) (record *state.IdempotencyRecord, found bool, err error) {
	record, found, err = v.IdempotencyRecord(ch.Principal, ch.Key)
	if err != nil {
		return nil, false, Unreadable(err)
	}
	if !found {
		return nil, false, nil
	}
	if !bytes.Equal(record.Fingerprint, ch.Fingerprint) {
		return nil, true, Refuse(KindKeyReused, "Idempotency-Key %s was used for another request; send a new key", ch.Key)
	}
	if then := record.WarehouseId; len(then) > 0 && len(ch.warehouseID) > 0 && !bytes.Equal(then, ch.warehouseID) {
		// The record was stored for an earlier warehouse of the same name. The entity that the record describes was deleted with that warehouse.
		return nil, true, Refuse(KindKeyReused, "Idempotency-Key %s was used for a deleted warehouse of the same name; send a new key", ch.Key)
	}
	if f := record.GetFailure(); f != nil {
		return nil, true, &Error{Kind: Kind(f.Kind), Message: f.Message}
	}
	return record, true, nil
}

// storeIdempotencyRecord returns the write that stores an idempotency record, and the precondition that there is none
// yet.
func (l *Ledger) storeIdempotencyRecord(ch Change, record *state.IdempotencyRecord) (*command.Precondition, *command.Write, error) {
	if record == nil {
		record = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Done{Done: &state.Done{}}}
	}
	key := state.IdempotencyKey(ch.Principal, ch.Key)
	record.Fingerprint, record.WarehouseId = ch.Fingerprint, ch.warehouseID
	data, err := state.Encode(record)
	if err != nil {
		return nil, nil, err
	}
	expires := l.log.SteadyMs() + uint64(l.opts.IdempotencyLifetime.Milliseconds())
	return command.KeyAbsent(key), command.PutExpiring(key, data, expires), nil
}

// storeRefusal stores a state-dependent refusal under the request's Idempotency-Key. A retry then gets the same
// refusal, even if the state has changed since.
func (l *Ledger) storeRefusal(ctx context.Context, ch Change, refusal error) (Result, next, error) {
	failure := &state.Failure{Kind: string(KindOf(refusal)), Message: MessageOf(refusal)}
	res, n, err := l.propose(ctx, ch, &Plan{IdempotencyRecord: &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Failure{Failure: failure}}})
	switch {
	case KindOf(err) == KindCommitUnknown:
		// The proposal contained only the refusal, so the change itself was certainly not applied.
		return Result{}, finished, RefuseBecause(KindUnavailable, err, "Nothing was changed; try again")
	case err != nil || n != finished:
		return res, n, err
	}
	return Result{}, finished, refusal
}
