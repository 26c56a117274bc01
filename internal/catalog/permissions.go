package catalog

import (
	"cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Permissions decides about the objects that a request does not name, and that only the catalog finds. Nil denies everything.
// An error ends the request: nothing is left out because of one.
type Permissions interface {
	ledger.Permissions
	// Sees reports whether the caller may see all of an object as it was.
	Sees(Sighting) (bool, error)
	// Loads reports whether the caller may load an object under its first name today, perhaps with row filters or masks.
	Loads(Sighting) (bool, error)
	// UndoDenial returns why the caller may not make a step of an undo, or "" if it may.
	UndoDenial(*UndoStep) (string, error)
}

func orDenied(may Permissions) Permissions { return cmp.Or[Permissions](may, denied{}) }

// denied stands for absent Permissions.
type denied struct{}

func (denied) MayWrite(*state.LocationOwner) bool   { return false }
func (denied) MayTake(*state.Dropped) (bool, error) { return false, nil }
func (denied) IsExemptFrom(*state.Rule) bool        { return false }
func (denied) MayLocateIn([]string) bool            { return false }
func (denied) MayOwnViews(bool) (bool, error)       { return false, nil }
func (denied) Sees(Sighting) (bool, error)          { return false, nil }
func (denied) Loads(Sighting) (bool, error)         { return false, nil }
func (denied) UndoDenial(*UndoStep) (string, error) { return "You have no permissions", nil }

func (denied) MayManageView(string, []string, *state.Labels) (bool, error) { return false, nil }

// as gives the plan the permissions of its caller.
func (p *plan) as(may ledger.Permissions) *plan {
	p.may = cmp.Or[ledger.Permissions](may, p.core.opts.DefaultPermissions, denied{})
	p.folders.SetPermissions(p.may)
	p.folders.OnWaitingPurge(func(tableID []byte) (bool, error) {
		rec, err := waitingPurgeOf(p.View, tableID)
		if err != nil || rec == nil { // the purge was called off
			return err == nil, err
		}
		return p.may.MayTake(rec)
	})
	return p
}
