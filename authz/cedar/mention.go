package cedar

import (
	"iter"
	"strings"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
)

// The types of principals, groups and tenants in a Mention.
const (
	TypeUser   = string(typeUser)
	TypeGroup  = string(typeGroup)
	TypeTenant = string(typeTenant)
)

// Mention is an entity that a policy names by its id.
type Mention struct {
	Type, ID string
	// Resource is set if the entity is a warehouse, an object in a warehouse, or a warehouse's policy set. Otherwise Resource.Kind is "".
	Resource authz.Resource
	// NeverEqual is true if a condition compares the principal with this entity by == or !=, and the entity is not a user. Only a user can
	// equal the principal, so the comparison always has the same result.
	NeverEqual bool

	policy *policy
	text   string // of the policy
}

// Mentions returns the entities that the set's policies name. The parameter text is the source from which the set was compiled. An entity
// appears once for each policy that names it. Mentions leaves out actions, the cluster and the cluster's policy set, because these always
// exist.
func (s *Set) Mentions(text string) iter.Seq[Mention] {
	return func(yield func(Mention) bool) {
		for p, own := range s.texts(text) {
			seen, compared := map[types.EntityUID]bool{}, comparedWithPrincipal(p.syntaxTree())
			for _, uid := range entitiesIn(p.syntaxTree()) {
				m := Mention{Type: string(uid.Type), ID: string(uid.ID), Resource: resourceOf(uid), policy: p, text: own}
				if seen[uid] || m.Resource.Kind == "" && uid.Type != typeUser && uid.Type != typeGroup && uid.Type != typeTenant {
					continue
				}
				m.NeverEqual = compared[uid] && uid.Type != typeUser
				if seen[uid] = true; !yield(m) {
					return
				}
			}
		}
	}
}

// resourceOf is the inverse of resourceUID for a valid id. It returns the zero Resource for an entity that belongs to no warehouse, such as a
// user.
func resourceOf(uid types.EntityUID) authz.Resource {
	if _, ok := warehouseOf(uid); !ok {
		return authz.Resource{}
	}
	names := strings.Split(string(uid.ID), "/")
	for i := range names {
		names[i], _ = unescapeName(names[i])
	}
	last := len(names) - 1
	switch uid.Type {
	case typePolicySet:
		return authz.Resource{Kind: authz.KindPolicySet, Warehouse: names[last]}
	case typeWarehouse:
		return authz.Resource{Kind: authz.KindWarehouse, Warehouse: names[0]}
	case typeNamespace:
		return authz.Resource{Kind: authz.KindNamespace, Warehouse: names[0], Namespace: names[1:]}
	case typeTable:
		return authz.Resource{Kind: authz.KindTable, Warehouse: names[0], Namespace: names[1:last], Name: names[last]}
	}
	return authz.Resource{Kind: authz.KindView, Warehouse: names[0], Namespace: names[1:last], Name: names[last]}
}

// writtenResource returns the kind and the names in an invalid id, as the policy's author wrote them. The result has a Kind only for a
// namespace, table or view.
func writtenResource(uid types.EntityUID) authz.Resource {
	kinds := map[types.EntityType]authz.Kind{typeNamespace: authz.KindNamespace, typeTable: authz.KindTable, typeView: authz.KindView}
	names := strings.Split(string(uid.ID), "/")
	return authz.Resource{Kind: kinds[uid.Type], Warehouse: names[0], Namespace: names[1:]}
}

// comparedWithPrincipal returns the entities that a policy's conditions compare with the principal
// by == or !=.
func comparedWithPrincipal(tree *ast.Policy) map[types.EntityUID]bool {
	out := map[types.EntityUID]bool{}
	inspect(tree, func(n ast.IsNode) {
		var sides ast.BinaryNode
		switch n := n.(type) {
		case ast.NodeTypeEquals:
			sides = n.BinaryNode
		case ast.NodeTypeNotEquals:
			sides = n.BinaryNode
		}
		for _, pair := range [][2]ast.IsNode{{sides.Left, sides.Right}, {sides.Right, sides.Left}} {
			variable, _ := pair[0].(ast.NodeTypeVariable)
			value, _ := pair[1].(ast.NodeValue)
			if uid, ok := value.Value.(types.EntityUID); ok && variable.Name == "principal" {
				out[uid] = true
			}
		}
	})
	return out
}

// String returns the entity as policies write it.
func (m Mention) String() string { return Entity(m.Type, m.ID) }

// Problem returns an error with the given message, located at the mention's position in the policy text.
func (m Mention) Problem(message string) *PolicyError {
	e := m.policy.problem(message)
	e.wrong = m.String()
	e.locate(m.text)
	return e
}

// Entity returns an entity as policies write it.
func Entity(entityType, id string) string {
	return types.NewEntityUID(types.EntityType(entityType), types.String(id)).String()
}

// ResourceEntity returns the entity of a resource as policies write it.
func ResourceEntity(r authz.Resource) string { return resourceUID(r).String() }
