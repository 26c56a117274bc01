package cedar

import (
	"iter"
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
	"github.com/cedar-policy/cedar-go/x/exp/eval"

	"github.com/floeberg/floeberg/authz"
)

// Permit is a policy that permits reading or changing the contents of a warehouse.
type Permit struct {
	// Holders has the user, group or tenant in the policy's head, which is the (principal, action, resource) clause. If the head names no
	// principal, Holders has the principals from the conditions instead. In that case, the last element is a Mention without a type, which
	// stands for all other principals.
	Holders []Mention
	// On is the resource in the policy's head. On.Kind is "" if the head names nothing in a warehouse.
	On authz.Resource
	// Loads is true if the policy permits loading namespaces, tables or views.
	Loads bool

	policy *policy
}

// Restricts reports whether the policy has a row filter or a mask.
func (p Permit) Restricts() bool { return p.policy.restriction != nil }

// MayApplyTo reports whether the policy can apply to at least one request of a principal.
func (p Permit) MayApplyTo(by *Probe) bool {
	user := types.NewEntityUID(typeUser, types.String(by.ID))
	return guess{
		partial: by.Partial, unknown: []types.String{"action", "resource", "context"},
		env: eval.Env{Entities: &entities{principal: &by.Principal, user: user}, Principal: user},
	}.mayApply(p.policy)
}

// Permits returns the policies in s that permit reading or changing the contents of a warehouse. text is the source of the set.
func (s *Set) Permits(text string) iter.Seq[Permit] {
	onContents := actionsWhere(func(a authz.Action) bool {
		return (a.Class() == authz.ClassRead || a.Class() == authz.ClassWrite) && appliesTo(a, typeNamespace, typeTable, typeView)
	})
	loads := actionsNamed(authz.ActionLoadNamespace, authz.ActionLoadTable, authz.ActionLoadView)
	return func(yield func(Permit) bool) {
		for p, own := range s.texts(text) {
			tree := p.syntaxTree()
			if p.Forbid || !p.actions.intersects(onContents) || !reachesWarehouses(tree.Resource) {
				continue
			}
			permit := Permit{Holders: holdersOf(p, own), Loads: p.actions.intersects(loads), policy: p}
			if uid, ok := headEntity(tree.Resource); ok {
				permit.On = resourceOf(uid)
			}
			if !yield(permit) {
				return
			}
		}
	}
}

func holdersOf(p *policy, text string) (holders []Mention) {
	add := func(uid types.EntityUID) {
		holders = append(holders, Mention{Type: string(uid.Type), ID: string(uid.ID), policy: p, text: text})
	}
	if uid, ok := headEntity(p.syntaxTree().Principal); ok {
		add(uid)
		return holders
	}
	for _, uid := range entitiesIn(p.syntaxTree()) {
		if uid.Type == typeUser || uid.Type == typeGroup || uid.Type == typeTenant {
			add(uid)
		}
	}
	add(types.EntityUID{})
	return holders
}

// reachesWarehouses reports whether a policy's resource clause can match a warehouse or anything in a warehouse.
func reachesWarehouses(scope ast.IsScopeNode) bool {
	outside := func(t types.EntityType) bool { return t == typeCluster || t == typePolicySet }
	switch s := scope.(type) {
	case ast.ScopeTypeEq:
		return !outside(s.Entity.Type)
	case ast.ScopeTypeIn:
		return s.Entity.Type != typePolicySet
	case ast.ScopeTypeIs:
		return !outside(s.Type)
	case ast.ScopeTypeIsIn:
		return !outside(s.Type)
	}
	return true
}

