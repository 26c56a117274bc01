package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
)

// LabelUse returns how the policies depend on labels.
func (s Sets) LabelUse() authz.LabelUse {
	use := authz.LabelUse{Any: s.UseLabels(), Tested: map[string]bool{}}
	for _, set := range []*Set{s.Cluster, s.Warehouse} {
		if set == nil {
			continue
		}
		for _, p := range set.policies {
			if p.ofLabels {
				use.CanPermit = use.CanPermit || p.labelCanPermit()
				p.addTestedLabels(use.Tested)
			}
		}
	}
	return use
}

// addTestedLabels adds each label that the policy might depend on to the given set. It adds the labels in the policy's masks, and every
// string literal in the policy's conditions.
func (p *policy) addTestedLabels(tested map[string]bool) {
	if p.restriction != nil {
		for _, mask := range p.restriction.Masks {
			tested[mask.Label] = true
		}
	}
	inspect(p.syntaxTree(), func(n ast.IsNode) {
		literal, _ := n.(ast.NodeValue)
		if text, ok := literal.Value.(types.String); ok {
			tested[string(text)] = true
		}
	})
}

// labelCanPermit reports whether adding a label could give access through this policy. Any condition that uses labels counts, with one
// exception: a "when" condition of a forbid policy that only tests for the presence of fixed labels. With such a condition, adding a label
// can only remove access.
func (p *policy) labelCanPermit() bool {
	for _, c := range p.syntaxTree().Conditions {
		onlyForbids := p.Forbid && c.Condition == ast.ConditionWhen && testsOnlyPresence(c.Body)
		if readsLabels(c.Body) && !onlyForbids {
			return true
		}
	}
	return false
}

// testsOnlyPresence reports whether each use of labels in an expression is an unnegated test for the presence of fixed labels.
func testsOnlyPresence(n ast.IsNode) bool {
	if !readsLabels(n) {
		return true
	}
	switch n := n.(type) {
	case ast.NodeTypeAnd:
		return testsOnlyPresence(n.Left) && testsOnlyPresence(n.Right)
	case ast.NodeTypeOr:
		return testsOnlyPresence(n.Left) && testsOnlyPresence(n.Right)
	case ast.NodeTypeContains:
		return isLabels(n.Left) && isLiteral(n.Right)
	case ast.NodeTypeContainsAny:
		return isLabels(n.Left) && isLiteral(n.Right)
	case ast.NodeTypeContainsAll:
		return isLabels(n.Left) && isLiteral(n.Right)
	}
	return false
}

func readsLabels(n ast.IsNode) (found bool) {
	ast.Inspect(ast.NewNode(n), func(n ast.IsNode) bool {
		found = found || isLabels(n)
		return !found
	})
	return found
}

func isLabels(n ast.IsNode) bool {
	access, ok := n.(ast.NodeTypeAccess)
	return ok && access.Value == labelsAttribute
}

func isLiteral(n ast.IsNode) bool {
	if set, ok := n.(ast.NodeTypeSet); ok {
		return !slices.ContainsFunc(set.Elements, func(element ast.IsNode) bool { return !isLiteral(element) })
	}
	_, ok := n.(ast.NodeValue)
	return ok
}
