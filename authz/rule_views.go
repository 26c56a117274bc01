package authz

import (
	"slices"

	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
)

// ClosedRulesOver returns the rules on r and its ancestors that deny definer views, regardless of which principals they restrict. A
// definer view is a view that Trino runs as its creator.
func ClosedRulesOver(v *state.View, r Resource) (Rules, error) {
	rules, _, err := RulesOver(v, r)
	return slices.DeleteFunc(rules, func(r Rule) bool { return !r.DeniesDefinerViews() }), err
}

// Rules is a list of masks and filters.
type Rules []Rule

// Restrictions returns the effects of the rules.
func (rules Rules) Restrictions() (set restriction.Set) {
	for _, r := range rules {
		set = append(set, r.Restriction())
	}
	return set
}
