package rule

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// noRowsWarnings warns if a new filter would leave some reader with no rows. This happens if the reader's filters on one column have no value
// in common. noRowsWarnings checks the known API keys and users. The groups of Trino's users are unknown, so noRowsWarnings also checks each
// holder that appears in a filter.
func (s *coverageScan) noRowsWarnings(ctx context.Context, r *Rule) ([]string, error) {
	if r.Type != Filter {
		return nil, nil
	}
	readers, err := s.knownReaders()
	if err != nil {
		return nil, err
	}
	filter, known, possible, checked := authz.Rule{Rule: r.Record}, map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, on := range r.Coverage.restricted {
		others, _, err := authz.RulesOver(s.view, on)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		others = slices.DeleteFunc(others, func(o authz.Rule) bool {
			return typeOf(o.Rule) != Filter || types.FoldName(o.Column) != types.FoldName(filter.Column)
		})
		var ids string
		for _, o := range others {
			ids += idOf(o.Rule)
		}
		if checked[ids] || !s.May(authz.ActionShowGrants, on) {
			continue
		}
		checked[ids] = true
		for name, p := range readers {
			if leavesNoRows(filter, others, &p) && s.step(ctx) && s.Loads(p, on) {
				known[name] = true
			}
		}
		for _, o := range others {
			if who := inBoth(filter, o); who != "" {
				possible[who] = true
			}
		}
	}
	const advice = "a row must pass all filters on %s, and they have no value in common; give them one filter with all their values, and exempt them from the others"
	var warnings []string
	if len(known) > 0 {
		warnings = append(warnings, fmt.Sprintf("no rows are left for %s: "+advice, s.sampleOf(known), filter.Column))
	} else if len(possible) > 0 {
		warnings = append(warnings, fmt.Sprintf("no rows would be left for %s: "+advice, s.sampleOf(possible), filter.Column))
	}
	return warnings, nil
}

func (s *coverageScan) sampleOf(names map[string]bool) (out Sample) {
	for _, name := range slices.Sorted(maps.Keys(names)) {
		out.add(name, s.named)
	}
	return out
}

// knownReaders returns the principals of the valid API keys, and of the users as of their last sign-in. The map's keys
// are holder names such as "key:etl".
func (s *coverageScan) knownReaders() (map[string]authz.Principal, error) {
	readers := map[string]authz.Principal{}
	for _, key := range s.validKeys() {
		readers["key:"+key.GetName()] = identity.PrincipalOf(key)
	}
	for e, err := range state.All[state.Person](s.view, state.SpaceRange(state.SpacePerson)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if p := e.Record; s.By.Knows(p.GetTenant()) {
			readers[authz.HolderUser+cmp.Or(p.GetVerifiedName(), p.GetId())] = authz.Principal{
				ID: p.GetId(), VerifiedName: p.GetVerifiedName(), Tenant: p.GetTenant(), Groups: p.GetGroups(), AuthMethod: authz.AuthOIDC, Type: authz.TypeUser,
			}
		}
	}
	return readers, nil
}

// leavesNoRows reports whether p would see no rows. Two conditions must hold:
//   - The given filter applies to p.
//   - For each value that the given filter allows, one of p's other filters rejects that value.
func leavesNoRows(filter authz.Rule, others []authz.Rule, p *authz.Principal) bool {
	return filter.Reaches(p) && !slices.ContainsFunc(filter.Values, func(value string) bool {
		return !slices.ContainsFunc(others, func(o authz.Rule) bool {
			_, passes := slices.BinarySearch(o.Values, value)
			return !passes && o.Reaches(p)
		})
	})
}

// inBoth describes the users who would see no rows because both filters apply to them, such as "anyone in both
// group:eu and group:us". It returns "" if it finds no such users.
func inBoth(a, b authz.Rule) string {
	holders := func(r authz.Rule) []string {
		if len(r.For) == 0 {
			return []string{""}
		}
		return r.For
	}
	for _, first := range holders(a) {
		for _, second := range holders(b) {
			p := authz.Principal{Tenant: cmp.Or(a.Tenant, b.Tenant), AuthMethod: authz.AuthTrino}
			var named []string
			for _, holder := range sortedSet([]string{first, second}) {
				if group, ok := strings.CutPrefix(holder, authz.HolderGroup); ok {
					p.Groups, named = append(p.Groups, group), append(named, holder)
				} else if id, ok := strings.CutPrefix(holder, authz.HolderUser+authz.TrinoPrefix); ok {
					p.ID, named = authz.TrinoPrefix+id, append(named, holder)
				}
			}
			switch {
			case !leavesNoRows(a, []authz.Rule{b}, &p):
			case len(named) == 0:
				return "anyone who is not exempt"
			case len(named) == 1:
				return named[0]
			default:
				return "anyone in both " + strings.Join(named, " and ")
			}
		}
	}
	return ""
}
