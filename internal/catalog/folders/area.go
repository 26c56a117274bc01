package folders

import (
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// MayCreateIn reports whether the caller may create tables in a namespace. A caller that has such a check gets new folders
// only inside the locations of those namespaces. Otherwise it could get credentials for another team's future or dropped tables.
type MayCreateIn func(namespace []string) bool

// LimitTo sets the check of the caller. With nil it may have any free folder of the warehouse.
func (x *Index) LimitTo(mayCreateIn MayCreateIn) { x.mayCreateIn = mayCreateIn }

// RequireInArea refuses a canonical folder unless the nearest location of a namespace above it is one of the caller's, and
// none is at or below it.
func (x *Index) RequireInArea(folder string) error {
	if x.mayCreateIn == nil {
		return nil
	}
	var nearest []*state.Namespace
	for e, err := range state.All[state.Namespace](x.plan.View, state.NamespacesOf(x.wh.Name)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		location := indexed(e.Record.Location)
		switch {
		case Contains(indexed(folder), location):
			return outsideArea(folder)
		case !Contains(location, indexed(folder)):
		case len(nearest) == 0 || len(location) > len(indexed(nearest[0].Location)):
			nearest = []*state.Namespace{e.Record}
		case location == indexed(nearest[0].Location):
			nearest = append(nearest, e.Record)
		}
	}
	for _, namespace := range nearest {
		if x.mayCreateIn(namespace.Path) {
			return nil
		}
	}
	return outsideArea(folder)
}

func outsideArea(folder string) error {
	return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: your grant reaches only folders inside the location of a namespace that you may write, and %q is none; "+
		"leave the location out, or ask an admin to set it", usertext.Excerpt(folder))
}
