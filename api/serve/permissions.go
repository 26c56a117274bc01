package serve

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Permissions returns the object through which the catalog checks the caller's permissions. These checks write no audit records.
func (c *Call) Permissions() catalog.Permissions {
	c.noteCheck(ChecksHistory)
	return permissions{c}
}

// permissions implements catalog.Permissions.
type permissions struct{ c *Call }

func (p permissions) MayWrite(table *state.LocationOwner) bool {
	on := authz.Resource{Kind: authz.KindTable, Warehouse: table.Warehouse, Namespace: table.Namespace, Name: table.Name}
	ctx := p.c.Request.Context()
	// The caller wants to share the directory of this table, so the caller must also have no read restrictions on this table. If this table is
	// dropped later, the caller's own table becomes the only owner of the directory.
	isUnrestricted := p.c.Preview(ctx, authz.OpUpdate.On(on)) == nil && checker{ctx: ctx, call: p.c}.RequireUnrestricted(on) == nil
	return isUnrestricted && p.c.sourceVisibilityOf(ctx, on, nil) == catalog.Whole
}

// DropsToUnregister reports whether a drop without a purge means "unregister" for this caller, which is true for Trino. Trino's DROP TABLE
// always asks for a purge, so a drop without a purge comes from its unregister_table procedure.
//
// Trino sends the same headers as Spark, so only the principal can identify Trino. The principal must be a trusted engine, or have "trino" in
// its name. The name check is for a Trino without access control, because such a Trino must not be a trusted engine.
func (p permissions) DropsToUnregister() bool {
	return p.IsTrustedEngine() || strings.Contains(strings.ToLower(p.c.Principal.Name), "trino")
}

func (p permissions) IsTrustedEngine() bool {
	return slices.Contains(p.c.Principal.Groups, authz.GroupTrustedEngine)
}

func (p permissions) MayTake(claim *state.Claim) (bool, error) {
	ctx, s := p.c.Request.Context(), catalog.ObjectVersionOfClaim(claim)
	if readsSource, err := p.c.consultSource(ctx, claim.Source); err != nil || !readsSource {
		return false, err
	}
	decision, err := p.c.consultPast(ctx, p.c.server.opts.Authorizer, &s, authz.AccessRead)
	if err != nil || !decision.Allowed {
		return false, err
	}
	binding, err := authz.Binding(checker{ctx: ctx, call: p.c}, Resource(s.Kind, s.Warehouse, s.Names[0]), decision.Restrictions)
	return len(binding) == 0, err
}

// RequireUsable keeps callers from locking themselves out of a table or view. A restriction is inactive while the object does not exist or
// lacks the restricted columns. RequireUsable checks the restrictions that the call has ignored for this reason. If the given columns would
// activate one of them, and the caller could then neither change nor drop the object, RequireUsable returns an error.
func (p permissions) RequireUsable(path []string, view bool, columns func() ([]string, error)) error {
	c, kind := p.c, catalog.TableObject
	if view {
		kind = catalog.ViewObject
	}
	on := Resource(kind, c.Warehouse, catalog.LabelledName{Path: path})
	set := c.inapplicableOn(on)
	if len(set) == 0 || !view && c.server.opts.ReadRestrictions && supportsRestrictions(c.Request.Header) {
		return nil
	}
	names, err := columns()
	if err != nil {
		return err
	}
	set, _ = set.Split(types.SchemaHistoryOfNames(names))
	if set, err = authz.Binding(checker{ctx: c.Request.Context(), call: c}, on, set); err != nil || len(set) == 0 {
		return err
	}
	return ledger.Refuse(ledger.KindReadRestricted, "Forbidden: %s what you may read of %s with these columns, so you could neither change nor drop it; "+
		"ask an owner to exempt you with --except, or leave out that column", restrictedBy(set), on)
}

