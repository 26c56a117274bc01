package access

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func principalOfUser(p *state.Person) authz.Principal {
	return authz.Principal{ID: p.Id, Name: p.DisplayName, VerifiedName: p.VerifiedName, Tenant: p.Tenant, Groups: p.Groups, AuthMethod: authz.AuthOIDC}
}

func shownPerson(p authz.Principal) management.Person {
	return management.Person{ID: p.ID, Name: cmp.Or(p.VerifiedName, p.Name, p.ID), Groups: append([]string{}, p.Groups...), Tenant: p.Tenant}
}

func addOffboarding(v *state.View, user *management.Person) error {
	cutoff, _, err := v.LoginCutoff(user.ID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if cutoff.TimeMs != 0 {
		user.OffboardedAt = new(state.Time(cutoff.TimeMs))
	}
	return nil
}

func (a *API) listPeople(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PersonList], error) {
	page, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	v, err := a.Grants.Ledger.View(ctx, c.Read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := management.PersonList{People: []management.Person{}}
	out.NextPageToken, err = ledger.ScanPage(v, state.SpaceRange(state.SpacePerson), page, func(_ []byte, value state.Value) (func(), error) {
		user := &state.Person{}
		if err := state.Decode(value, user); err != nil || !c.Principal.Knows(user.Tenant) {
			return nil, err
		}
		shown := shownPerson(principalOfUser(user))
		err := addOffboarding(v, &shown)
		return func() { out.People = append(out.People, shown) }, err
	})
	if err != nil {
		return nil, err
	}
	return route.JSON(v.Index, out)
}

func (a *API) showPersonAccess(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PersonAccess], error) {
	list, err := a.Warehouses.List(ctx, c.Read, ledger.Page{})
	if err != nil {
		return nil, err
	}
	v, err := a.Grants.Ledger.View(ctx, c.Read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	now := max(a.Grants.Ledger.NowMs(), v.TimeMs)
	p, err := findUserOrKey(v, c.Principal, cmp.Or(c.Query.Get("id"), c.Principal.ID), now)
	if err != nil {
		return nil, err
	}
	out := management.PersonAccess{
		Person: shownPerson(p), Partial: !c.May(ctx, authz.ActionManageGrants, route.OnCluster(c)),
		Grants: []management.Grant{}, Restrictions: []management.Restriction{}, Keys: []management.Key{}, LoginsUntil: []time.Time{},
	}
	if p.AuthMethod == authz.AuthKey {
		err = a.addKeys(ctx, c, v, &out)
	} else {
		err = errors.Join(addLogins(v, a.Grants.Ledger.NowIn(v), &out), addOffboarding(v, &out.Person))
	}
	if err != nil {
		return nil, err
	}
	for _, wh := range list.Warehouses {
		grants, errGrants := a.grantsOf(ctx, c, wh.Name, &p)
		rules, errRules := a.rules(ctx, c).Restricting(v, wh.Name, &p)
		if err := errors.Join(errGrants, errRules); err != nil {
			return nil, err
		}
		out.Grants = append(out.Grants, grants...)
		for i := range rules {
			out.Restrictions = append(out.Restrictions, shownRestriction(&rules[i]))
		}
	}
	return route.JSON(v.Index, out)
}

// findUserOrKey returns the principal with the given id. If the principal has API keys, its groups come from the newest valid key. The
// choice matters, because a rotated key and its replacement may have different groups.
func findUserOrKey(v *state.View, by authz.Principal, id string, nowMs uint64) (authz.Principal, error) {
	user, seen, err := v.Person(id)
	if err != nil {
		return authz.Principal{}, ledger.Unreadable(err)
	}
	if seen && by.Knows(user.Tenant) {
		return principalOfUser(user), nil
	}
	keys, err := keysOfPrincipal(v, by, id)
	if err != nil {
		return authz.Principal{}, err
	}
	if len(keys) == 0 {
		return authz.Principal{}, ledger.Refuse(ledger.KindNotFound, "No user or API key has the id %s; floeberg whoami shows each user's id", ledger.Brief(id))
	}
	valid := slices.IndexFunc(keys, func(k *state.APIKey) bool { return identity.IsValid(k, nowMs) })
	return identity.PrincipalOf(keys[max(valid, 0)]), nil
}

// keysOfPrincipal returns a principal's API keys that the caller may see, newest first.
func keysOfPrincipal(v *state.View, by authz.Principal, id string) ([]*state.APIKey, error) {
	all, err := identity.VisibleKeys(v, by)
	keys := slices.DeleteFunc(slices.Clone(all), func(k *state.APIKey) bool { return k.PrincipalID() != id })
	slices.SortFunc(keys, func(a, b *state.APIKey) int { return cmp.Compare(b.CreatedMs, a.CreatedMs) })
	return keys, err
}

func (a *API) addKeys(ctx context.Context, c *serve.Call, v *state.View, out *management.PersonAccess) error {
	records, err := keysOfPrincipal(v, c.Principal, out.Person.ID)
	for _, rec := range records {
		key, err := a.Keys.Get(ctx, localState, c.Principal, rec.Id)
		if err != nil {
			return err
		}
		out.Keys = append(out.Keys, keyOf(key))
	}
	return err
}

func addLogins(v *state.View, nowMs uint64, out *management.PersonAccess) error {
	for e, err := range state.All[state.LoginToken](v, state.SpaceRange(state.SpaceLoginToken)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if token := e.Record; token.GetPerson().GetId() == out.Person.ID && nowMs < token.ExpiresMs {
			out.LoginsUntil = append(out.LoginsUntil, state.Time(token.ExpiresMs))
		}
	}
	slices.SortFunc(out.LoginsUntil, time.Time.Compare)
	return nil
}

// grantsOf returns those grants of a principal and its groups that the caller may see.
func (a *API) grantsOf(ctx context.Context, c *serve.Call, warehouse string, p *authz.Principal) (grants []management.Grant, _ error) {
	holders := p.Holders()
	list, err := a.Grants.List(ctx, localState, grant.Query{
		Warehouse: warehouse, By: c.Principal,
		Wanted:  func(holder string, _ authz.Resource) bool { return slices.Contains(holders, holder) },
		Visible: func(_ string, on grant.Place) bool { return c.May(ctx, authz.ActionShowGrants, on.Resource) },
	}, ledger.Page{})
	if err != nil {
		return nil, err
	}
	for _, g := range list.Grants {
		if g.Tenant == "" || g.Tenant == p.Tenant {
			grants = append(grants, shownGrant(ctx, c, g))
		}
	}
	return grants, nil
}
