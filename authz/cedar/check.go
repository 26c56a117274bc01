package cedar

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	cedargo "github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/spelling"
)

// withoutConditions returns the policy without its conditions.
func (p *policy) withoutConditions() *policy {
	bare := *p.syntaxTree()
	bare.Conditions = nil
	out := *p
	out.compiled = cedargo.NewPolicyFromAST((*publicast.Policy)(&bare))
	return &out
}

// check returns the errors of a policy. The parameter scope names the warehouse that the policy belongs to, or is "" for the cluster. check
// first checks the names in the policy, and then checks the types against the Cedar schema.
func (p *policy) check(scope string) PolicyErrors {
	var out PolicyErrors
	failAt := func(part, format string, args ...any) {
		e := p.problem(fmt.Sprintf(format, args...))
		e.wrong = part
		out = append(out, e)
	}
	fail := func(format string, args ...any) { failAt("", format, args...) }
	tree := p.syntaxTree()
	if p.Policy == "" || len(p.Policy) > maxIDBytes || EscapeName(p.Policy) != p.Policy {
		fail("invalid @id: write 1 to %d visible bytes, without slashes, quotes and percent signs", maxIDBytes)
	}
	for _, a := range tree.Annotations {
		switch a.Key {
		case annotationID, annotationDescription, annotationRowFilter, annotationColumnMask:
		default:
			failAt("@"+string(a.Key), "unknown annotation @%s; the known ones are @%s, @%s, @%s and @%s",
				a.Key, annotationID, annotationDescription, annotationRowFilter, annotationColumnMask)
		}
	}
	if err := p.checkRestriction(); err != nil {
		fail("%v", err)
	}
	for _, uid := range entitiesIn(tree) {
		if err := p.checkEntity(uid, scope); err != nil {
			failAt(uid.String(), "%v", err)
			out[len(out)-1].Written = writtenResource(uid)
		}
	}
	for _, t := range typesIn(tree) {
		if _, ok := vocab().schema.Entities[t]; !ok {
			failAt(string(t), "%s", unknownType(t))
		}
	}
	inspect(tree, func(n ast.IsNode) {
		if a, ok := n.(ast.NodeTypeAccess); ok && a.Value == labelsAttribute && !isResource(a.Arg) {
			fail("only the labels of the resource are known: write resource.%s", labelsAttribute)
		}
	})
	if len(out) == 0 && scope != "" {
		if err := checkReach(tree, scope); err != nil {
			fail("%v", err)
		}
	}
	if len(out) > 0 {
		return out // the validator would report the same again
	}
	for _, text := range validatePolicy(tree) {
		fail("%s", withFix(text))
	}
	return out
}

func (p *policy) checkEntity(uid types.EntityUID, scope string) error {
	if uid.Type == typeAction || strings.HasSuffix(string(uid.Type), "Action") {
		if _, ok := vocab().schema.Actions[uid]; !ok {
			return unknownAction(uid)
		}
		return nil
	}
	if _, ok := vocab().schema.Entities[uid.Type]; !ok {
		return fmt.Errorf("%s", unknownType(uid.Type))
	}
	if err := checkID(uid); err != nil {
		return err
	}
	if in, ok := warehouseOf(uid); ok && scope != "" && in != EscapeName(scope) {
		return fmt.Errorf("%s is not in warehouse %q: move this policy to the cluster's policies", uid, scope)
	}
	return nil
}

// checkReach refuses a warehouse's policy that could never apply. Some actions and resources are governed only by the cluster's policies,
// so a warehouse's policy about them has no effect.
func checkReach(tree *ast.Policy, scope string) error {
	if uid, ok := headEntity(tree.Resource); ok && (uid.Type == typeCluster || uid.Type == typePolicySet) {
		return fmt.Errorf("only the cluster's policies decide about %s: move this policy from warehouse %q to them", uid, scope)
	}
	switch s := tree.Resource.(type) {
	case ast.ScopeTypeIs:
		if s.Type == typeCluster || s.Type == typePolicySet {
			return fmt.Errorf("only the cluster's policies decide about %s: move this policy from warehouse %q to them", s.Type, scope)
		}
	}
	if _, all := tree.Action.(ast.ScopeTypeAll); all {
		return nil
	}
	set := actionsOf(tree.Action)
	for n, a := range vocab().actions {
		if set.has(n) && reachable(a) {
			return nil
		}
	}
	return fmt.Errorf("only the cluster's policies decide about its actions: move this policy from warehouse %q to them", scope)
}