// ShallowForbids finds forbid policies that are probably too narrow. Such a policy uses "resource ==", so it matches a namespace or warehouse
// but not the contents. If one of the policy's actions applies to tables or views, or is needed to list them, ShallowForbids assumes that the
// author meant the contents too.
//
// The result has the matched namespaces and warehouses. If another policy already forbids the same principals to load the tables in a
// namespace or warehouse, the result omits that namespace or warehouse. The parameter "text" is the source of the set.
func (s *Set) ShallowForbids(text string) iter.Seq[Mention] {
	meant := actionsWhere(func(a authz.Action) bool {
		return appliesTo(a, typeTable, typeView) && !appliesTo(a, typeWarehouse, typeNamespace)
	})
	meant.addAll(actionsNamed(authz.ActionGetConfig, authz.ActionLoadNamespace, authz.ActionListTables, authz.ActionListViews))
	loadTable, deep := actionsNamed(authz.ActionLoadTable), map[[2]types.EntityUID]bool{}
	for _, p := range s.policies {
		who, _ := headEntity(p.syntaxTree().Principal)
		place, _ := headEntity(p.syntaxTree().Resource)
		if p.Forbid && p.actions.intersects(loadTable) && len(equalResources(p.syntaxTree())) == 0 && place != (types.EntityUID{}) {
			deep[[2]types.EntityUID{who, place}] = true
		}
	}
	return func(yield func(Mention) bool) {
		for p, own := range s.texts(text) {
			if !p.Forbid || !p.actions.intersects(meant) {
				continue
			}
			who, _ := headEntity(p.syntaxTree().Principal)
			for _, uid := range equalResources(p.syntaxTree()) {
				if uid.Type != typeNamespace && uid.Type != typeWarehouse || deep[[2]types.EntityUID{who, uid}] {
					continue
				}
				if !yield(Mention{Type: string(uid.Type), ID: string(uid.ID), Resource: resourceOf(uid), policy: p, text: own}) {
					return
				}
			}
		}
	}
}

// equalResources returns the entities that a policy matches with "resource ==", either in its head or in a "when" condition.
func equalResources(tree *ast.Policy) (out []types.EntityUID) {
	if s, ok := tree.Resource.(ast.ScopeTypeEq); ok {
		return []types.EntityUID{s.Entity}
	}
	var visit func(ast.IsNode)
	visit = func(n ast.IsNode) {
		switch n := n.(type) {
		case ast.NodeTypeAnd:
			visit(n.Left)
			visit(n.Right)
		case ast.NodeTypeOr:
			visit(n.Left)
			visit(n.Right)
		case ast.NodeTypeEquals:
			for _, pair := range [][2]ast.IsNode{{n.Left, n.Right}, {n.Right, n.Left}} {
				value, _ := pair[1].(ast.NodeValue)
				if uid, ok := value.Value.(types.EntityUID); ok && isResource(pair[0]) {
					out = append(out, uid)
				}
			}
		}
	}
	for _, c := range tree.Conditions {
		if c.Condition == ast.ConditionWhen {
			visit(c.Body)
		}
	}
	// Omit an entity that the policy names twice. The second mention, such as "resource.namespace ==", is assumed to cover the
	// entity's contents.
	named := entitiesIn(tree)
	return slices.DeleteFunc(out, func(uid types.EntityUID) bool { return slices.Contains(named[slices.Index(named, uid)+1:], uid) })
}

func appliesTo(a authz.Action, kinds ...types.EntityType) bool {
	return slices.ContainsFunc(vocab().schema.Actions[actionUID(a)].AppliesTo.Resources, func(t types.EntityType) bool { return slices.Contains(kinds, t) })
}

func actionsWhere(match func(authz.Action) bool) (out actionSet) {
	for n, a := range vocab().actions {
		if match(a) {
			out.add(n)
		}
	}
	return out
}

func actionsNamed(names ...authz.Action) actionSet {
	return actionsWhere(func(a authz.Action) bool { return slices.Contains(names, a) })
}

func (s *actionSet) intersects(others actionSet) bool {
	for i := range s {
		if s[i]&others[i] != 0 {
			return true
		}
	}
	return false
}
