package cedar

import (
	"iter"

	"github.com/floeberg/floeberg/authz"
)

// Holders returns the groups and users that the policies name, in the notation of authz.Principal.Holders. The result may contain duplicates.
func (s *Set) Holders() (holders []string) {
	for _, p := range s.policies {
		for _, uid := range entitiesIn(p.syntaxTree()) {
			switch uid.Type {
			case typeGroup:
				holders = append(holders, authz.HolderGroup+string(uid.ID))
			case typeUser:
				holders = append(holders, authz.HolderUser+string(uid.ID))
			}
		}
	}
	return holders
}

// PlacesBelow returns the resources below top that appear in permit policies. The result may contain duplicates.
func (s *Set) PlacesBelow(top authz.Resource) (places []authz.Resource) {
	for _, p := range s.policies {
		for _, uid := range entitiesIn(p.syntaxTree()) {
			if on := resourceOf(uid); !p.Forbid && len(on.Namespace) > 0 && top.Covers(on) && !on.Covers(top) {
				places = append(places, on)
			}
		}
	}
	return places
}

// PossiblePermits returns the policies that can permit an action on a resource to some principal in some context.
func (s Sets) PossiblePermits(action authz.Action, on authz.Resource) (refs []Ref) {
	q, err := s.prepareRequest(&authz.Request{Action: action, Resource: on}, on)
	if err != nil {
		return nil
	}
	for p := range q.possible(q.forAnyone(), func(p *policy) bool { return !p.Forbid }) {
		refs = append(refs, p.Ref)
	}
	return refs
}

// possible yields the policies that satisfy wanted and might apply to the partly known request g.
func (q *preparedRequest) possible(g guess, wanted func(*policy) bool) iter.Seq[*policy] {
	return func(yield func(*policy) bool) {
		for _, set := range q.sets {
			if set == nil {
				continue
			}
			for _, p := range set.policies {
				if wanted(p) && p.actions.has(q.action) && g.mayApply(p) && !yield(p) {
					return
				}
			}
		}
	}
}
