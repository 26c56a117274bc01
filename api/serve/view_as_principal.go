package serve

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// describedPrincipal returns the principal that the fields of wire.ViewAsHeader describe, without any look-up.
func describedPrincipal(fields url.Values) authz.Principal {
	p := authz.Principal{
		ID: fields.Get("id"), Name: fields.Get("name"), Tenant: fields.Get("tenant"), Groups: fields["group"],
		AuthMethod: authz.AuthKey, Type: authz.TypeService,
	}
	if fields.Get("type") == string(authz.TypeUser) || p.ID == "" {
		p.AuthMethod, p.Type = authz.AuthOIDC, authz.TypeUser
	}
	if p.ID == "" { // No principal has such an id, so only the groups count.
		p.ID = authz.HolderGroup + strings.Join(p.Groups, ",")
	}
	return p
}

// completePrincipal adds the stored details of a user or API key to a described principal. Described groups replace the stored ones. It
// refuses a principal whose groups are unknown, because the responses would look right and be wrong.
func (c *Call) completePrincipal(ctx context.Context, described authz.Principal) (authz.Principal, error) {
	p := described
	p.ID = strings.TrimPrefix(p.ID, authz.HolderUser)
	if name, ok := strings.CutPrefix(p.ID, authz.TrinoPrefix); ok {
		p.Name, p.AuthMethod, p.Type = cmp.Or(p.Name, name), authz.AuthTrino, authz.TypeUser
		return withMappedGroups(p, c.server.opts.TrinoGroups), nil
	}
	listsKeys := c.Sees(ctx, authz.ActionListKeys, authz.Resource{Kind: authz.KindCluster})
	found, current, err := c.findPrincipal(ctx, described.ID, listsKeys)
	if err != nil {
		return p, err
	}
	if found != nil {
		p = *found
		p.Name, p.Tenant = cmp.Or(described.Name, p.Name), cmp.Or(described.Tenant, p.Tenant)
	}
	switch {
	case len(described.Groups) > 0:
		p.Groups = described.Groups
		if p.Type == authz.TypeUser {
			p = withMappedGroups(p, c.server.opts.ProviderGroups)
		}
	case !listsKeys:
		return p, BadRequest("Name the groups of %q: looking them up needs the permission ListKeys", ledger.Brief(described.ID))
	case !current:
		return p, BadRequest("%q is neither a valid API key nor a user who has signed in: check the spelling, or name the groups", ledger.Brief(described.ID))
	}
	return p, nil
}

// withMappedGroups adds the groups that a groups map gives to a user. Unlike a sign-in, it keeps the built-in groups among p.Groups.
func withMappedGroups(p authz.Principal, names map[string][]string) authz.Principal {
	mapped := authn.MapGroups(p.ID, p.Groups, names, func(string, error) {})
	p.Groups = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Groups, mapped))))
	return p
}

// findPrincipal returns the user or API key that a text names, or nil. The result current is true for a valid API key, and for a user who has
// signed in. If listsKeys is false, findPrincipal finds no key, and returns a user without groups and tenant.
func (c *Call) findPrincipal(ctx context.Context, text string, listsKeys bool) (_ *authz.Principal, current bool, _ error) {
	user, err := c.findPerson(ctx, text)
	l := c.server.opts.Ledger
	if err != nil || l == nil || !listsKeys {
		if user != nil {
			user.Groups, user.Tenant = nil, ""
		}
		return user, false, err
	}
	read := c.Read
	if c.Route.Operates { // cluster operations must work without a leader
		read = ledger.Read{Consistency: cluster.Stale}
	}
	v, err := l.View(ctx, read)
	if err != nil {
		return nil, false, err
	}
	defer v.Close()
	hasSignedIn := func(p *authz.Principal) bool {
		record, seen, err := v.Person(p.ID)
		return err == nil && seen && c.Principal.Knows(record.GetTenant())
	}
	if user != nil {
		return user, hasSignedIn(user), nil
	}
	now := max(l.NowMs(), v.TimeMs)
	key, err := identity.FindPrincipal(v, c.Principal, strings.TrimPrefix(text, "key:"), now)
	if err == nil {
		valid, err := identity.HasValidKey(v, c.Principal, key.ID, now)
		return &key, valid, err
	}
	if ledger.KindOf(err) != ledger.KindNoSuchKey {
		return nil, false, err
	}
	// With --oidc-name-claim, a user's name need not be an email address. An error means that the text is no such name.
	user, _ = c.findPerson(ctx, authz.HolderUser+text)
	if user != nil && hasSignedIn(user) {
		return user, true, nil
	}
	return nil, false, nil
}

func (c *Call) findPerson(ctx context.Context, text string) (*authz.Principal, error) {
	if c.server.opts.FindPerson == nil {
		return nil, nil
	}
	return c.server.opts.FindPerson(ctx, ledger.Read{Consistency: cluster.Stale}, c.Principal, text)
}
