package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/spelling"
)

// Each kind of difference between a mistyped id and an existing entity has a cost. The entity with the lowest total
// cost is suggested.
const (
	costCase      = 1
	costWarehouse = 1 // the id lacks the warehouse
	costType      = 2
	costEdit      = 3
	maxCost       = 8
)

const (
	// maxScanned is the maximum number of names that one scan reads.
	maxScanned = 2000
	// maxWords is the maximum number of path components in an id for which a correction is suggested.
	maxWords = 32
)

// slipCost returns the cost of the typos, assuming that the author typed the parameter "written" but meant the parameter "name". The result
// exceeds maxCost if the two strings are not similar.
func slipCost(written, name string) int {
	allowed := min(len(written)/3, 2)
	switch {
	case written == name:
		return 0
	case strings.EqualFold(written, name):
		return costCase
	case max(len(written)-len(name), len(name)-len(written)) > allowed:
		return maxCost + 1
	}
	if edits := spelling.Distance(strings.ToLower(written), strings.ToLower(name)); edits <= allowed {
		return edits * costEdit
	}
	return maxCost + 1
}

// resource checks that a resource exists and that the viewer may see it. The resource is a warehouse, an object in a warehouse, or a
// warehouse's policy set.
func (l *lookup) resource(r authz.Resource) finding {
	policySet := r.Kind == authz.KindPolicySet
	if policySet {
		r.Kind = authz.KindWarehouse
	}
	place, name := split(r)
	if l.has(entries(place, r.Kind), name) && l.sees(r) {
		return finding{}
	}
	f := finding{problem: "matches no " + strings.ToLower(string(r.Kind)) + " that you may see"}
	meant := l.nearest(r)
	if policySet && meant.Kind == authz.KindWarehouse {
		meant.Kind = authz.KindPolicySet
	}
	switch {
	case meant.Kind != "" && policySet == (meant.Kind == authz.KindPolicySet):
		f.meant = []string{cedar.ResourceEntity(meant)}
	// Check the permission to list, and not the permission to load. The permission to load can depend on a table's labels, so the
	// result would reveal whether the table exists.
	case r.Kind == authz.KindTable:
		f.unchecked = !l.May(authz.ActionListTables, place)
	case r.Kind == authz.KindView:
		f.unchecked = !l.May(authz.ActionListViews, place)
	default:
		f.unchecked = !l.sees(r)
	}
	return f
}

// sees reports whether the viewer may know that a resource exists.
func (l *lookup) sees(r authz.Resource) bool {
	load := r.Kind.LoadAction()
	return l.May(load, r) || (load == authz.ActionGetConfig && l.May(authz.ActionShowWarehouse, r))
}

// split returns the parent of a resource, and the resource's name within that parent.
func split(r authz.Resource) (place authz.Resource, name string) {
	place = authz.Resource{Kind: authz.KindNamespace, Warehouse: r.Warehouse, Namespace: r.Namespace}
	switch r.Kind {
	case authz.KindWarehouse:
		return authz.Resource{}, r.Warehouse
	case authz.KindNamespace:
		last := len(r.Namespace) - 1
		place.Namespace = r.Namespace[:last]
		return place, r.Namespace[last]
	}
	return place, r.Name
}

// join returns the child of place that has the given kind and name. It is the inverse of split.
func join(place authz.Resource, kind authz.Kind, name string) authz.Resource {
	switch place.Kind = kind; kind {
	case authz.KindWarehouse:
		place.Warehouse = name
	case authz.KindNamespace:
		place.Namespace = append(slices.Clip(place.Namespace), name)
	default:
		place.Name = name
	}
	return place
}

// entries returns the key range of the direct children of place that have the given kind.
func entries(place authz.Resource, kind authz.Kind) state.KeyRange {
	switch kind {
	case authz.KindNamespace:
		return state.ChildNamespaces(place.Warehouse, place.Namespace)
	case authz.KindTable:
		return state.TablesOf(place.Warehouse, place.Namespace)
	case authz.KindView:
		return state.ViewsOf(place.Warehouse, place.Namespace)
	}
	return state.SpaceRange(state.SpaceWarehouse)
}

