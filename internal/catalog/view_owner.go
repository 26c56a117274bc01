package catalog

import (
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ViewOwnerProperty names the user with whose rights Trino reads the tables of a view.
const ViewOwnerProperty = "trino.run-as-owner"

// checkOwner refuses a view that would run as a user, unless the caller is trusted to name that user.
func (p *plan) checkOwner(view *iceberg.View) error {
	owner, runsAsOwner := view.Property(ViewOwnerProperty)
	if !runsAsOwner {
		return nil
	}
	if trusted, err := p.may.MayOwnViews(false); trusted || err != nil {
		return err
	}
	return ledger.Refuse(ledger.KindViewOwner, "Forbidden: Trino would run this view with the rights of %q, which needs the right DecideForUsers. "+
		"Make the change in Trino, or remove the property %s. Trino's own key needs the group trusted-engine", owner, ViewOwnerProperty)
}

// checkStoredOwner is checkOwner for a table or a view that gets a name.
func (p *plan) checkStoredOwner(o *object) error {
	if o.kind != ViewObject {
		return nil
	}
	view, err := iceberg.ParseView(o.asView().record.Metadata)
	if err != nil {
		return ledger.Unreadable(err)
	}
	return p.checkOwner(view)
}

// checkReplacedOwner is checkOwner for a replaced view. It also refuses a new query that inherits its owner: Trino keeps
// the property when a user replaces a view by one with SECURITY INVOKER.
func (p *plan) checkReplacedOwner(base, view *iceberg.View, updates []iceberg.Update) error {
	if err := p.checkOwner(view); err != nil {
		return err
	}
	owner, runsAsOwner := view.Property(ViewOwnerProperty)
	if !runsAsOwner || view.HasQueryOf(base) || iceberg.SetsProperty(updates, ViewOwnerProperty) {
		return nil
	}
	if allowed, err := p.may.MayOwnViews(true); allowed || err != nil {
		return err
	}
	return ledger.Refuse(ledger.KindViewOwner, "Forbidden: the new query would run with the rights of %q, who owns the old one. Drop the view and create it again", owner)
}
