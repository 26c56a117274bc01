package cedar

import (
	_ "embed"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/cedar-policy/cedar-go/types"

	"github.com/floeberg/floeberg/authz"
)

// Grants looks up the grants that apply to a principal. It plays the same role for grants as a Set's index does for policies.
type Grants interface {
	// Over returns the grants on a resource and on its ancestors.
	Over(*authz.Principal, authz.Resource) iter.Seq[authz.Grant]
	// OnEntries returns the grants on the tables and views directly in a namespace.
	OnEntries(*authz.Principal, authz.Resource) iter.Seq[authz.Grant]
	// InChildren returns grants on or below the resource's child namespaces: at least one grant for each child that has grants.
	InChildren(*authz.Principal, authz.Resource) iter.Seq[authz.Grant]
}

//go:embed grants.cedar
var grantsText string

// way is the id of a policy in grants.cedar. This policy lets a grant's holder navigate to the granted object, through the warehouse and the
// parent namespaces.
const way = "way"

// grantPolicies returns the policies of grantsText by id.
var grantPolicies = sync.OnceValue(func() map[string]*policy {
	set, err := Load(grantsText, "")
	if err != nil {
		panic("invalid policies of grants: " + err.Error()) // they are part of the binary, and tested
	}
	out := map[string]*policy{}
	for _, p := range set.policies {
		out[p.Policy] = p
	}
	return out
})

// includes reports whether the policy with the given id in grants.cedar covers the request's action. The id is the name of a grant level, or
// "way" for the policy that allows navigating to a granted object.
func (q *preparedRequest) includes(id string) bool {
	p := grantPolicies()[id]
	return p != nil && p.actions.has(q.action)
}

// grantPolicy returns the policy that represents a grant. The parameter id is the name of the grant's level, or "way" for the policy that
// allows navigating to the granted object.
func grantPolicy(g authz.Grant, id string) *policy {
	holder := g.Holder
	if g.KeyName != "" {
		holder = "key:" + g.KeyName
	}
	name := fmt.Sprintf("grant %s on %s to %s", g.Level, g.On, holder)
	if id == way {
		name = "the way to " + name
	}
	p := *grantPolicies()[id]
	p.Ref, p.key, p.grant = Ref{Scope: g.On.Warehouse, Policy: name, Grant: true}, types.PolicyID(g.KeyRevision.Key)+types.PolicyID(string(g.Level)+" "+g.Tenant), &g.KeyRevision
	return &p
}

// granted returns the policies of the grants that allow the request's action on a resource. A grant below the resource can also allow the
// action, so that the holder can navigate to the granted object. The result includes at most one such grant.
func (s Sets) granted(q *preparedRequest, r authz.Resource) iter.Seq[*policy] {
	return func(yield func(*policy) bool) {
		if s.Grants == nil || !warehouseDecides(vocab().actions[q.action], r) {
			return
		}
		for g := range s.Grants.Over(q.entities.principal, r) {
			if q.includes(string(g.Level)) && !yield(grantPolicy(g, string(g.Level))) {
				return
			}
		}
		if r.Name != "" || !q.includes(way) {
			return
		}
		for _, below := range []iter.Seq[authz.Grant]{s.Grants.InChildren(q.entities.principal, r), s.Grants.OnEntries(q.entities.principal, r)} {
			for g := range below {
				yield(grantPolicy(g, way))
				return
			}
		}
	}
}

// decideWithGrants evaluates the policies, and reads grants only if no policy permits or forbids the request. Grants
// never forbid, so the first matching grant is enough.
func (s Sets) decideWithGrants(q *preparedRequest, of policyList, r authz.Resource) Result {
	d := q.decide(of)
	if d.Allowed || len(d.Policies) > 0 {
		return d
	}
	for p := range s.granted(q, r) {
		return q.decide(append(of, p))
	}
	return d
}

// grantedAll reports whether a grant on the listed warehouse or namespace, or on one of its ancestors, permits all entries of the listing.
func (s Sets) grantedAll(q *preparedRequest, place authz.Resource) bool {
	if s.Grants == nil {
		return false
	}
	for g := range s.Grants.Over(q.entities.principal, place) {
		if q.includes(string(g.Level)) {
			return true
		}
	}
	return false
}

// grantedNames returns the sorted names of the entries that a grant allows. The parameter place is the listed warehouse or namespace. The
// grant may be on the entry itself, or on an object below the entry.
func (s Sets) grantedNames(q *preparedRequest, place authz.Resource, kind authz.Kind) []string {
	var names []string
	switch {
	case s.Grants == nil:
	case kind == authz.KindNamespace:
		for g := range s.Grants.InChildren(q.entities.principal, place) {
			if q.includes(way) || g.On.Name == "" && len(g.On.Namespace) == len(place.Namespace)+1 && q.includes(string(g.Level)) {
				names = append(names, g.On.Namespace[len(place.Namespace)])
			}
		}
	default:
		for g := range s.Grants.OnEntries(q.entities.principal, place) {
			if q.includes(string(g.Level)) {
				names = append(names, g.On.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
