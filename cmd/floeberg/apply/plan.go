package apply

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// phase determines the order of the steps. Steps before phaseSwapPolicies never add access, and steps after it never remove access.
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
	waiting status = "waiting" // a grant on an absent table or namespace
	kept    status = "kept"    // a removal without --prune
)

// step is one request that changes the cluster. The exported fields appear in the output of --output json.
type step struct {
	Status  status `json:"status"`
	Section string `json:"section"`
	Change  string `json:"change"`
	// Risk is the reason to ask for confirmation.
	Risk  string                  `json:"risk,omitempty"`
	Trial *management.PolicyTrial `json:"trial,omitempty"`

	on    place
	at    value
	phase phase
	rank  int // the order within the phase
	// identity optionally replaces Change as the input for the plan's id, which is a hash. It is needed if the text in Change omits details, or
	// if that text depends on who runs the command.
	identity string
	// holder is set if the step changes a grant. policies is set if the step updates policies.
	holder   string
	policies *policies
	send     func(context.Context) (warnings []string, _ error)
}

// options has the flags that affect a plan.
type options struct {
	prune, dryRun bool
}

// plan is the difference between the files and the cluster.
type plan struct {
	live
	options
	sections []*section // sorted by place.compare
	steps    []*step
	warnings []string
	warned   map[string]bool // the set of the warnings
	// generations maps each warehouse to the Generation number that the next update request must send. Every change of a
	// warehouse changes its Generation.
	generations map[string]uint64
	// revoked has the grants that the steps revoke.
	revoked []management.Grant
	// dropped has the masks and filters that the steps drop.
	dropped []management.Restriction
	// newLocations has the steps that add allowed storage locations to a warehouse.
	newLocations []*step
}

// newPlan compares the sections with the cluster and returns the steps that would make them equal. It does not change the cluster.
func newPlan(ctx context.Context, c *client.Client, sections []*section, o options) (*plan, error) {
	p := &plan{
		live: live{client: c, cache: map[string]any{}}, sections: sections, options: o, steps: []*step{},
		generations: map[string]uint64{}, warned: map[string]bool{},
	}
	p.readSectionsAhead(ctx)
	for _, s := range sections {
		p.checkWildcards(ctx, s)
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
			claimed := p.claimedBy(s)
			p.planGrants(ctx, s, claimed)
			p.planRestrictions(ctx, s, claimed)
		}
	}
	slices.SortStableFunc(p.steps, func(a, b *step) int { return cmp.Or(cmp.Compare(a.phase, b.phase), cmp.Compare(a.rank, b.rank)) })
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

// needsPrune marks a step as a removal, which runs only with --prune. Without that flag, it sets the step's status to "kept".
func (p *plan) needsPrune(s *step) {
	if !p.prune {
		s.Status, s.Risk = kept, ""
	}
}

func (p *plan) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !p.warned[text] {
		p.warnings, p.warned[text] = append(p.warnings, text), true
	}
}

// warn prints p.warnings[from:]. It omits the warnings that mention a mask or filter which the plan drops.
func (p *plan) warn(out *cli.Printer, from int) {
	out.Warn(slices.DeleteFunc(slices.Clone(p.warnings[from:]), func(text string) bool {
		return slices.ContainsFunc(p.dropped, func(r management.Restriction) bool { return strings.Contains(text, r.ID) })
	}))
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

// search returns the index of the section for a place, and reports whether the files have that section.
func (p *plan) search(on place) (int, bool) {
	return slices.BinarySearchFunc(p.sections, on, func(s *section, on place) int { return s.compare(on) })
}

// section returns the section for a place, or an empty section if the files have none.
func (p *plan) section(on place) *section {
	if i, found := p.search(on); found {
		return p.sections[i]
	}
	return &section{}
}

// claimant returns the outermost section that manages the grants and restrictions on a place (see place.claims), or nil.
func (p *plan) claimant(on place) *section {
	for _, outer := range on.claimants() {
		if i, found := p.search(outer); found {
			return p.sections[i]
		}
	}
	return nil
}

// claimedBy returns the section top, and the sections that top claims.
func (p *plan) claimedBy(top *section) (claimed []*section) {
	first, _ := p.search(top.place)
	for _, s := range p.sections[first:] {
		if s.warehouse != top.warehouse || len(s.path) < len(top.path) || !slices.Equal(s.path[:len(top.path)], top.path) {
			break
		}
		if top.claims(s.place) {
			claimed = append(claimed, s)
		}
	}
	return claimed
}

func (p *plan) willExist(ctx context.Context, on place) bool {
	s := p.section(on)
	return s.kind == kindWarehouse || (s.kind == kindNamespace && !s.dropped) || p.exists(ctx, on)
}
