package authz

import (
	"slices"

	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
)

// ClosedRulesOver returns the rules that deny reading r through a definer view, which is a view that Trino runs as its creator. The rules are
// attached to r or to an ancestor of r. It does not matter which principals a rule restricts.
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
