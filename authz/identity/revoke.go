package identity

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Revoke revokes a key. After Revoke returns, no node accepts the key. An expired key can be revoked too, which prevents its rotation.
//
// Unless force is set, Revoke refuses to revoke the admin key that would stay valid longest; see keepAdmin. Revoke also fails if
// several valid keys have the given name: during a rotation, the caller may mean the old key or the new one.
func (k *Keys) Revoke(ctx context.Context, ch ledger.Change, by authz.Principal, nameOrID string, force bool) (*Key, error) {
	var after Key
	res, err := k.ledger.Transact(ctx, ch.On(state.KeysChangedKey()), func(_ context.Context, p *ledger.Plan) error {
		now := k.now(p.View)
		key, err := keyToRevoke(p, by, nameOrID, now)
		if err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(state.APIKeyKey(key.hash), key.revision))
		if key.Id != nameOrID {
			p.IdempotencyRecord = idempotencyRecordFor(key)
		}
		p.OnApplied(func(res ledger.Result) { after = key.describe(by, now, res.Index) })
		valid := IsValid(key.APIKey, now)
		if p.Nothing = key.RevokedMs != 0 || !valid && key.RotatedMs != 0; p.Nothing {
			return nil
		}
		if valid && !force {
			if err := keepAdmin(p, now, nil, key); err != nil {
				return err
			}
		}
		key.RevokedMs = now
		return key.put(p, "key.revoke")
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil { // a retry of a completed request
		return k.Get(ctx, ledger.Read{}, by, cmp.Or(res.IdempotencyRecord.GetKeyId(), nameOrID))
	}
	return &after, nil
}

func keyToRevoke(p *ledger.Plan, by authz.Principal, nameOrID string, nowMs uint64) (*stored, error) {
	keys, err := findToChange(p, by, nameOrID, nowMs)
	if err != nil {
		return nil, err
	}
	key := keys[0]
	if len(keys) > 1 && IsValid(key.APIKey, nowMs) {
		records := make([]*state.APIKey, len(keys))
		for i, one := range keys {
			records[i] = one.APIKey
		}
		return nil, ambiguous(records)
	}
	if key.Creator != nil && key.Creator.Principal == by.ID { // The creator has seen the secret, and may need to revoke the key after losing it.
		return key, checkPermissions(by, key.Groups, key.Tenant)
	}
	return key, checkTakeover(p, by, key.APIKey)
}

// keepAdmin keeps the cluster from running out of valid admin keys sooner than it would without the change. If removing or replacing the given
// keys would have that effect, keepAdmin returns an error. If keepAdmin allows a change to an admin key, it adds a precondition to the plan:
// no API key may change in the meantime.
func keepAdmin(p *ledger.Plan, nowMs uint64, replacement *state.APIKey, keys ...*stored) error {
	ending := slices.MaxFunc(keys, func(a, b *stored) int { return cmp.Compare(end(a.APIKey), end(b.APIKey)) }).APIKey
	if !slices.Contains(ending.Groups, authz.GroupAdmin) {
		return nil
	}
	rest, err := lastAdminEnd(p.View, nowMs, keys...)
	if err != nil {
		return err
	}
	if replacement != nil {
		rest = max(rest, end(replacement))
	}
	switch {
	case rest >= end(ending):
		_, err := p.RequireUnchanged(state.KeysChangedKey())
		return err
	case rest == 0:
		return ledger.Refuse(ledger.KindKeyRefused, "Refused: %s is the last key of group %s, and nobody could create another one; create one first, or use force", ending.Id, authz.GroupAdmin)
	}
	return ledger.Refuse(ledger.KindKeyRefused, "Refused: no other key of group %s is valid as long as %s, the last of them until %s; create one first, or use force",
		authz.GroupAdmin, ending.Id, state.Time(rest).Format("2006-01-02T15:04:05Z"))
}

// end returns when a key expires, or math.MaxUint64 if it never does.
func end(rec *state.APIKey) uint64 {
	if end := rec.EndedMs(); end != 0 {
		return end
	}
	return math.MaxUint64
}

// lastAdminEnd returns the latest expiry time of the valid admin keys, ignoring the keys in except. It returns 0 if
// there is no such key.
func lastAdminEnd(v *state.View, nowMs uint64, except ...*stored) (last uint64, err error) {
	for e, err := range state.All[state.APIKey](v, state.SpaceRange(state.SpaceAPIKey)) {
		if err != nil {
			return 0, ledger.Unreadable(err)
		}
		rec := e.Record
		excepted := slices.ContainsFunc(except, func(key *stored) bool { return key.Id == rec.Id })
		if !excepted && IsValid(rec, nowMs) && slices.Contains(rec.Groups, authz.GroupAdmin) {
			last = max(last, end(rec))
		}
	}
	return last, nil
}
