package catalog

import (
	"context"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ViewOwnerProperty names the user with whose permissions Trino reads the tables of a view.
const ViewOwnerProperty = "trino.run-as-owner"

// checkOwner refuses a view that would run with the permissions of a user (ViewOwnerProperty), unless the caller is trusted to choose
// that user.
func (p *plan) checkOwner(view *iceberg.View) error {
	owner, runsAsOwner := view.Property(ViewOwnerProperty)
	if !runsAsOwner {
		return nil
	}
	if trusted, err := p.may.MayOwnViews(false); trusted || err != nil {
		return err
	}
	return ledger.Refuse(ledger.KindViewOwner, "Forbidden: Trino would run this view with the permissions of %q, which needs the permission DecideForUsers. "+
		"Make the change in Trino, or remove the property %s. Trino's own key needs the group trusted-engine", owner, ViewOwnerProperty)
}

// checkStoredOwner checks that the caller may rename or undrop a view that runs with its owner's permissions (see checkRestoredOwner). It does
// nothing for a table.
func (p *plan) checkStoredOwner(o *object, name Identifier) error {
	if o.kind != ViewObject {
		return nil
	}
	view, err := iceberg.ParseView(o.asView().record.Metadata)
	if err != nil {
		return ledger.Unreadable(err)
	}
	return p.checkRestoredOwner(view, o, name)
}

// checkRestoredOwner is like checkOwner, for a view version that the catalog has already stored. The caller chooses neither the query
// nor the user that the view runs as. So the check also passes for an untrusted caller that owns the view under both its old and its
// new name.
func (p *plan) checkRestoredOwner(view *iceberg.View, o *object, name Identifier) error {
	if err := p.checkOwner(view); ledger.KindOf(err) != ledger.KindViewOwner {
		return err
	}
	for _, path := range []Path{o.path, name.Path()} {
		owns, err := p.may.MayManageView(p.wh.Name, path, o.labels)
		if err != nil {
			return err
		}
		if !owns {
			user, _ := view.Property(ViewOwnerProperty)
			return ledger.Refuse(ledger.KindViewOwner, "Forbidden: Trino runs this view as %q. "+
				"Renaming or restoring it needs the grant own on its old and new name, or the permission DecideForUsers", user)
		}
	}
	return nil
}

// lastTrinoThatMovesViews is the newest version that is known to give a replaced view a new location.
const lastTrinoThatMovesViews = 476

// applyToView applies a request to a view, and checks the user that the resulting view runs as (ViewOwnerProperty).
//
// When Trino replaces a view with SECURITY DEFINER, it always sets that property. With SECURITY INVOKER, Trino neither sets the
// property nor removes the old value. So applyToView removes the property if a replacement does not set it.
func (p *plan) applyToView(ctx context.Context, env iceberg.Env, base *iceberg.View, req ReplaceView) (*iceberg.View, bool, error) {
	view, changed, err := iceberg.ApplyView(ctx, env, base, req.Requirements, req.Updates)
	if err != nil {
		return nil, false, metadata.Refusal(err)
	}
	if changed { // The gate would not see the property if this function removes it.
		if err := p.checkOwner(view); err != nil {
			return nil, false, err
		}
	}
	user, runsAsOwner := view.Property(ViewOwnerProperty)
	if !runsAsOwner || iceberg.SetsProperty(req.Updates, ViewOwnerProperty) {
		return view, changed, nil
	}
	if mayInherit, err := p.may.MayOwnViews(true); mayInherit || err != nil {
		return view, changed, err
	}
	// With newer Trino versions, a request without updates is ambiguous. Trino sends one to switch a view to SECURITY INVOKER while
	// keeping its query, but also to set a column comment to its current value.
	if version, _ := strconv.Atoi(base.EngineVersion()); len(req.Updates) == 0 && version > lastTrinoThatMovesViews {
		return nil, false, ledger.Refuse(ledger.KindViewOwner, "Forbidden: the request changes nothing, so the view would still run as %q. "+
			"For SECURITY INVOKER, drop the view and create it again", user)
	}
	if replaced := !view.HasQueryOf(base) || view.Location() != base.Location(); !replaced {
		return view, changed, nil
	}
	removal, err := iceberg.OwnUpdates(ctx, map[string]any{"action": "remove-properties", "removals": []string{ViewOwnerProperty}})
	if err != nil {
		return nil, false, err
	}
	req.Updates = slices.Concat(req.Updates, removal)
	return p.applyToView(ctx, env, base, req)
}