// reachable reports whether a warehouse's policies can decide about an action.
func reachable(a authz.Action) bool {
	applies := vocab().schema.Actions[actionUID(a)].AppliesTo
	for _, t := range applies.Resources {
		switch t {
		case typeNamespace, typeTable, typeView:
			return true
		case typeWarehouse:
			if a.Class() != authz.ClassManage {
				return true
			}
		}
	}
	return false
}

// entitiesIn returns the entities that a policy names, in its (principal, action, resource) clause and in its conditions.
func entitiesIn(tree *ast.Policy) []types.EntityUID {
	var out []types.EntityUID
	for _, scope := range []ast.IsScopeNode{tree.Principal, tree.Action, tree.Resource} {
		if uid, ok := headEntity(scope); ok {
			out = append(out, uid)
		}
	}
	if s, ok := tree.Action.(ast.ScopeTypeInSet); ok {
		out = append(out, s.Entities...)
	}
	inspect(tree, func(n ast.IsNode) {
		if v, ok := n.(ast.NodeValue); ok {
			if uid, ok := v.Value.(types.EntityUID); ok {
				out = append(out, uid)
			}
		}
	})
	return out
}

// typesIn returns the types that a policy compares with "is".
func typesIn(tree *ast.Policy) []types.EntityType {
	var out []types.EntityType
	for _, scope := range []ast.IsScopeNode{tree.Principal, tree.Resource} {
		switch s := scope.(type) {
		case ast.ScopeTypeIs:
			out = append(out, s.Type)
		case ast.ScopeTypeIsIn:
			out = append(out, s.Type)
		}
	}
	inspect(tree, func(n ast.IsNode) {
		switch v := n.(type) {
		case ast.NodeTypeIs:
			out = append(out, v.EntityType)
		case ast.NodeTypeIsIn:
			out = append(out, v.EntityType)
		}
	})
	return out
}

func unknownType(t types.EntityType) string {
	known := slices.Collect(maps.Keys(vocab().schema.Entities))
	return fmt.Sprintf("unknown type %s%s", t, suggestion(string(t), known))
}

func unknownAction(uid types.EntityUID) error {
	if uid.Type != typeAction {
		return fmt.Errorf("unknown action %s: write %s", uid, types.NewEntityUID(typeAction, uid.ID))
	}
	var known []types.String
	for a := range vocab().schema.Actions {
		known = append(known, a.ID)
	}
	return fmt.Errorf("unknown action %q%s", string(uid.ID), suggestion(string(uid.ID), known))
}

// withFix appends advice on how to fix the problem to a message of Cedar's validator, if there is advice for that message.
func withFix(text string) string {
	switch {
	case strings.Contains(text, noApplicableAction):
		return "it can never apply: none of its actions fits its principal and resource; the schema lists what fits"
	case strings.Contains(text, "attribute `"+labelsAttribute+"` on"):
		return text + "; write \"resource has " + labelsAttribute + " &&\" before it"
	case strings.Contains(text, "optional attribute"):
		return text + "; check that it exists first, with \"has\""
	}
	return text
}

// suggestion suggests the known word that is most similar to an unknown one, or lists all known
// words.
func suggestion[T ~string](written string, known []T) string {
	slices.Sort(known)
	best, fewest := "", len(written)/2+1
	for _, k := range known {
		short := func(s string) string { return strings.ToLower(s[strings.LastIndexByte(s, ':')+1:]) }
		if d := spelling.Distance(short(written), short(string(k))); d < fewest {
			best, fewest = string(k), d
		}
	}
	if best != "" {
		return fmt.Sprintf("; did you mean %s?", best)
	}
	all := make([]string, len(known))
	for i, k := range known {
		all[i] = string(k)
	}
	return "; the known ones are " + strings.Join(all, ", ")
}
