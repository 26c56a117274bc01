package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

func revokedHolder(c *serve.Call) []serve.Target {
	return []serve.Target{{Object: c.AuditResource(route.OnCluster(c)), To: writtenHolder(route.LenientBody[management.RevokeAll](c).Holder)}}
}

func (a *API) revokeAll(ctx context.Context, c *serve.Call, payload route.Body[management.RevokeAll]) (*route.Reply[management.Revocation], error) {
	var body management.RevokeAll
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	held, err := a.revocable(ctx, c, body.Holder)
	if err != nil {
		return nil, err
	}
	holder := held.Aliases[0]
	out := management.Revocation{Holder: management.GrantHolder(holder), Grants: []management.Grant{}, TokensRevoked: held.Exists && len(held.TokenIDs) > 0, Warnings: append([]string{}, held.Warnings...)}
	targets := holderTargets(c, held)
	for _, g := range held.Grants {
		out.Grants = append(out.Grants, shownGrant(ctx, c, g))
		targets = append(targets, serve.Target{Object: c.AuditResource(g.On.Resource), To: auditHolder(g.Holder), Mode: audit.Mode(g.Level)})
	}
	c.SetTargets(targets)
	res, err := a.Grants.RevokeAll(ctx, c.Change(), held)
	if err != nil {
		return nil, err
	}
	out.NeverSignedIn = held.IsPerson() && !held.Exists
	out.Unknown = !held.Exists && len(held.Grants) == 0 && res.IdempotencyRecord == nil
	if res.IdempotencyRecord != nil {
		out.Grants = []management.Grant{}
		out.Warnings = append(out.Warnings, "an earlier attempt of this request has succeeded; floeberg audit list --action RevokeGrant shows its grants")
	}
	return route.JSON(res.Index, out)
}

// holderTargets returns the audit targets for the holder itself. If its logins end, they name each known user as the list of people does.
func holderTargets(c *serve.Call, held *grant.Holdings) (targets []serve.Target) {
	cluster := c.AuditResource(route.OnCluster(c))
	if len(held.Users) == 0 || len(held.TokenIDs) == 0 {
		return []serve.Target{{Object: cluster, To: auditHolder(held.Aliases[0])}}
	}
	for _, user := range held.Users {
		name := shownPerson(principalOfUser(user)).Name
		targets = append(targets, serve.Target{Object: cluster, To: &audit.Resource{Kind: audit.KindUser, Name: name, ID: user.Id}, Mode: audit.Logins})
	}
	return targets
}

// revocable returns the grants and tokens of a holder that the caller may revoke. It adds warnings about the holder's remaining grants and
// tokens.
func (a *API) revocable(ctx context.Context, c *serve.Call, holder string) (*grant.Holdings, error) {
	list, err := a.Warehouses.List(ctx, ledger.Read{}, ledger.Page{})
	if err != nil {
		return nil, err
	}
	v, err := a.Grants.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	manages := func(r authz.Resource) bool { return c.May(ctx, authz.ActionManageGrants, r) }
	// Always require ManageGrants on a warehouse or on the cluster, even if there is nothing to revoke. Otherwise any caller could probe
	// for the names of holders.
	managed, warehouses := route.OnCluster(c), []string(nil)
	for _, wh := range list.Warehouses {
		if warehouses = append(warehouses, wh.Name); manages(route.OnWarehouseNamed(wh.Name)) {
			managed = route.OnWarehouseNamed(wh.Name)
		}
	}
	held, err := a.Grants.Holdings(v, c.Principal, holder, warehouses)
	if err != nil {
		if strings.HasPrefix(holder, grant.KindKey+":") {
			err = cmp.Or(c.Authorize(ctx, authz.ActionManageGrants, managed), err)
		}
		return nil, err
	}
	all := len(held.Grants)
	held.Grants = slices.DeleteFunc(held.Grants, func(g grant.Grant) bool { return !c.Sees(ctx, authz.ActionManageGrants, g.On.Resource) })
	if len(held.Grants) > 0 {
		managed = held.Grants[0].On.Resource
	}
	if err := c.Authorize(ctx, authz.ActionManageGrants, managed); err != nil {
		return nil, err
	}
	if len(held.Grants) < all || !manages(route.OnCluster(c)) {
		held.Warnings = append(held.Warnings, "only the grants that you manage were revoked; an admin can revoke any others")
	}
	switch {
	case !held.IsPerson():
	case !c.Sees(ctx, authz.ActionManageKeys, route.OnCluster(c)):
		held.TokenIDs = nil
		held.Warnings = append(held.Warnings, "the user's tokens still work: revoking them needs the permission ManageKeys")
	case len(held.TokenIDs) == 0:
		held.Warnings = append(held.Warnings, "no tokens were revoked: the user has not signed in to your tenant")
	}
	remaining, err := leftovers(ctx, c, v, held, warehouses)
	if err != nil { // a failure to compute the warnings must not block the revocation
		remaining = append(remaining, "could not check all keys, policies, masks and views for access that remains")
	}
	held.Warnings = append(held.Warnings, remaining...)
	return held, nil
}
