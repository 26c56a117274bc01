package identity

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Update is a request to change the groups of a key.
type Update struct {
	// Groups replaces the key's groups, unless it is nil. It can't be combined with Add or Remove.
	Groups      []string
	Add, Remove []string
	// Force accepts group names that look like a typing error. It also allows removing the group admin from a key, even if the cluster then runs
	// out of valid admin keys sooner.
	Force bool
}

// Updated is a key after an update.
type Updated struct {
	Key
	// Before is the key before the update. It is nil in the response to a retry.
	Before *Key
	// Warnings are messages about the update to show to the caller.
	Warnings []string
}

// Update changes the groups of a key. During a rotation the principal has further valid keys, and Update changes their groups too.
// A token always has the current groups of its key. So after Update returns, no node grants the permissions of the old groups.
func (k *Keys) Update(ctx context.Context, ch ledger.Change, by authz.Principal, nameOrID string, q Update) (*Updated, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	var out Updated
	res, err := k.ledger.Transact(ctx, ch.On(state.KeysChangedKey()), func(_ context.Context, p *ledger.Plan) error {
		now := k.now(p.View)
		keys, err := keysToUpdate(p, by, nameOrID, now)
		if err != nil {
			return err
		}
		key := keys[0]
		groups, warnings, err := q.apply(key.Groups)
		if err != nil {
			return err
		}
		if err := checkPermissions(by, groups, key.Tenant); err != nil {
			return err
		}
		if !q.Force && !slices.Contains(groups, authz.GroupAdmin) {
			if err := keepAdmin(p, now, nil, keys...); err != nil {
				return err
			}
		}
		before := key.describe(by, now, p.View.Index)
		p.IdempotencyRecord = idempotencyRecordFor(key)
		p.OnApplied(func(res ledger.Result) { out = Updated{key.describe(by, now, res.Index), &before, warnings} })
		return putGroups(p, keys, groups)
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil { // a retry of a completed request
		key, err := k.Get(ctx, ledger.Read{}, by, res.IdempotencyRecord.GetKeyId())
		if err != nil {
			return nil, err
		}
		return &Updated{Key: *key}, nil
	}
	return &out, nil
}

// keysToUpdate returns the key that nameOrID identifies, followed by the other valid keys of the same principal.
func keysToUpdate(p *ledger.Plan, by authz.Principal, nameOrID string, nowMs uint64) ([]*stored, error) {
	key, err := findToChange(p, by, nameOrID, nowMs)
	if err != nil {
		return nil, err
	}
	if err := checkTakeover(p, by, key.APIKey); err != nil {
		return nil, err
	}
	if !IsValid(key.APIKey, nowMs) {
		return nil, ledger.Refuse(ledger.KindKeyRefused, "Refused: %s has ended at %s; update a valid key", key.Id, state.Time(key.EndedMs()).Format(time.RFC3339))
	}
	// Require that no API key changes meanwhile. Otherwise a concurrent rotation could create a new key with the old groups.
	if _, err := p.RequireUnchanged(state.KeysChangedKey()); err != nil {
		return nil, err
	}
	return withKeysOfPrincipal(p.View, by, key, func(rec *state.APIKey) bool { return IsValid(rec, nowMs) })
}

func putGroups(p *ledger.Plan, keys []*stored, groups []string) error {
	p.Nothing = true
	for _, key := range keys {
		if slices.Equal(key.Groups, groups) {
			continue
		}
		key.Groups, p.Nothing = groups, false
		if err := key.put(p, "key.update"); err != nil {
			return err
		}
	}
	return nil
}

func (q Update) check() error {
	switch edits := len(q.Add)+len(q.Remove) > 0; {
	case q.Groups == nil && !edits:
		return invalid("name the new groups, or groups to add or to remove")
	case q.Groups != nil && edits:
		return invalid("either replace the groups, or add and remove some")
	case len(q.Groups) > maxGroups || len(q.Add) > maxGroups || len(q.Remove) > maxGroups:
		return invalid("a list of groups must have at most %d names", maxGroups)
	}
	for _, group := range q.Remove {
		if err := checkWord("group", group); err != nil {
			return err
		}
		if slices.Contains(q.Add, group) {
			return invalid("group %s is both added and removed", group)
		}
	}
	return nil
}

// apply returns the groups of a key after the update.
func (q Update) apply(old []string) (groups, warnings []string, err error) {
	if groups = q.Groups; groups == nil {
		groups = slices.DeleteFunc(slices.Concat(old, q.Add), func(group string) bool { return slices.Contains(q.Remove, group) })
	}
	if groups, warnings, err = checkGroups(groups, old, q.Force); err != nil {
		return nil, nil, err
	}
	for _, group := range q.Remove {
		if !slices.Contains(old, group) {
			warnings = append(warnings, fmt.Sprintf("the key was not in group %s", group))
		}
	}
	if len(groups) == 0 {
		warnings = append(warnings, "the key is in no group: it has only the permissions that grants and policies give to the key itself")
	}
	return groups, warnings, nil
}
