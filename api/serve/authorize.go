package serve

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Authorizer decides whether a principal may do something.
type Authorizer interface {
	// Authorize decides a request. If the parameter firm is true, a denial must be based on the current state. If Authorize then can't confirm
	// that the node's state is current, it returns an error instead of the denial.
	Authorize(ctx context.Context, r authz.Request, firm bool) (authz.Decision, error)
	// DecideAssuming decides a request as if the principal also had a grant. The result is only for advice, and must never give access.
	DecideAssuming(ctx context.Context, r authz.Request, assumed authz.Grant) (authz.Decision, error)
	// Filter returns a listing filter for resources of the given kind directly below r.Resource. It also returns the filter's read set: the
	// state records that the filter depends on, with their revisions.
	Filter(ctx context.Context, r authz.Request, kind authz.Kind) (authz.Filter, []authz.KeyRevision, error)
	// DefinerViewBlockers returns the masks and filters, also those of policies, that deny reading a table or view through a view that runs
	// as its creator. For a warehouse, it returns those of all its tables.
	DefinerViewBlockers(v *state.View, on authz.Resource) (restriction.Set, error)
	// LabelUse returns how the policies that apply in a warehouse depend on labels.
	LabelUse(v *state.View, warehouse string) (authz.LabelUse, error)
	// Recheck returns an error if a record in readSet has changed. The read set lists the state records that earlier decisions depended on.
	Recheck(ctx context.Context, readSet []authz.KeyRevision) error
	// LiftedPolicySets returns the policy sets that would stop protecting an object after a rename. In each returned set, a policy forbids or
	// restricts reading under the old name (from), but not under the new name (to).
	LiftedPolicySets(v *state.View, from, to authz.Resource, viewColumns *types.SchemaHistory) ([]string, error)
}

// Authorize checks that the principal may do something, and returns an error if it may not. A route's own action and resource are
// checked before its handler runs; handlers check the resources that only the request's body names. If the principal may not see
// the resource, the error says that the resource does not exist.
func (c *Call) Authorize(ctx context.Context, action authz.Action, resource authz.Resource) error {
	_, err := c.authorize(ctx, action, resource, true)
	return err
}

func (c *Call) authorize(ctx context.Context, action authz.Action, resource authz.Resource, hide bool) (authz.Decision, error) {
	c.noteCheck(Check(action))
	// Only changes and linearizable reads need a denial to be confirmed against the current state. Operations on the
	// cluster itself are exempt, because they must work without a leader.
	firm := !c.Route.Operates && (c.Route.Change || c.Read.Consistency == cluster.Linearizable)
	decision, err := c.authorizer.Authorize(ctx, c.AuthzRequest(action, resource), firm)
	if err != nil {
		return decision, err
	}
	if !decision.Allowed {
		c.recordDenial(action, resource, decision)
		if decision.Missing == nil || !hide {
			return decision, &authz.Denial{Action: action, Resource: resource}
		}
		return decision, notFound(*decision.Missing)
	}
	if err := c.addToReadSet(decision.ReadSet); err != nil {
		return decision, err
	}
	if err := c.narrow(ctx, resource, &decision); err != nil {
		return decision, err
	}
	if decision.Granted && action.Class() == authz.ClassWrite {
		c.authorization.grantedIn = new(resource.Warehouse)
	}
	if action == authz.ActionLoadTable {
		c.authorization.loads = append(c.authorization.loads, load{resource, decision.Restrictions, decision.Versions})
	}
	return decision, c.recordAllowed(ctx, action, resource, decision)
}

// Filter returns a listing filter for resources of the given kind. The parameter "in" is their direct parent. The filter matches a resource if
// the principal may perform the action on that resource.
func (c *Call) Filter(ctx context.Context, action authz.Action, in authz.Resource, kind authz.Kind) (ledger.Filter, error) {
	filter, readSet, err := c.authorizer.Filter(ctx, c.AuthzRequest(action, in), kind)
	if err != nil {
		return nil, err
	}
	return filter, c.addToReadSet(readSet)
}

// Sees reports whether the principal may perform an action. Unlike Authorize, it writes no denial to the audit log. Use it to omit entries
// from a listing, because the client did not ask for those entries by name.
func (c *Call) Sees(ctx context.Context, action authz.Action, resource authz.Resource) bool {
	decision, err := c.Decide(ctx, action, resource)
	return err == nil && decision.Allowed && c.addToReadSet(decision.ReadSet) == nil
}

// Decide returns a decision based on this node's state. It writes no audit record, and adds nothing to the call's read set.
func (c *Call) Decide(ctx context.Context, action authz.Action, resource authz.Resource) (authz.Decision, error) {
	if !c.Route.Change {
		c.noteCheck(Check(action))
	}
	return c.authorizer.Authorize(ctx, c.AuthzRequest(action, resource), false)
}

