package identity

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RepairTimes treats keys that were created or rotated in the future as if that happened now, so that they end in time.
func (k *Keys) RepairTimes(ctx context.Context) (int, error) {
	return ledger.RepairTimes(ctx, k.ledger, state.SpaceRange(state.SpaceAPIKey), func(p *ledger.Plan, e state.Entry[*state.APIKey], now uint64) error {
		rec := e.Record
		setMs := max(rec.CreatedMs, rec.RotatedMs) // when its end was set
		if !ledger.InFuture(max(setMs, rec.RevokedMs), now) {
			return nil
		}
		if rec.ExpiresMs > setMs && setMs > now {
			rec.ExpiresMs -= setMs - now
		}
		rec.CreatedMs, rec.RotatedMs, rec.RevokedMs = min(rec.CreatedMs, now), min(rec.RotatedMs, now), min(rec.RevokedMs, now)
		writes, err := (&stored{APIKey: rec, hash: e.Key[1:]}).writes(p.View.Calendar)
		p.Write(writes...)
		return err
	})
}
