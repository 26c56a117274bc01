package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
	"github.com/cedar-policy/cedar-go/x/exp/eval"

	"github.com/floeberg/floeberg/authz"
)

// Probe is a principal for testing which requests the policies could permit. These tests produce warnings about mistakes in policies. They
// treat the request context as unknown.
type Probe struct {
	authz.Principal
	// Partial is true if only the principal's id, groups and tenant are known. The principal's other attributes then count as unknown.
	Partial bool
	// Unrestricted makes the probe ignore permit policies that have a row filter or a mask.
	Unrestricted bool
}

// MayPermit reports whether a permit policy or a grant can apply to a request. It ignores forbid policies. It subtracts
// the number of evaluated policies from *budget, and returns true if the budget is exhausted.
func (s Sets) MayPermit(by *Probe, action authz.Action, on authz.Resource, budget *int) bool {
	r := authz.Request{Principal: by.Principal, Action: action, Resource: on}
	q, err := s.prepareRequest(&r, on)
	if err != nil || *budget <= 0 {
		return true
	}
	g := guess{partial: by.Partial, unknown: []types.String{"context"}, env: eval.Env{
		Entities: &q.entities, Principal: q.request.Principal, Action: q.request.Action, Resource: q.request.Resource,
	}}
	candidates := q.candidates(q.request.Resource)
	*budget -= 1 + len(candidates)/candidatesPerEvaluation
	for _, p := range candidates {
		if p.Forbid || (by.Unrestricted && p.restriction != nil) {
			continue
		}
		if *budget--; *budget <= 0 || g.mayApply(p) {
			return true
		}
	}
	return Sets{Grants: s.Grants}.Decide(r).Allowed
}

// candidatesPerEvaluation converts index lookups to units of the budget: finding this many policies costs as much as
// evaluating one.
const candidatesPerEvaluation = 100

// guess partially evaluates expressions in which some variables are unknown.
type guess struct {
	env eval.Env
	// unknown are the variables without a value.
	unknown []types.String
	partial bool
}

func (g guess) mayApply(p *policy) bool {
	return g.mayBe(eval.PolicyToNode(p.syntaxTree()).AsIsNode(), true)
}

// mayBe reports whether a boolean expression can evaluate to want.
func (g guess) mayBe(n ast.IsNode, want bool) bool {
	switch n := n.(type) {
	case ast.NodeTypeNot:
		return g.mayBe(n.Arg, !want)
	case ast.NodeTypeAnd:
		return g.sidesMayBe(n.BinaryNode, want, want)
	case ast.NodeTypeOr:
		return g.sidesMayBe(n.BinaryNode, want, !want)
	}
	if !g.knows(n) {
		return true
	}
	v, err := eval.Eval(n, g.env)
	return err != nil || v == types.Boolean(want)
}

func (g guess) sidesMayBe(n ast.BinaryNode, want, both bool) bool {
	if both {
		return g.mayBe(n.Left, want) && g.mayBe(n.Right, want)
	}
	return g.mayBe(n.Left, want) || g.mayBe(n.Right, want)
}

func (g guess) knows(n ast.IsNode) bool {
	known := true
	ast.Inspect(ast.NewNode(n), func(n ast.IsNode) bool {
		switch n := n.(type) {
		case ast.NodeTypeVariable:
			known = known && !slices.Contains(g.unknown, n.Name)
		case ast.NodeTypeAccess:
			known = known && !(g.partial && isPrincipal(n.Arg))
		case ast.NodeTypeHas:
			known = known && !(g.partial && isPrincipal(n.Arg))
		}
		return known
	})
	return known
}

func isPrincipal(n ast.IsNode) bool {
	v, ok := n.(ast.NodeTypeVariable)
	return ok && v.Name == "principal"
}
