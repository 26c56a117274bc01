package serve

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
)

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
