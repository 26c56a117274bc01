package identity

import (
	"context"
	"math"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Revoke revokes a key: after the response, no node accepts it. A key that has ended stays
// as it is. Unless forced, Revoke refuses if the last admin key would end earlier.
func (k *Keys) Revoke(ctx context.Context, ch ledger.Change, by authz.Principal, id string, force bool) (*Key, error) {
	var after Key
	res, err := k.ledger.Transact(ctx, ch.On(state.KeysChangedKey()), func(_ context.Context, p *ledger.Plan) error {
		key, err := find(p.View, by, id)
		if err != nil {
			return err
		}
		if err := checkRights(by, key.Groups, key.Tenant); err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(state.APIKeyKey(key.hash), key.revision))
		now := k.now(p.View)
		p.OnApplied(func(res ledger.Result) { after = key.describe(by, now, res.Index) })
		if p.Nothing = !IsValid(key.APIKey, now); p.Nothing {
			return nil
		}
		if !force {
			if err := keepAdmin(p, now, key.APIKey, nil); err != nil {
				return err
			}
		}
		key.RevokedMs = now
		return key.put(p, "key.revoke")
	})
	if err != nil {
		return nil, err
	}
	if res.Answer != nil { // a repeat
		return k.Get(ctx, ledger.Read{}, by, id)
	}
	return &after, nil
}

// keepAdmin refuses to end a key, or to replace it with another one, if the last admin key
// would end earlier. The plan applies only if no key changes before.
func keepAdmin(p *ledger.Plan, nowMs uint64, ending, replacement *state.APIKey) error {
	if !slices.Contains(ending.Groups, authz.GroupAdmin) {
		return nil
	}
	rest, err := lastAdminEnd(p.View, nowMs, ending.Id)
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

// end returns when a key ends; a key without an end has the latest possible one.
func end(rec *state.APIKey) uint64 {
	if end := rec.EndedMs(); end != 0 {
		return end
	}
	return math.MaxUint64
}

// lastAdminEnd returns when the last valid admin key ends, without regard to one of them.
// It returns 0 if there is none.
func lastAdminEnd(v *state.View, nowMs uint64, except string) (last uint64, err error) {
	for e, err := range state.All[state.APIKey](v, state.SpaceRange(state.SpaceAPIKey)) {
		if err != nil {
			return 0, ledger.Unreadable(err)
		}
		if rec := e.Record; rec.Id != except && IsValid(rec, nowMs) && slices.Contains(rec.Groups, authz.GroupAdmin) {
			last = max(last, end(rec))
		}
	}
	return last, nil
}

// HasAdmin reports whether any admin key is valid at a time.
func HasAdmin(v *state.View, nowMs uint64) (bool, error) {
	last, err := lastAdminEnd(v, max(nowMs, v.TimeMs), "")
	return last != 0, err
}
