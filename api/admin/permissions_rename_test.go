package admin_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
)

// If a new name would lift a restriction from a table or view, the request succeeds only if the caller may drop that restriction. The
// restrictions in this test apply only to other principals, so they don't limit the caller, ann.
func TestNewNameLiftsOnlyDroppableRestrictions(t *testing.T) {
	t.Parallel()
	const (
		ownerOnly = "Only an owner who may drop it"
		adminOnly = "Only an admin who may change the policy"
		others    = `(principal in Floeberg::Group::"others", action in Floeberg::Action::"Read", resource in Floeberg::Namespace::"default/NS");`
		notOwner  = `forbid (principal, action == Floeberg::Action::"ManageGrants", resource is Floeberg::Namespace);`
		notAdmin  = `forbid (principal, action == Floeberg::Action::"ManagePolicies", resource == Floeberg::PolicySet::"cluster");`
	)
	restrictions := map[string]struct{ policy, withheld, refusal string }{
		"mask":        {"", notOwner, ownerOnly},
		"policy mask": {`@column_mask("{\"x\":\"replace-with-null\"}") permit ` + others, notAdmin, adminOnly},
		"forbid":      {"forbid " + others, notAdmin, adminOnly},
	}
	for name, move := range map[string]struct{ before, request, leaves string }{
		"rename table":      {"", moveT, "a"},
		"rename view":       {"", moveV, "a"},
		"undrop table as":   {dropT, undropTAs, "a"},
		"undrop view as":    {dropV, undropVAs, "a"},
		"undo rename table": {moveT, undoA, "b"},
		"undo rename view":  {moveV, undoA, "b"},
	} {
		for kind, restriction := range restrictions {
			t.Run(name+" from "+kind, func(t *testing.T) {
				t.Parallel()
				o := newOperationsTest(t)
				if move.before != "" {
					o.must("admin", move.before)
				}
				if restriction.policy == "" {
					o.PutRules(move.leaves, &state.Rule{Column: "x", Mask: "replace-with-null", For: []string{"group:others"}})
				}
				policies := permitAll + strings.Replace(restriction.policy, "NS", move.leaves, 1)
				ask := o.ask("ann", move.request)
				ask.Header.Set(management.LiftRestrictionsHeader, "true")

				o.PutPolicies("", policies+restriction.withheld)
				if w := ask.Of(o.h); w.Code < 400 || !strings.Contains(w.Body.String(), restriction.refusal) {
					t.Fatalf("without the permission: %d %s", w.Code, w.Body)
				}
				o.PutPolicies("", policies)
				if w := ask.Of(o.h); w.Code >= 300 {
					t.Fatalf("with the permission: %d %s", w.Code, w.Body)
				}
			})
		}
	}
}
