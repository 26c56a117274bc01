package identity

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RepairTimes corrects the API keys and signing keys whose creation or rotation time is in the future. It moves their times back, so
// that the keys and their tokens expire on schedule.
func (k *Keys) RepairTimes(ctx context.Context) (int, error) {
	keys, errKeys := ledger.RepairTimes(ctx, k.ledger, state.SpaceRange(state.SpaceAPIKey), repairKey)
	signers, errSigners := ledger.RepairTimes(ctx, k.ledger, state.SpaceRange(state.SpaceSigningKey), repairSigningKey)
	return keys + signers, errors.Join(errKeys, errSigners)
}

func repairKey(p *ledger.Plan, e state.Entry[*state.APIKey], now uint64) error {
	rec := e.Record
	setMs := max(rec.CreatedMs, rec.RotatedMs) // when its end was set
	if !ledger.InFuture(max(setMs, rec.RevokedMs), now) {
		return nil
	}
	if rec.ExpiresMs > setMs && setMs > now {
		// Work out how far the replicated time was set back. The record's storage expiry (e.ExpiresMs) is in steady time, which never jumps. So
		// Calendar.Time converts that expiry to a time that has moved back with the replicated time. The expiry inside the record (KeptUntilMs)
		// has not moved. The difference between the two expiries is the size of the jump.
		kept := rec.KeptUntilMs()
		back := max(setMs-now, kept-min(p.View.Calendar.Time(e.ExpiresMs), kept))
		rec.ExpiresMs -= min(back, rec.ExpiresMs-1)
	}
	rec.CreatedMs, rec.RotatedMs, rec.RevokedMs = min(rec.CreatedMs, now), min(rec.RotatedMs, now), min(rec.RevokedMs, now)
	writes, err := (&stored{APIKey: rec, hash: e.Key[1:]}).writes(p.View.Calendar)
	p.Write(writes...)
	return err
}

// repairSigningKey repairs a signing key whose creation time is in the future: the key now expires after one more token lifetime.
// The node that owns the key has already switched to a new key.
func repairSigningKey(p *ledger.Plan, e state.Entry[*state.SigningKey], now uint64) error {
	rec := e.Record
	if !ledger.InFuture(rec.CreatedMs, now) {
		return nil
	}
	rec.CreatedMs, rec.ExpiresMs = now, now+authn.TokenLifetimeMs(rec)
	return p.PutExpiring(e.Key, rec, rec.ExpiresMs)
}
