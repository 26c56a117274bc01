package serve

import (
	"errors"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Permissions returns the caller's permissions for the catalog. The audit log gets no record of their decisions.
func (c *Call) Permissions() catalog.Permissions {
	c.noteCheck(ChecksHistory)
	return permissions{c}
}

// permissions implements catalog.Permissions.
type permissions struct{ c *Call }

func (p permissions) MayWrite(table *state.LocationOwner) bool {
	on := authz.Resource{Kind: authz.KindTable, Warehouse: table.Warehouse, Namespace: table.Namespace, Name: table.Name}
	ctx := p.c.Request.Context()
	// A shared directory becomes the caller's alone when the other table is dropped.
	return p.c.Preview(ctx, authz.OpUpdate.On(on)) == nil && checker{ctx: ctx, call: p.c}.RequireUnrestricted(on) == nil
}

// DropsToUnregister is true for Trino, whose DROP TABLE always asks for a purge. Only its unregister_table does not.
// Trino's requests have the same headers as Spark's. A Trino without access control must not be a trusted engine, so its name counts too.
func (p permissions) DropsToUnregister() bool {
	caller := &p.c.Principal
	return slices.Contains(caller.Groups, authz.GroupTrustedEngine) || strings.Contains(strings.ToLower(caller.Name), "trino")
}

func (p permissions) MayTake(claim *state.Claim) (bool, error) {
	return p.seesAll(p.c.server.opts.Authorizer, catalog.SightingOfClaim(claim), authz.AccessRead)
}

// MayLocateIn limits only a change that a grant has allowed: principals with policies may choose any free directory.
func (p permissions) MayLocateIn(namespace []string) bool {
	c, ctx := p.c, p.c.Request.Context()
	if c.rights.grantedIn == nil {
		return true
	}
	if namespace == nil {
		return c.Sees(ctx, authz.ActionCreateNamespace, authz.Resource{Kind: authz.KindWarehouse, Warehouse: *c.rights.grantedIn})
	}
	in := authz.Resource{Kind: authz.KindNamespace, Warehouse: *c.rights.grantedIn, Namespace: namespace}
	return c.Sees(ctx, authz.ActionCreateTable, in) || c.Sees(ctx, authz.ActionCreateView, in)
}

func (p permissions) MayOwnViews(inherited bool) (bool, error) {
	if !p.c.server.opts.GuardViewOwners {
		return true, nil
	}
	// The evidence of the call has the cluster's policies and the caller's groups.
	ruling, err := p.c.Decide(p.c.Request.Context(), authz.ActionDecideForUsers, authz.Resource{Kind: authz.KindCluster})
	return ruling.Allowed && !inherited, err
}

func (p permissions) MayManageView(warehouse string, path []string, labels *state.Labels) (bool, error) {
	on := Resource(catalog.ViewObject, warehouse, catalog.LabelledName{Path: path, Labels: labels})
	ruling, err := p.c.consult(p.c.Request.Context(), authz.ActionManageGrants, on, authz.AccessNone)
	return ruling.Allowed, err
}

// Sees hides a table with read restrictions, because its changes have no place for them.
func (p permissions) Sees(s catalog.Sighting) (bool, error) {
	return p.seesAll(p.c.authorizer, s, authz.AccessNone)
}

func (p permissions) seesAll(a Authorizer, s catalog.Sighting, access authz.Access) (bool, error) {
	then := Resource(s.Kind, s.Warehouse, s.Names[0])
	r := p.c.AuthzRequest(then.Kind.LoadAction(), then)
	r.Context.Access = access
	ruling, err := authorizeSighting(p.c.Request.Context(), a, r, &s, false)
	if err != nil {
		return false, err
	}
	restricted, err := p.c.server.restricts(p.c.Request.Context(), &s, ruling.Restrictions)
	if err != nil {
		return false, err
	}
	// Also for a denial: if the permissions change before the response, the call starts over.
	return ruling.Allowed && !restricted, p.c.addEvidence(ruling.Evidence)
}

func (p permissions) Loads(s catalog.Sighting) (bool, error) {
	on := Resource(s.Kind, s.Warehouse, s.Names[0])
	ruling, err := p.c.consult(p.c.Request.Context(), on.Kind.LoadAction(), on, authz.AccessNone)
	return ruling.Allowed, err
}

// UndoDenial requires the permissions of the same changes by other requests.
func (p permissions) UndoDenial(s *catalog.UndoStep) (_ string, err error) {
	ctx, today := p.c.Request.Context(), Resource(s.Kind, s.Warehouse, s.Names[len(s.Names)-1])
	switch {
	case s.Drops():
		err = p.c.Preview(ctx, authz.OpDrop.On(today))
	case s.Undrops() || s.Renames():
		err = p.c.Preview(ctx, authz.OpRestore.Move(today, Resource(s.Kind, s.Warehouse, catalog.LabelledName{Path: s.Then})))
	}
	if err == nil && s.Reverts {
		err = p.c.Preview(ctx, authz.OpUpdate.On(today))
	}
	if err == nil && s.ChangesInherited {
		err = p.c.Preview(ctx, authz.OpChangeInherited.On(today))
	}
	switch {
	case errors.Is(err, authz.ErrDenied):
		return strings.Replace(err.Error(), "Forbidden: missing", "You lack", 1), nil
	case ledger.KindOf(err) == ledger.KindReadRestricted:
		return ledger.MessageOf(err), nil
	}
	return "", err
}
