package rule

import (
	"errors"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Restricting returns the rules of a warehouse that restrict a principal. It includes only rules on resources for which the caller has
// ShowGrants. It loads no table, so the rules have no coverage.
func (s *Rules) Restricting(v *state.View, warehouse string, p *authz.Principal) (rules []Rule, _ error) {
	for e, failed := range state.All[state.Rules](v, state.RuleScope{Warehouse: warehouse}.Tree()) {
		scope, err := state.ParseRuleKey(e.Key)
		if err = errors.Join(failed, err); err != nil {
			return nil, ledger.Unreadable(err)
		}
		on, err := grant.Locate(v, authz.RuledOn(scope))
		if err != nil {
			return nil, err
		}
		for _, r := range e.Record.GetRules() {
			if (authz.Rule{Rule: r}).Reaches(p) && s.May(authz.ActionShowGrants, on.Resource) {
				rules = append(rules, s.describe(v, on, r))
			}
		}
	}
	return rules, nil
}
