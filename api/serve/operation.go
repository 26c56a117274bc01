package serve

import (
	"context"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Require returns an error unless the principal has all permissions for a change.
func (c *Call) Require(ctx context.Context, change authz.Change) error {
	return c.RequireOfDropped(ctx, change, nil)
}

// RequireOfDropped is like Require for a change of the dropped object d. If d is nil, the change concerns the current object.
func (c *Call) RequireOfDropped(ctx context.Context, change authz.Change, d *catalog.Dropped) error {
	c.noteCheck(Check(change.Operation))
	return checker{ctx: ctx, call: c, audited: true, past: objectVersionOf(d)}.check(change)
}

func objectVersionOf(d *catalog.Dropped) *catalog.ObjectVersion {
	if d == nil {
		return nil
	}
	return &d.ObjectVersion
}

// Preview is like Require, but uses this node's state and writes no audit records.
func (c *Call) Preview(ctx context.Context, change authz.Change) error {
	if !c.Route.Change {
		c.noteCheck(Check(change.Operation))
	}
	return checker{ctx: ctx, call: c}.check(change)
}

// RequireNothing is called instead of Require for a change that has no object. It checks only that the caller may connect to the
// warehouse, so that the response does not reveal a hidden warehouse.
func (c *Call) RequireNothing(ctx context.Context) error {
	c.noteCheck(c.Route.Checks)
	return c.Authorize(ctx, authz.ActionGetConfig, c.Route.Resource(c))
}

func (c *Call) noteCheck(made Check) {
	c.authorization.checked = c.authorization.checked || made == c.Route.Checks
}

func (c *Call) mustHaveChecked() {
	if want := c.Route.Checks; want != "" && want != ChecksNothing && !c.authorization.checked {
		panic("serve: the handler of " + c.Route.Path + " has not made its check: " + string(want))
	}
}

// checker implements authz.Checker for a call.
type checker struct {
	ctx     context.Context
	call    *Call
	audited bool
	// past is set if the change concerns a past version of an object. The name that the object had then may now be unused, or belong to
	// another object.
	past *catalog.ObjectVersion
}

func (k checker) Decide(action authz.Action, on authz.Resource) (authz.Decision, error) {
	return k.call.consult(k.ctx, action, on, authz.AccessNone)
}

func (k checker) Require(action authz.Action, on authz.Resource, hide bool) (authz.Decision, error) {
	if r := k.call.Route; !r.ByBody && r.Needs == "" && action == r.Action && on.Is(r.Resource(k.call)) {
		return authz.Decision{Allowed: true}, nil // checked and recorded before the handler
	}
	if k.audited {
		return k.call.authorize(k.ctx, action, on, hide)
	}
	decision, err := k.Decide(action, on)
	if err == nil && !decision.Allowed {
		err = &authz.Denial{Action: action, Resource: on}
	}
	return decision, err
}

func (k checker) RequireUnrestricted(table authz.Resource) error {
	if table.Kind == authz.KindView && k.call.May(k.ctx, authz.ActionDecideForUsers, authz.Resource{Kind: authz.KindCluster}) {
		return nil // this caller may change the owners of views, and could create a view that runs as any user anyway
	}
	for _, access := range []authz.Access{authz.AccessNone, authz.AccessRead} {
		decision, err := k.load(table, access)
		if err != nil {
			return err
		}
		set, err := authz.Binding(k, table, decision.Restrictions)
		if err != nil {
			return err
		}
		if len(set) > 0 {
			if k.audited {
				k.call.recordDenial(table.Kind.LoadAction(), table, authz.Decision{Policies: set.Policies(), Versions: decision.Versions, Restrictions: set})
			}
			return ledger.Refuse(ledger.KindReadRestricted, "Forbidden: %s what you may read of %s, and this change could lift that; "+
				"ask a writer who has no row filter or mask on it, or an owner who may drop them", restrictedBy(set), table)
		}
	}
	return nil
}

// load decides whether the principal may load an object. The object is the past version k.past, if that is set. Otherwise it is the object
// that currently has the given name.
func (k checker) load(name authz.Resource, access authz.Access) (authz.Decision, error) {
	if k.past != nil {
		return k.call.consultPast(k.ctx, k.call.authorizer, k.past, access)
	}
	return k.call.consult(k.ctx, name.Kind.LoadAction(), name, access)
}
