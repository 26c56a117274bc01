package access

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/catalog"
)

// accessResource returns the resource that the query names. The resource need not exist, because grants and policies refer to
// resources by name.
func accessResource(c *serve.Call) (authz.Resource, error) {
	path := serve.SplitNamespace(c.Query.Get("path"))
	kind, err := route.ObjectKind(cmp.Or(c.Query.Get("kind"), string(catalog.NamespaceObject)))
	if err != nil || len(path) == 0 && kind == catalog.NamespaceObject {
		return route.OnWarehouse(c), err
	}
	if err := catalog.CheckPath(kind, path); err != nil {
		return authz.Resource{}, err
	}
	return route.OnNamed(c, kind, path), nil
}

func (a *API) listAccess(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.AccessList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	on, err := accessResource(c)
	if err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, on.Warehouse); err != nil {
		return nil, err
	}
	out := management.AccessList{
		Holders: []management.HolderAccess{}, AllGrants: c.Sees(ctx, authz.ActionShowGrants, on), WithKeys: c.Sees(ctx, authz.ActionListKeys, route.OnCluster(c)),
		WithPolicies: c.Sees(ctx, authz.ActionShowPolicies, authz.Resource{Kind: authz.KindPolicySet, Warehouse: on.Warehouse}),
	}
	out.WithPolicies = out.WithPolicies || out.AllGrants
	if !out.AllGrants {
		if err := c.Authorize(ctx, on.Kind.LoadAction(), on); err != nil {
			return nil, err
		}
	}
	reader, showsOwn := c.Reader(), c.ShowsOwnGrants(ctx, on)
	own := reader.Holders()
	list, err := a.Policies.Access(ctx, c.Read, policy.AccessQuery{
		Request: c.AuthzRequest(authz.ActionShowGrants, on), Name: c.Query.Get("name"),
		SeesGrantsOf: func(holder, tenant string) bool {
			isOwn := slices.Contains(own, holder) && (tenant == "" || tenant == reader.Tenant)
			return out.AllGrants || (isOwn && showsOwn)
		},
		SeesKeys: out.WithKeys, SeesPolicies: out.WithPolicies,
		Applies: func(r authz.Rule) bool {
			if on.Name == "" || !c.May(ctx, on.Kind.LoadAction(), on) {
				return true
			}
			set, err := c.Applying(ctx, on, restriction.Set{r.Restriction()})
			return err != nil || len(set) > 0
		},
	}, p)
	if err != nil {
		return nil, err
	}
	for _, one := range list.Accesses {
		one.Holder = a.Grants.Display(one.Holder)
		shown := management.HolderAccess{
			Holder: management.GrantHolder(one.Holder), Level: string(one.Level), Denied: actionNames(one.Denied), Restricted: one.Restricted, Ended: one.Ended,
			Grants: []management.Grant{}, Groups: append([]string{}, one.Groups...), Policies: policyRefsOf(one.Policies), Rules: one.Rules,
		}
		for _, g := range one.Grants {
			g.Holder.Name = one.Holder.Name
			shown.Grants = append(shown.Grants, shownGrant(ctx, c, g))
		}
		out.Holders = append(out.Holders, shown)
	}
	if all := list.Everyone; all != nil {
		out.Everyone = &management.CommonAccess{Level: string(all.Level), Restricted: all.Restricted, Rules: all.Rules, Policies: policyRefsOf(all.Policies)}
	}
	out.Permits, out.NextPageToken, out.Note = policyRefsOf(list.Permits), list.Next, a.cloneNote(ctx, c, on)
	return route.JSON(list.Index, out)
}

// remainingAccess returns warnings about the access that a holder still has after a revocation. If this check fails, the result is a
// warning instead of an error, because the revocation has already succeeded.
func (a *API) remainingAccess(ctx context.Context, c *serve.Call, on authz.Resource, holder grant.Holder) []string {
	var (
		person   *authz.Principal
		warnings []string
		err      error
	)
	if holder.Kind == grant.KindUser {
		person, err = a.Grants.FindPerson(ctx, localState, c.Principal, holder.ID)
	}
	if err == nil {
		warnings, err = a.Policies.Remaining(ctx, c.AuthzRequest(authz.ActionShowGrants, on), holder, person)
	}
	if err != nil {
		return []string{"could not check whether " + holder.String() + " keeps access by a policy or a group; run floeberg grants"}
	}
	return warnings
}

func actionNames(actions []authz.Action) []string {
	names := make([]string, len(actions))
	for i, action := range actions {
		names[i] = string(action)
	}
	return names
}
