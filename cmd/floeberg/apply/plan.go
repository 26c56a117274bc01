package apply

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// phase orders the steps. Those before phaseSwapPolicies give nobody access, and those after it take none away.
type phase int

const (
	phaseWarehouse phase = iota
	phaseNamespace
	phaseRestrict
	phaseRevoke
	phaseKeepData
	phaseDeleteData
	phaseClose
	phaseNarrowPolicies
	phaseSwapPolicies
	phaseWidenPolicies
	phaseGrant
	phaseLift
)

type status string

const (
	pending status = "change"
	waiting status = "waiting" // for an absent table or namespace
	kept    status = "kept"    // a removal without --prune
)

// step is one changing request. The exported fields are those of --output json.
type step struct {
	Status  status `json:"status"`
	Section string `json:"section"`
	Change  string `json:"change"`
	// Risk is the reason to ask for confirmation.
	Risk     string                  `json:"risk,omitempty"`
	WaitsFor string                  `json:"waits_for,omitempty"`
	Trial    *management.PolicyTrial `json:"trial,omitempty"`

	on    place
	at    value
	phase phase
	rank  int // the order within the phase
	// At most one of holder, rule and policies is set.
	holder   string
	rule     *management.ChangeRestriction
	policies *policies
	send     func(context.Context) (warnings []string, _ error)
}

// plan is the difference between the files and the cluster.
type plan struct {
	live
	sections []*section
	prune    bool
	steps    []*step
	warnings []string
	// generations has the generation that the next update of each warehouse expects.
	generations map[string]uint64
	// revoked has the grants that the steps revoke.
	revoked []management.Grant
	// newLocations has the steps that allow further locations.
	newLocations []*step
}

// newPlan changes nothing.
func newPlan(ctx context.Context, c *client.Client, sections []*section, prune bool) (*plan, error) {
	p := &plan{live: live{client: c, cache: map[string]any{}}, sections: sections, prune: prune, steps: []*step{}, generations: map[string]uint64{}}
	for _, s := range sections {
		switch {
		case s.kind == kindWarehouse:
			p.planWarehouse(ctx, s)
		case s.kind != kindCluster && !p.willExist(ctx, place{kindWarehouse, s.warehouse, nil}):
			p.fail(s.at.errorf("warehouse %s does not exist, or you have no access: correct the name, or add [warehouse.%s] with a root", s.warehouse, formatKey(s.warehouse)))
		case s.kind == kindNamespace && p.willExist(ctx, s.place):
			p.planNamespace(ctx, s)
		}
		p.planPolicies(ctx, s)
		if s.kind != kindCluster && p.claimant(s.place) == s {
			claimed := slices.DeleteFunc(slices.Clone(sections), func(other *section) bool { return !s.claims(other.place) })
			p.planGrants(ctx, s, claimed)
			p.planRestrictions(ctx, s, claimed)
			p.warnOfHidden(ctx, s.place)
		}
	}
	slices.SortStableFunc(p.steps, func(a, b *step) int { return cmp.Or(cmp.Compare(a.phase, b.phase), cmp.Compare(a.rank, b.rank)) })
	p.holdBack(ctx)
	p.checkOrder(ctx)
	p.checkKept()
	p.checkLockout(ctx)
	return p, p.err
}

func (p *plan) add(on place, at value, in phase, change string) *step {
	s := &step{Status: pending, Section: on.String(), Change: change, on: on, at: at, phase: in}
	p.steps = append(p.steps, s)
	return s
}

// needsPrune marks a removal.
func (p *plan) needsPrune(s *step) {
	if !p.prune {
		s.Status, s.Risk = kept, ""
	}
}

// needsPlace marks a step that the nodes refuse for an absent name.
func (p *plan) needsPlace(ctx context.Context, s *step) {
	if !p.willExist(ctx, s.on) {
		s.Status, s.WaitsFor = waiting, "the "+s.on.kind
	}
}

func (p *plan) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.warnings, text) {
		p.warnings = append(p.warnings, text)
	}
}

func (p *plan) with(wanted status) []*step {
	return slices.DeleteFunc(slices.Clone(p.steps), func(s *step) bool { return s.Status != wanted })
}

// find returns the first item that matches, or nil.
func find[T any](items []*T, matches func(*T) bool) *T {
	if i := slices.IndexFunc(items, matches); i >= 0 {
		return items[i]
	}
	return nil
}

// section returns an empty section if the files have none for the place.
func (p *plan) section(on place) *section {
	return cmp.Or(find(p.sections, func(s *section) bool { return s.is(on) }), &section{})
}

// claimant returns the outermost section that claims a place, or nil.
func (p *plan) claimant(on place) *section {
	return find(p.sections, func(s *section) bool { return s.claims(on) })
}

func (p *plan) willExist(ctx context.Context, on place) bool {
	s := p.section(on)
	return s.kind == kindWarehouse || (s.kind == kindNamespace && !s.dropped) || p.exists(ctx, on)
}
