package cedar

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
)

// TopNamespaces implements authz.TreeFilter. It examines each permit policy for the principal. It reads only the policy's (principal, action,
// resource) clause, and ignores the policy's conditions.
func (f *Filter) TopNamespaces(actions ...authz.Action) (names []string, all bool) {
	q := f.preparedRequest
	// In these cases the filter has not read the grants on and below the top-level namespaces. Any namespace might have a grant, so report
	// all namespaces.
	if f.allowed || f.denied || q.asked.Action != authz.ActionLoadNamespace || q.asked.Resource.Kind != authz.KindWarehouse {
		return nil, true
	}
	names = slices.Clone(f.granted)
	for i, set := range q.sets {
		if set == nil {
			continue
		}
		for at, policies := range set.index.cells {
			if !slices.Contains(q.lines[i], at.principal) || !anyPermits(policies, actions) {
				continue
			}
			head, _ := headEntity(policies[0].syntaxTree().Resource) // All policies in one cell of the index have the same resource in their head.
			switch levels := strings.Split(string(head.ID), "/"); {
			case minNames(head.Type) > 0 && levels[0] != f.entries.parent: // another warehouse
			case minNames(head.Type) < 2 || len(levels) < 2:
				return nil, true
			default:
				name, _ := unescapeName(levels[1])
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), false
}

func anyPermits(policies []*policy, actions []authz.Action) bool {
	return slices.ContainsFunc(policies, func(p *policy) bool {
		return !p.Forbid && slices.ContainsFunc(actions, func(a authz.Action) bool { return p.actions.has(vocab().numbers[a]) })
	})
}

// AllowsAllTablesOf returns true only if r.Action is allowed on every table in the warehouse r.Resource, and no policy
// adds a restriction.
func (s Sets) AllowsAllTablesOf(r authz.Request) bool {
	q, err := s.prepareRequest(&r, authz.Resource{Kind: authz.KindTable, Warehouse: r.Resource.Warehouse, Namespace: []string{"?"}, Name: "?"})
	if err != nil || r.Resource.Kind != authz.KindWarehouse {
		return false
	}
	alike := slices.DeleteFunc(q.candidates(resourceUID(r.Resource)), func(p *policy) bool { return p.ofResource })
	makesExceptions := func(p *policy) bool {
		return p.actions.has(q.action) && (p.restriction != nil || p.Forbid && !slices.Contains(alike, p))
	}
	for i, set := range q.sets {
		if set == nil {
			continue
		}
		for at, policies := range set.index.cells {
			if slices.Contains(q.lines[i], at.principal) && slices.ContainsFunc(policies, makesExceptions) {
				return false
			}
		}
	}
	d := q.decide(alike)
	return d.Allowed || len(d.Policies) == 0 && s.grantedAll(q, r.Resource)
}