func (l *lookup) has(in state.KeyRange, name string) bool {
	_, ok, err := l.view.Get(state.KeyIn(in, name))
	l.err = cmp.Or(l.err, err)
	return ok
}

// scan returns the names in a key range that begin with prefix. It stops at maxScanned names, or when the budget of comparisons is used up.
func (l *lookup) scan(in state.KeyRange, prefix string) (names []string) {
	err := l.view.Scan(state.KeysIn(in, state.NamesWith(prefix)), func(key []byte, _ state.Value) bool {
		name, err := state.NameIn(in, key)
		names, l.err = append(names, name), cmp.Or(l.err, err)
		l.comparisons--
		return len(names) < maxScanned && l.comparisons > 0
	})
	l.err = cmp.Or(l.err, err)
	return names
}

// search looks for the resource that an id was meant to name.
type search struct {
	*lookup
	// kind is the kind of resource that the mistyped id names.
	kind authz.Kind
	// typos is true if the search also considers misspelled names, which requires scans.
	typos bool
	best  authz.Resource
	cost  int
}

// nearest returns the visible resource that is most like a missing one. Its kind is "" if there
// is none.
func (l *lookup) nearest(r authz.Resource) authz.Resource {
	// Authors type dots for slashes and slashes for dots. So split the id into words at both characters.
	path := slices.Concat([]string{r.Warehouse}, r.Namespace)
	if r.Name != "" {
		path = append(path, r.Name)
	}
	words := strings.Split(strings.Join(path, "."), ".")
	s := &search{lookup: l, kind: r.Kind, cost: maxCost + 1}
	if len(words) > maxWords {
		return s.best
	}
	warehouses := []string{l.scope}
	if l.scope == "" {
		warehouses = l.scan(entries(authz.Resource{}, authz.KindWarehouse), "")
	}
	for _, s.typos = range []bool{false, true} {
		s.walk(authz.Resource{}, words, 0)
		for _, name := range warehouses {
			s.walk(authz.Resource{Kind: authz.KindWarehouse, Warehouse: name}, words, costWarehouse)
		}
		if s.best.Kind != "" {
			break
		}
	}
	return s.best
}

// walk tries each way to group the words into a path below place. Names may contain dots, so two words can mean the one name "a.b"
// or the two names "a" and "b". Among the matches that the viewer may see, walk stores the one with the lowest cost in s.best.
func (s *search) walk(place authz.Resource, words []string, cost int) {
	kinds := []authz.Kind{authz.KindNamespace}
	if place.Kind == "" {
		kinds[0] = authz.KindWarehouse
	}
	for n := 1; n <= len(words); n++ {
		if n == len(words) && place.Kind == authz.KindNamespace {
			kinds = append(kinds, authz.KindTable, authz.KindView)
		}
		written := strings.Join(words[:n], ".")
		for _, kind := range kinds {
			for _, name := range s.candidates(entries(place, kind), written) {
				found, sum := join(place, kind, name), cost+slipCost(written, name)
				if n == len(words) && kind != s.kind {
					sum += costType
				}
				switch {
				case sum >= s.cost, s.scope != "" && found.Warehouse != s.scope:
				case n < len(words):
					s.walk(found, words[n:], sum)
				case s.sees(found):
					s.best, s.cost = found, sum
				}
			}
		}
	}
}

// candidates returns the names in a key range that the author might have meant. The parameter "written" is the name as the author typed it. If
// the range is large, candidates reads only two parts: the start of the range, and the names that begin like the typed name.
func (s *search) candidates(in state.KeyRange, written string) []string {
	if s.comparisons--; s.comparisons <= 0 {
		return nil
	}
	if !s.typos {
		if s.has(in, written) {
			return []string{written}
		}
		return nil
	}
	names := s.scan(in, "")
	if len(names) == maxScanned {
		lower := strings.ToLower(written)
		for _, prefix := range []string{written, lower, lower[:max(len(lower)-2, 0)], written[:len(written)/2]} {
			names = append(names, s.scan(in, prefix)...)
		}
		slices.Sort(names)
	}
	return slices.Compact(names)
}