func (p permissions) LiftedPolicySets(
	v *state.View, warehouse string, from, to []string, labels, newLabels *state.Labels, viewColumns func() ([]string, error),
) ([]string, error) {
	kind, columns := catalog.TableObject, (*types.SchemaHistory)(nil)
	if viewColumns != nil {
		kind = catalog.ViewObject
		if names, err := viewColumns(); err == nil { // If the columns are unreadable, assume that all policies apply.
			columns = types.SchemaHistoryOfNames(names)
		}
	}
	named := func(path []string, labels *state.Labels) authz.Resource {
		return Resource(kind, warehouse, catalog.LabelledName{Path: path, Labels: labels})
	}
	return p.c.authorizer.LiftedPolicySets(v, named(from, labels), named(to, newLabels), columns)
}

func (p permissions) MayManagePolicies(set string) (bool, error) {
	on := authz.Resource{Kind: authz.KindPolicySet, Warehouse: set}
	decision, err := p.c.consult(p.c.Request.Context(), authz.ActionManagePolicies, on, authz.AccessNone)
	return decision.Allowed, err
}

func (p permissions) MayDropRules(scope state.RuleScope, view bool) (bool, error) {
	on := authz.RuledOn(scope)
	if view && on.Kind == authz.KindTable {
		on.Kind = authz.KindView
	}
	decision, err := p.c.consult(p.c.Request.Context(), authz.ActionManageGrants, on, authz.AccessNone)
	return decision.Allowed, err
}

// MayLocateIn reports whether the caller may choose a location in a namespace's directory. The check applies only if the change was allowed
// by a grant. If the change was allowed by a policy, the caller may choose any unclaimed directory.
func (p permissions) MayLocateIn(namespace []string) bool {
	c, ctx := p.c, p.c.Request.Context()
	if c.authorization.grantedIn == nil {
		return true
	}
	if namespace == nil {
		return c.Sees(ctx, authz.ActionCreateNamespace, authz.Resource{Kind: authz.KindWarehouse, Warehouse: *c.authorization.grantedIn})
	}
	in := authz.Resource{Kind: authz.KindNamespace, Warehouse: *c.authorization.grantedIn, Namespace: namespace}
	return c.Sees(ctx, authz.ActionCreateTable, in) || c.Sees(ctx, authz.ActionCreateView, in)
}

func (p permissions) MayOwnViews(inherited bool) (bool, error) {
	if !p.c.server.opts.GuardViewOwners {
		return true, nil
	}
	// Decide adds nothing to the read set. This is safe, because the call's read set already covers the cluster's policies and the caller's
	// groups.
	decision, err := p.c.Decide(p.c.Request.Context(), authz.ActionDecideForUsers, authz.Resource{Kind: authz.KindCluster})
	return decision.Allowed && !inherited, err
}

func (p permissions) MayManageView(warehouse string, path []string, labels *state.Labels) (bool, error) {
	on := Resource(catalog.ViewObject, warehouse, catalog.LabelledName{Path: path, Labels: labels})
	decision, err := p.c.consult(p.c.Request.Context(), authz.ActionManageGrants, on, authz.AccessNone)
	return decision.Allowed, err
}

func (p permissions) RequireRetentionChange(warehouse string, path []string) error {
	table := Resource(catalog.TableObject, warehouse, catalog.LabelledName{Path: path})
	return explainRetention(p.c.Preview(p.c.Request.Context(), authz.OpChangeRetention.On(table)))
}

func explainRetention(err error) error {
	if errors.Is(err, authz.ErrDenied) {
		return fmt.Errorf("%w, to change its row retention", err)
	}
	return err
}

// RequireDeadlineExtension admits a shared Trino, because package trino has checked the permission of its user.
func (p permissions) RequireDeadlineExtension(warehouse string, path []string) error {
	if p.c.server.opts.GuardViewOwners {
		decidesForUsers, err := p.MayOwnViews(false)
		if err != nil || decidesForUsers {
			return err
		}
	}
	table := Resource(catalog.TableObject, warehouse, catalog.LabelledName{Path: path})
	return explainDeadline(p.c.Preview(p.c.Request.Context(), authz.OpExtendDeadline.On(table)))
}

