package serve

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// viewAs handles wire.ViewAsHeader. If the header is set, the call's later permission checks must pass both for the caller
// and for the principal that the header describes.
func (c *Call) viewAs(ctx context.Context) error {
	c.authorizer, c.viewedAs, c.viewed = c.server.opts.Authorizer, "", nil
	values := c.Request.Header[wire.ViewAsHeader]
	if len(values) == 0 {
		return nil
	}
	if c.Route.Change {
		return BadRequest("Header %s is only for reads: make changes as yourself", wire.ViewAsHeader)
	}
	fields, err := url.ParseQuery(values[0])
	isEmpty := fields.Get("id") == "" && fields.Get("group") == ""
	if err != nil || len(values) > 1 || isEmpty {
		return BadRequest("Header %s must describe one principal, such as id=ann&group=reader", wire.ViewAsHeader)
	}
	other := describedPrincipal(fields)
	c.viewedAs = other.ID
	// The responses reveal the permissions of others.
	if err := c.Authorize(ctx, authz.ActionShowPolicies, authz.Resource{Kind: authz.KindPolicySet}); err != nil {
		return err
	}
	other, err = c.completePrincipal(ctx, other)
	if err != nil {
		return err
	}
	c.authorizer, c.viewedAs, c.viewed = jointAuthorizer{c.authorizer, other}, other.ID, new(other)
	return nil
}

// Reader returns the principal whose view the response shows: the one of wire.ViewAsHeader, or else the caller.
func (c *Call) Reader() *authz.Principal { return cmp.Or(c.viewed, &c.Principal) }

// ShowsOwnGrants reports whether the response may have the Reader's own grants on a resource. With wire.ViewAsHeader, these are not the
// caller's own, so the caller needs the permission to see them.
func (c *Call) ShowsOwnGrants(ctx context.Context, on authz.Resource) bool {
	return c.viewed == nil || c.OtherMay(ctx, c.Principal, authz.ActionShowGrants, on)
}

// jointAuthorizer allows a request only if both the caller and another principal may make it.
type jointAuthorizer struct {
	Authorizer
	other authz.Principal
}

// Authorize implements Authorizer.
func (a jointAuthorizer) Authorize(ctx context.Context, r authz.Request, firm bool) (authz.Decision, error) {
	own, err := a.Authorizer.Authorize(ctx, r, firm)
	if err != nil || !own.Allowed {
		return own, err
	}
	r.Principal = a.other
	joint, err := a.Authorizer.Authorize(ctx, r, firm)
	joint.ReadSet = slices.Concat(own.ReadSet, joint.ReadSet)
	joint.Restrictions = slices.Concat(own.Restrictions, joint.Restrictions)
	return joint, err
}

// Filter implements Authorizer.
func (a jointAuthorizer) Filter(ctx context.Context, r authz.Request, kind authz.Kind) (authz.Filter, []authz.KeyRevision, error) {
	own, readSet, err := a.Authorizer.Filter(ctx, r, kind)
	if err != nil {
		return nil, nil, err
	}
	r.Principal = a.other
	others, more, err := a.Authorizer.Filter(ctx, r, kind)
	return jointFilter{own, others}, slices.Concat(readSet, more), err
}

type jointFilter struct{ own, others authz.Filter }

// Allows implements authz.Filter.
func (f jointFilter) Allows(name string) bool { return f.own.Allows(name) && f.others.Allows(name) }

// Ranges implements authz.Filter. It returns the other principal's ranges, and ignores the caller's. Allows still rejects the names that
// are hidden from the caller.
func (f jointFilter) Ranges() []state.NameRange { return f.others.Ranges() }

// SetState implements ledger.StateFilter.
func (f jointFilter) SetState(v *state.View) {
	for _, one := range []authz.Filter{f.own, f.others} {
		if one, ok := one.(ledger.StateFilter); ok {
			one.SetState(v)
		}
	}
}
