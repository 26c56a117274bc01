package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
)

// LabelUse returns how the policies depend on labels.
func (s Sets) LabelUse() authz.LabelUse {
	use := authz.LabelUse{Any: s.UseLabels(), Tested: map[string]bool{}, Effects: map[string]authz.LabelEffect{}}
	for _, set := range []*Set{s.Cluster, s.Warehouse} {
		if set == nil {
			continue
		}
		for _, p := range set.policies {
			if p.ofLabels {
				p.addLabelEffects(&use)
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
	for _, c := range p.syntaxTree().Conditions {
		for _, text := range stringsIn(c.Body) {
			tested[text] = true
		}
	}
}

// addLabelEffects adds the effects that labels have through the policy's conditions.
func (p *policy) addLabelEffects(use *authz.LabelUse) {
	for _, c := range p.syntaxTree().Conditions {
		switch {
		case c.Condition != ast.ConditionWhen:
			addEffects(use, c.Body, authz.LabelAmbiguous)
		case p.Forbid:
			addEffects(use, c.Body, authz.LabelCloses)
		case p.restriction != nil: // The permit gives access, but its masks and filter also apply to principals that have access anyway.
			addEffects(use, c.Body, authz.LabelAmbiguous)
		default:
			addEffects(use, c.Body, authz.LabelOpens)
		}
	}
}

// addEffects gives an effect to the labels that an expression tests for presence. Only "&&" and "||" pass the effect on to their
// operands. Any other operator might negate a test, so the labels below it are ambiguous.
func addEffects(use *authz.LabelUse, expression ast.IsNode, effect authz.LabelEffect) {
	ast.Inspect(ast.NewNode(expression), func(n ast.IsNode) bool {
		if labels, ok := presenceTest(n); ok {
			for _, label := range labels {
				use.Effects[label] |= effect
			}
			return false
		}
		use.Opaque = use.Opaque || isLabels(n)
		if effect == authz.LabelAmbiguous || isAndOr(n) {
			return true
		}
		addEffects(use, n, authz.LabelAmbiguous)
		return false
	})
}

// presenceTest reports whether an expression is a test for the presence of fixed labels, and returns these labels.
func presenceTest(n ast.IsNode) (labels []string, ok bool) {
	var test ast.BinaryNode
	switch n := n.(type) {
	case ast.NodeTypeContains:
		test = n.BinaryNode
	case ast.NodeTypeContainsAny:
		test = n.BinaryNode
	case ast.NodeTypeContainsAll:
		test = n.BinaryNode
	}
	if !isLabels(test.Left) || !isLiteral(test.Right) {
		return nil, false
	}
	return stringsIn(test.Right), true
}

// stringsIn returns the string literals of an expression.
func stringsIn(n ast.IsNode) (texts []string) {
	ast.Inspect(ast.NewNode(n), func(n ast.IsNode) bool {
		literal, _ := n.(ast.NodeValue)
		if text, ok := literal.Value.(types.String); ok {
			texts = append(texts, string(text))
		}
		return true
	})
	return texts
}

func isAndOr(n ast.IsNode) bool {
	switch n.(type) {
	case ast.NodeTypeAnd, ast.NodeTypeOr:
		return true
	}
	return false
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