func (p permissions) RequireInheritedChange(warehouse string, namespace []string) error {
	on := authz.Resource{Kind: authz.KindNamespace, Warehouse: warehouse, Namespace: namespace}
	return explainDeadline(p.c.Preview(p.c.Request.Context(), authz.OpChangeInherited.On(on)))
}

func explainDeadline(err error) error {
	if errors.Is(err, authz.ErrDenied) {
		return fmt.Errorf("%w, to end or lengthen its erasure deadline", err)
	}
	return err
}

func (p permissions) Sees(s catalog.ObjectVersion) (catalog.Visibility, error) {
	decision, err := p.c.consultPast(p.c.Request.Context(), p.c.authorizer, &s, authz.AccessNone)
	switch {
	case err != nil || !decision.Allowed:
		return catalog.Invisible, err
	case s.Kind != catalog.TableObject: // only a table's metadata can reveal row data
		return catalog.Whole, nil
	}
	return min(VisibilityUnder(decision.Restrictions), p.c.SourceVisibility(p.c.Request.Context(), s.Source)), nil
}

// consultPast is like consult, but decides about loading a past version of an object. The decision combines the
// restrictions for all of the object's names and schemas.
func (c *Call) consultPast(ctx context.Context, a Authorizer, s *catalog.ObjectVersion, access authz.Access) (authz.Decision, error) {
	then := Resource(s.Kind, s.Warehouse, s.Names[0])
	r := c.AuthzRequest(then.Kind.LoadAction(), then)
	r.Context.Access = access
	decision, err := authorizeVersion(ctx, a, r, s, false)
	if err == nil {
		decision.Restrictions, err = c.server.applyingTo(ctx, s, decision.Restrictions)
	}
	if err != nil {
		return decision, err
	}
	// Extend the read set even for a denial, so that the call is restarted if the permissions change before the response.
	return decision, c.addToReadSet(decision.ReadSet)
}

func (p permissions) Loads(s catalog.ObjectVersion) (bool, error) {
	on := Resource(s.Kind, s.Warehouse, s.Names[0])
	decision, err := p.c.consult(p.c.Request.Context(), on.Kind.LoadAction(), on, authz.AccessNone)
	return decision.Allowed, err
}

// UndoDenial returns the reason why the caller may not perform a step of an undo, or "" if the caller may. The caller needs the same
// permissions as for making the step's changes through ordinary requests.
func (p permissions) UndoDenial(s *catalog.UndoStep) (_ string, err error) {
	may, today := checker{ctx: p.c.Request.Context(), call: p.c, past: &s.ObjectVersion}, Resource(s.Kind, s.Warehouse, s.Names[len(s.Names)-1])
	switch {
	case s.Drops():
		err = may.check(authz.OpDrop.On(today))
	case s.Undrops() || s.Renames():
		err = may.check(authz.OpRestore.Move(today, Resource(s.Kind, s.Warehouse, catalog.LabelledName{Path: s.Then})))
	}
	if err == nil && s.Reverts {
		err = may.check(authz.OpRevert.On(today))
	}
	if err == nil && s.Reverts && p.c.SourceVisibility(may.ctx, s.Source) != catalog.Whole {
		return "It " + sourceAdvice, nil
	}
	if err == nil && s.ChangesInherited {
		err = may.check(authz.OpChangeInherited.On(today))
	}
	if err == nil && s.ChangesRetention {
		err = explainRetention(may.check(authz.OpChangeRetention.On(today)))
	}
	if err == nil && s.ExtendsDeadline {
		err = explainDeadline(may.check(authz.OpExtendDeadline.On(today)))
	}
	err = p.c.withGrantAdvice(may.ctx, err)
	var denial *authz.Denial
	switch {
	case errors.As(err, &denial): // err may add advice to the denial
		return strings.Replace(err.Error(), denial.Error(), "You lack "+denial.Permission(), 1), nil
	case errors.Is(err, authz.ErrDenied):
		return err.Error(), nil
	case ledger.KindOf(err) == ledger.KindReadRestricted:
		return ledger.MessageOf(err), nil
	}
	return "", err
}
