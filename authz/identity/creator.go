package identity

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Creator is the principal that created a key, either from scratch or by rotating an earlier key. KeyID is the API key that this principal
// authenticated with, if any.
type Creator struct{ Principal, Name, KeyID string }

func creatorRecord(by authz.Principal) *state.KeyCreator {
	return &state.KeyCreator{Principal: by.ID, Name: by.Name, Tenant: by.Tenant, KeyId: by.KeyID}
}

// visibleCreator returns the creator of a key. It returns nil if no creator is recorded, or if the caller may not know about the
// creator's tenant.
func visibleCreator(rec *state.APIKey, by authz.Principal) *state.KeyCreator {
	if !by.Knows(rec.Creator.GetTenant()) {
		return nil
	}
	return rec.Creator
}

// CreatedBy returns the keys that a creator has created, and recursively the keys that were created with those keys. The parameter creator is
// a key id, a principal id or a principal name. The result "untraced" counts the valid keys that have no recorded creator.
func (k *Keys) CreatedBy(ctx context.Context, read ledger.Read, by authz.Principal, creator string, page ledger.Page) (list *List, untraced int, err error) {
	v, err := k.ledger.View(ctx, read)
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	all, err := VisibleKeys(v, by)
	if err != nil {
		return nil, 0, err
	}
	var pending []string
	madeWith := map[string][]string{}
	for _, rec := range all {
		if c := visibleCreator(rec, by); c != nil {
			madeWith[c.KeyId] = append(madeWith[c.KeyId], rec.Id)
			if creator == c.Principal || creator == c.KeyId || creator == c.Name && !authn.IsKeyID(creator) {
				pending = append(pending, rec.Id)
			}
		} else if rec.Creator == nil && !rec.Bootstrap && IsValid(rec, k.now(v)) {
			untraced++
		}
	}
	if names := namesOf(all); len(pending) == 0 && !slices.Contains(names, creator) {
		return nil, 0, ledger.Refuse(ledger.KindInvalid, "Unknown creator %q: no API key has this id or name, and none was created by it%s",
			ledger.Brief(creator), spelling.Suggest(creator, names))
	}
	found := map[string]bool{}
	for len(pending) > 0 {
		id := pending[0]
		if pending = pending[1:]; !found[id] {
			found[id] = true
			pending = append(pending, madeWith[id]...)
		}
	}
	list, err = k.list(v, by, page, func(id string) bool { return found[id] })
	return list, untraced, err
}

// Names returns the names and ids of the keys that a principal sees, and the ids of their principals.
func (k *Keys) Names(ctx context.Context, read ledger.Read, by authz.Principal) ([]string, error) {
	v, err := k.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	all, err := VisibleKeys(v, by)
	return namesOf(all), err
}

// VisibleKeys returns the API keys that the principal "by" may see, including expired and revoked keys. A principal with a tenant sees only
// that tenant's keys.
func VisibleKeys(v *state.View, by authz.Principal) (out []*state.APIKey, err error) {
	for e, err := range state.All[state.APIKey](v, state.SpaceRange(state.SpaceAPIKey)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if by.Knows(e.Record.Tenant) {
			out = append(out, e.Record)
		}
	}
	return out, nil
}

func namesOf(keys []*state.APIKey) (out []string) {
	for _, rec := range keys {
		out = append(out, rec.Name, rec.Id, rec.PrincipalID())
	}
	slices.Sort(out)
	return slices.Compact(out)
}