// consult is like Decide, but adds the decision's read set to the call's read set, even for a denial. If the decision used a stale state,
// the later check of the call's read set fails.
func (c *Call) consult(ctx context.Context, action authz.Action, resource authz.Resource, access authz.Access) (authz.Decision, error) {
	r := c.AuthzRequest(action, resource)
	r.Context.Access = access
	decision, err := c.authorizer.Authorize(ctx, r, false)
	if err == nil {
		err = c.narrow(ctx, resource, &decision)
	}
	if err != nil {
		return decision, err
	}
	return decision, c.addToReadSet(decision.ReadSet)
}

// May is like Sees, but adds nothing to the read set, so the call is not restarted if the permission is revoked
// meanwhile. Use it for advisory output about many resources, such as warnings.
func (c *Call) May(ctx context.Context, action authz.Action, resource authz.Resource) bool {
	decision, err := c.Decide(ctx, action, resource)
	return err == nil && decision.Allowed
}

// OtherMay is like May for another principal, as if that principal had sent the request from the caller's address. The
// handler must check that the caller may learn the result.
func (c *Call) OtherMay(ctx context.Context, other authz.Principal, action authz.Action, resource authz.Resource) bool {
	r := c.AuthzRequest(action, resource)
	r.Principal = other
	decision, err := c.server.opts.Authorizer.Authorize(ctx, r, false)
	return err == nil && decision.Allowed
}

// OtherRanges returns sorted ranges that contain each entry of a namespace for which OtherMay can be true.
func (c *Call) OtherRanges(ctx context.Context, other authz.Principal, action authz.Action, in authz.Resource, kind authz.Kind) ([]state.NameRange, error) {
	r := c.AuthzRequest(action, in)
	r.Principal = other
	filter, _, err := c.server.opts.Authorizer.Filter(ctx, r, kind)
	if err != nil {
		return nil, err
	}
	return filter.Ranges(), nil
}

// Recheck returns an error if the principal's credentials or permissions have changed since they were checked. It uses
// this node's state.
func (c *Call) Recheck(ctx context.Context) error {
	if err := c.server.opts.Authenticator.Recheck(ctx, c.Principal); err != nil {
		return err
	}
	if err := c.server.opts.Authorizer.Recheck(ctx, c.authorization.readSet); err != nil {
		return err
	}
	return c.recheckInapplicable(ctx)
}

// AuthzRequest returns the authorization request for an action on a resource in this call.
func (c *Call) AuthzRequest(action authz.Action, resource authz.Resource) authz.Request {
	return authz.Request{
		Principal: c.Principal, Action: action, Resource: resource,
		Context: authz.Context{Source: middleware.Client(c.Request.Context()), Access: authz.AccessNone, ReferencedBy: c.referencedBy},
	}
}

// versions formats the names and versions of the policy sets that took part in a decision.
func versions(of map[string]uint64) string {
	var b strings.Builder
	for _, scope := range slices.Sorted(maps.Keys(of)) {
		if b.Len() > 0 {
			b.WriteString(" ")
		}
		fmt.Fprintf(&b, "%s@%d", cmp.Or(scope, "cluster"), of[scope])
	}
	return b.String()
}

// addToReadSet remembers the records that an authorization depends on. It returns authn.ErrChanged if an earlier check saw a
// different revision of any of these records.
func (c *Call) addToReadSet(readSet []authz.KeyRevision) error {
	if c.authorization.readSet == nil {
		c.authorization.readSet = slices.Clip(readSet) // the slice may be shared, so a later append must copy it
		return nil
	}
	for _, e := range readSet {
		known := slices.IndexFunc(c.authorization.readSet, func(k authz.KeyRevision) bool { return bytes.Equal(k.Key, e.Key) })
		switch {
		case known < 0:
			c.authorization.readSet = append(c.authorization.readSet, e)
		case c.authorization.readSet[known].Revision != e.Revision:
			return authn.ErrChanged
		}
	}
	return nil
}

// notFound returns the catalog's own error for a resource that does not exist.
func notFound(r authz.Resource) error {
	switch r.Kind {
	case authz.KindNamespace:
		return catalog.NoSuchNamespace(r.Namespace)
	case authz.KindTable:
		return catalog.NoSuchTable(catalog.Identifier{Namespace: r.Namespace, Name: r.Name})
	case authz.KindView:
		return catalog.NoSuchView(catalog.Identifier{Namespace: r.Namespace, Name: r.Name})
	}
	return ledger.NoSuchWarehouse(r.Warehouse)
}
