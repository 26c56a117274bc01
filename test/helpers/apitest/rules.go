package apitest

import "github.com/floeberg/floeberg/fsm/state"

// PutRules replaces the masks and filters on a top-level namespace of the default warehouse.
func (s *Site) PutRules(namespace string, rules ...*state.Rule) {
	s.T.Helper()
	s.Log.Put(s.T, state.RulesMarkKey("default"), &state.Rules{})
	s.Log.Put(s.T, state.RuleScope{Warehouse: "default", Namespace: []string{namespace}}.Key(), &state.Rules{Rules: rules})
}
