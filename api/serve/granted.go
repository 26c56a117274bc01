package serve

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
)

// MayCreateIn returns the check that keeps a caller's new folders inside its own namespaces. It returns nil unless a grant on a
// part of the warehouse has allowed the change: principals with policies may choose any free folder.
func (c *Call) MayCreateIn(ctx context.Context) func(namespace []string) bool {
	if c.rights.grantedIn == nil {
		return nil
	}
	warehouse := authz.Resource{Kind: authz.KindWarehouse, Warehouse: *c.rights.grantedIn}
	if c.Sees(ctx, authz.ActionCreateNamespace, warehouse) {
		return nil
	}
	return func(namespace []string) bool {
		in := authz.Resource{Kind: authz.KindNamespace, Warehouse: warehouse.Warehouse, Namespace: namespace}
		return c.Sees(ctx, authz.ActionCreateTable, in) || c.Sees(ctx, authz.ActionCreateView, in)
	}
}

// AuthorizeMove checks that grants don't make a writer the owner of a table or view that it renames. The caller has checked
// the other rights. A rename within a namespace is exempt, because dbt replaces a table in this way.
func (c *Call) AuthorizeMove(ctx context.Context, from, to authz.Resource) error {
	if slices.Equal(from.Namespace, to.Namespace) {
		return nil
	}
	owns, err := c.authorizer.Authorize(ctx, c.AuthzRequest(authz.ActionManageGrants, to), false)
	if err != nil || !owns.Allowed || !owns.Granted && c.rights.grantedIn == nil {
		return err
	}
	err = c.AuthorizeNew(ctx, authz.ActionManageGrants, from)
	if errors.Is(err, authz.ErrDenied) {
		return fmt.Errorf("%w: its new name would make you its owner; ask an owner to do this, or for the grant own on its namespace", err)
	}
	return err
}

// HasGrant reports whether an action is allowed, and only by a grant.
func (c *Call) HasGrant(ctx context.Context, action authz.Action, resource authz.Resource) bool {
	ruling, err := c.authorizer.Authorize(ctx, c.AuthzRequest(action, resource), false)
	return err == nil && ruling.Granted
}

// OnlyLacks reports whether an action is denied although no policy forbids it.
func (c *Call) OnlyLacks(ctx context.Context, action authz.Action, resource authz.Resource) bool {
	ruling, err := c.authorizer.Authorize(ctx, c.AuthzRequest(action, resource), false)
	return err == nil && !ruling.Allowed && len(ruling.Policies)+len(ruling.Failures) == 0 && c.addEvidence(ruling.Evidence) == nil
}
