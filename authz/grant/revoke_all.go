package grant

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Holdings are the grants of a holder in all warehouses.
type Holdings struct {
	// Aliases has the holder, and then the other holders that stand for the same user.
	Aliases []Holder
	Grants  []Grant
	// Users are the known users that the holder stands for.
	Users []*state.Person
	// Exists is true for an API key, and for a user who has signed in.
	Exists bool
	// TokenIDs are the ids of the user, for revoking the user's tokens. Each is a principal id or an authz.NameID. If the caller has a tenant,
	// TokenIDs has only the ids that belong to that tenant.
	TokenIDs []string
	// Groups are the user's groups at the last sign-in.
	Groups   []string
	Warnings []string
}

// IsPerson reports whether the holder is a user of an identity provider.
func (h *Holdings) IsPerson() bool {
	_, _, ok := h.Aliases[0].atProvider()
	return ok
}

// Holdings returns all grants that a holder has in the given warehouses, including the grants that the caller may not see.
func (g *Grants) Holdings(v *state.View, by authz.Principal, holder string, warehouses []string) (*Holdings, error) {
	aliases, err := g.findAliases(v, by, holder)
	if err != nil {
		return nil, err
	}
	seen, warnings, err := g.usersMeant(v, by, aliases[0])
	if err != nil {
		return nil, err
	}
	for _, p := range seen {
		if aliases, err = g.addAllNames(v, g.addUsers(v, aliases, p.GetId()), p); err != nil {
			return nil, err
		}
	}
	out := &Holdings{Aliases: aliases, Users: seen, Exists: len(seen) > 0 || aliases[0].KeyName != "", Warnings: warnings}
	for _, h := range aliases {
		for _, warehouse := range warehouses {
			if err := out.addGrants(v, h, warehouse); err != nil {
				return nil, err
			}
		}
		if !out.IsPerson() {
			return out, nil
		}
		p, _, err := v.Person(h.ID)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if by.Knows(p.GetTenant()) {
			out.TokenIDs, out.Groups = append(out.TokenIDs, h.ID), append(out.Groups, p.GetGroups()...)
		}
	}
	return out, nil
}

// usersMeant returns the known users that a holder may refer to. It also matches unverified email addresses. A wrong match can't
// give anyone access, because the result is used only for revocations.
func (g *Grants) usersMeant(v *state.View, by authz.Principal, h Holder) (meant []*state.Person, warnings []string, err error) {
	if h.Kind != KindUser {
		return nil, nil, nil
	}
	all, err := people(v, by, "")
	if err != nil {
		return nil, nil, err
	}
	for _, p := range all {
		switch {
		case h.ID == p.GetId() || h.ID == nameID(p):
			meant = append(meant, p)
		case strings.HasPrefix(h.ID, authz.NamePrefix) && claimsAddress(p, h):
			meant = append(meant, p)
			warnings = append(warnings, fmt.Sprintf("this includes the user %s (%s), who signed in with that address, although it is not the user's verified name", p.GetDisplayName(), p.GetId()))
		}
	}
	if len(meant) == 0 {
		warnings, err = g.unseenWarnings(v, by, h)
	}
	return meant, warnings, err
}

func (h *Holdings) addGrants(v *state.View, holder Holder, warehouse string) error {
	for e, failed := range state.All[state.Grants](v, state.GrantName{Warehouse: warehouse, Holder: holder.Stored()}.Tree()) {
		n, err := state.ParseGrantKey(e.Key)
		if err = errors.Join(failed, err); err != nil {
			return ledger.Unreadable(err)
		}
		grants, err := describe(v, n, e.Record)
		if err != nil {
			return err
		}
		for _, one := range grants {
			one.Holder.Name = holder.Name
			h.Grants = append(h.Grants, one)
		}
	}
	return nil
}

// RevokeAll revokes the grants and tokens in h in one transaction. It checks no permissions, so the caller must first remove from h
// everything that the principal may not revoke.
func (g *Grants) RevokeAll(ctx context.Context, ch ledger.Change, h *Holdings) (ledger.Result, error) {
	return g.Ledger.Transact(ctx, ch.On(state.PersonKey(h.Aliases[0].ID)), func(_ context.Context, p *ledger.Plan) error {
		byWarehouse, planned := map[string][]*record{}, map[string]bool{}
		for _, one := range h.Grants {
			key := string(one.On.GrantName(one.Holder.Stored()).Key())
			if planned[key] { // another level
				continue
			}
			r, err := readRecord(p, one.Holder, one.On.Resource)
			if err != nil {
				return err
			}
			r.Grants.Grants, planned[key] = nil, true
			byWarehouse[one.On.Warehouse] = append(byWarehouse[one.On.Warehouse], r)
		}
		for warehouse, records := range byWarehouse {
			if err := writeRecords(p, warehouse, records); err != nil {
				return err
			}
		}
		if len(h.TokenIDs) == 0 {
			p.Nothing = len(p.Writes) == 0
			return nil
		}
		_, err := login.EndTokens(g.Ledger, p, h.TokenIDs...)
		return err
	})
}
