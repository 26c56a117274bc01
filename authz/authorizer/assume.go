package authorizer

import (
	"context"
	"iter"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
)

// DecideAssuming decides a request on this node's state, as if the principal also had a grant. A grant without a level adds nothing.
// The result has neither restrictions nor a read set, so it is only for advice, and must never give access.
func (a *Authorizer) DecideAssuming(ctx context.Context, r authz.Request, assumed authz.Grant) (authz.Decision, error) {
	v, err := a.opts.Local(ctx)
	if err != nil {
		return authz.Decision{}, unavailable(err)
	}
	defer v.Close()
	a.setDefaults(&r)
	f, err := a.policySets(v, r.Resource.Warehouse)
	if err != nil {
		return authz.Decision{}, err
	}
	if f.broken {
		return authz.Decision{}, authn.ErrUnavailable
	}
	if _, err := r.Resource.ReadMissingLabels(v); err != nil {
		return authz.Decision{}, unavailable(err)
	}
	stored := &authz.GrantReader{View: v}
	f.sets.Grants = withGrant{stored, assumed}
	d := f.sets.Decide(r)
	if stored.Err != nil {
		return authz.Decision{}, unavailable(stored.Err)
	}
	out := authz.Decision{Allowed: d.Allowed, Granted: d.Allowed && len(d.Grants) > 0}
	for _, p := range d.Policies {
		out.Policies = append(out.Policies, p.String())
	}
	return out, nil
}

// withGrant is the stored grants and an assumed one.
type withGrant struct {
	*authz.GrantReader
	assumed authz.Grant
}

// Over implements cedar.Grants.
func (g withGrant) Over(p *authz.Principal, r authz.Resource) iter.Seq[authz.Grant] {
	return func(yield func(authz.Grant) bool) {
		if g.assumed.On.Covers(r) && !yield(g.assumed) {
			return
		}
		g.GrantReader.Over(p, r)(yield)
	}
}
