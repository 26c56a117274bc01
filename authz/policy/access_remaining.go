package policy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Remaining returns warnings about the access that a holder would still have without its own grants. Such access comes from the
// holder's groups, or from policies on or below the resource. The warnings name neither those groups nor other resources. If the
// holder is a known user, pass the principal from the user's last sign-in as person. Otherwise pass nil.
func (p *Policies) Remaining(ctx context.Context, r authz.Request, holder grant.Holder, person *authz.Principal) (warnings []string, _ error) {
	v, err := p.ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	now := max(p.ledger.NowMs(), v.TimeMs)
	r.Context.Time = state.Time(now)
	s, err := p.newAccessScan(v, AccessQuery{
		Request: r, SeesKeys: holder.Kind == grant.KindKey, SeesPolicies: true,
		SeesGrantsOf: func(stored, _ string) bool {
			return holder.Kind != grant.KindGroup && strings.HasPrefix(stored, authz.HolderGroup)
		},
	})
	if err != nil {
		return nil, err
	}
	c := &candidate{Holder: holder}
	if s.SeesKeys {
		all, err := s.candidates(v, now)
		i := slices.IndexFunc(all, func(c *candidate) bool { return c.key != nil && c.ID == holder.ID })
		if i < 0 { // the lookup failed, or the key is no longer valid
			return nil, err
		}
		c = all[i]
	}
	principal := s.principalOf(c)
	if person != nil {
		principal = *person
	}
	if a, _ := s.decide(principal); a.Level != "" {
		return []string{fmt.Sprintf("%s still has %s on %s, by %s", holder, a.Level, r.Resource, a.origin())}, nil
	}
	for _, place := range append(s.sets.Cluster.PlacesBelow(r.Resource), s.sets.Warehouse.PlacesBelow(r.Resource)...) {
		if _, err := place.ReadLabels(v); err != nil {
			return nil, ledger.Unreadable(err)
		}
		s.tests = testsOn(place)
		if a, _ := s.decide(principal); a.Level != "" {
			return []string{fmt.Sprintf("%s still has %s on a part of %s, by %s", holder, a.Level, r.Resource, a.origin())}, nil
		}
	}
	return nil, nil
}

// origin describes the source of the access that a holder has without its own grants: either permit policies, or a
// grant to one of its groups.
func (a *Access) origin() string {
	var permits []string
	for _, ref := range a.Policies {
		if !ref.Forbid {
			permits = append(permits, "policy "+ref.String())
		}
	}
	if len(permits) == 0 {
		return "a grant to one of its groups"
	}
	if a.Restricted {
		return strings.Join(permits, ", ") + "; a permit with a mask or filter gives access, unlike floeberg mask create"
	}
	return strings.Join(permits, ", ")
}
