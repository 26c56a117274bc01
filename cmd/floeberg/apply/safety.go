package apply

import (
	"context"
	"reflect"
	"slices"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/internal/base/wording"
)

func overlap(a, b *step) bool { return a.on.covers(b.on) || b.on.covers(a.on) }

// checkOrder fails the plan if it has two changes with no safe order: whichever runs first, data could be exposed until the
// second has run. A warehouse without tables and views is exempt, because it has no data to expose.
func (p *plan) checkOrder(ctx context.Context) {
	steps := p.with(pending)
	refuse := func(s *step, advice string, conflicts ...phase) {
		other := find(steps, func(other *step) bool {
			return other != s && slices.Contains(conflicts, other.phase) && overlap(s, other)
		})
		if other == nil || !p.exists(ctx, s.on) {
			return
		}
		if !p.isKnownEmpty(ctx, s.on.warehouse) {
			p.fail(s.at.errorf("%s and %s have no safe order: use two applies, and %s", s, other, advice))
		}
	}
	for _, s := range steps {
		if s.phase == phaseSwapPolicies && s.on.kind == kindWarehouse {
			refuse(s, "first only add forbids and remove permits, or change one set at a time", phaseSwapPolicies)
		}
	}
	for _, s := range p.newLocations {
		refuse(s, "add the location in the second", phaseRevoke, phaseNarrowPolicies, phaseSwapPolicies)
	}
}

// isKnownEmpty reports whether a warehouse has no tables and views. It returns false if the caller may not count them.
func (p *plan) isKnownEmpty(ctx context.Context, warehouse string) bool {
	if !p.may(ctx, authz.ActionManageWarehouse, place{kindWarehouse, warehouse, nil}) {
		return false
	}
	counts := p.counts(ctx, warehouse)
	return counts.Tables+counts.Views == 0
}

// checkKept fails the plan if a risky change is safe only together with a removal, and that removal is skipped because --prune is not set.
func (p *plan) checkKept() {
	left := p.with(kept)
	for _, s := range p.with(pending) {
		if s.Risk == "" {
			continue
		}
		for _, removal := range left {
			reveals := removal.phase == phaseRevoke && s.phase >= phaseSwapPolicies
			deletes := removal.phase == phaseKeepData && s.phase == phaseDeleteData
			if (reveals || deletes) && overlap(s, removal) {
				p.refuseWithoutPrune(s.at, removal)
			}
		}
	}
	if len(left) > 0 {
		p.warnf("the cluster keeps what the files lack: --prune would make %s more", wording.Counted(len(left), "change"))
	}
}

func (p *plan) refuseWithoutPrune(at value, removal *step) {
	if !p.prune {
		p.fail(at.errorf("this change also needs a removal (%s): add --prune, or list that item in the file to keep it", removal))
	}
}

// checkLockout refuses a plan that would remove the caller's permission to manage a section. The caller could then neither finish nor
// revert the plan.
func (p *plan) checkLockout(ctx context.Context) {
	caller, lost := p.caller(ctx), ownership{}
	policySteps := slices.DeleteFunc(p.with(pending), func(s *step) bool { return s.policies == nil })
	for _, g := range p.revoked {
		lost.add(caller, g)
	}
	keptBelow := map[*section]ownership{}
	for _, s := range p.sections {
		if !lost.covers(s.place) && !slices.ContainsFunc(policySteps, func(c *step) bool { return c.on.covers(s.place) }) {
			continue
		}
		sets, action, staysOwner := cedar.Sets{Cluster: p.policiesAfter(ctx, place{kind: kindCluster})}, authz.ActionManagePolicies, false
		if s.kind != kindCluster {
			sets.Warehouse, action = p.policiesAfter(ctx, place{kindWarehouse, s.warehouse, nil}), authz.ActionManageGrants
			top := p.claimant(s.place)
			if keptBelow[top] == nil {
				keptBelow[top] = lost.others(caller, p.grants(ctx, top.place))
			}
			staysOwner = keptBelow[top].covers(s.place)
		}
		d := p.decide(ctx, sets, action, s.resource())
		allowedByGrant := len(d.Policies) == 0 && staysOwner
		if d.Allowed || allowedByGrant {
			continue
		}
		if p.dryRun && !p.may(ctx, action, s.place) { // Another key will apply the plan.
			continue
		}
		p.fail(s.at.errorf("the files would take away your own permission %s on %s: "+
			"keep your grant or policy, or apply them with a key that keeps it", action, s))
	}
}

// ownership has grants that make the caller an owner, by the header of their place.
type ownership map[string][]management.Grant

// add adds a grant if it has the level own, and if the caller holds it.
func (o ownership) add(caller *management.Caller, g management.Grant) {
	namesUser := g.Holder.Kind == "user" && g.Holder.String() == caller.Holder
	held := g.Holder.ID == caller.ID || namesUser
	if g.Holder.Kind == "group" {
		held = slices.Contains(caller.Groups, g.Holder.ID)
	}
	if held && g.Level == string(authz.LevelOwn) {
		header := placeOf(g.On).String()
		o[header] = append(o[header], g)
	}
}

// others returns the caller's ownership by the given grants, without the grants in o.
func (o ownership) others(caller *management.Caller, grants []management.Grant) ownership {
	others := ownership{}
	for _, g := range grants {
		if !slices.ContainsFunc(o[placeOf(g.On).String()], func(in management.Grant) bool { return reflect.DeepEqual(in, g) }) {
			others.add(caller, g)
		}
	}
	return others
}

// covers reports whether one of the grants is on or above a place.
func (o ownership) covers(on place) bool {
	return slices.ContainsFunc(append(on.claimants(), place{kindWarehouse, on.warehouse, nil}), func(outer place) bool { return len(o[outer.String()]) > 0 })
}
