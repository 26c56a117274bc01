package serve

import (
	"encoding/binary"
	"sort"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
)

// Prefilter checks two conditions of authorizeSighting, with the name ranges of a listing. Those hold for any labels.
func (p permissions) Prefilter(warehouse string) catalog.Prefilter {
	names := &allowedNames{c: p.c, ranges: map[string][]state.NameRange{}}
	return func(kind catalog.ObjectKind, path catalog.Path, droppedBy string) (bool, error) {
		on, name := Resource(kind, warehouse, catalog.LabelledName{Path: path}), path[len(path)-1]
		possible, err := names.include(on.Kind.LoadAction(), on, name)
		if droppedByOther := droppedBy != "" && droppedBy != p.c.Principal.ID; possible && droppedByOther {
			return names.include(authz.ActionLoadDropped, on, name)
		}
		return possible, err
	}
}

// allowedNames caches the names that a call can be allowed in one warehouse, by action, kind and namespace.
type allowedNames struct {
	c      *Call
	ranges map[string][]state.NameRange
	key    []byte
}

// include reports whether an action can be allowed on a resource, whose last level is name.
func (a *allowedNames) include(action authz.Action, on authz.Resource, name string) (bool, error) {
	in := on.Parent()
	a.key = append(append(a.key[:0], action...), on.Kind...)
	for _, level := range in.Namespace {
		a.key = append(binary.BigEndian.AppendUint32(a.key, uint32(len(level))), level...)
	}
	ranges, known := a.ranges[string(a.key)]
	if !known {
		filter, err := a.c.Filter(a.c.Request.Context(), action, in, on.Kind)
		if err != nil {
			return false, err
		}
		ranges = filter.Ranges()
		a.ranges[string(a.key)] = ranges
	}
	i := sort.Search(len(ranges), func(i int) bool { return ranges[i].To == "" || name < ranges[i].To })
	return i < len(ranges) && ranges[i].From <= name, nil
}
