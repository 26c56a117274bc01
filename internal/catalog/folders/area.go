package folders

import (
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// SetPermissions sets the permissions of the caller. Without them it gets no directory.
func (x *Index) SetPermissions(may ledger.Permissions) { x.may = may }

// AllowAnyArea turns RequireInArea off, for objects that get only the directories that they had.
func (x *Index) AllowAnyArea() { x.anyArea = true }

// RequireInArea refuses a canonical folder unless the nearest location of a namespace above it is one of the caller's, and
// none is at or below it.
func (x *Index) RequireInArea(folder string) error {
	if x.may == nil {
		return outsideArea(folder)
	}
	if x.anyArea || x.may.MayLocateIn(nil) {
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
		if x.may.MayLocateIn(namespace.Path) {
			return nil
		}
	}
	return outsideArea(folder)
}

func outsideArea(folder string) error {
	return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: your grant reaches only folders inside the location of a namespace that you may write, and %q is none; "+
		"leave the location out, or ask an admin to set it", usertext.Excerpt(folder))
}
