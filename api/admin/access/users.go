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
)

// listUsers lists users for forms and shell completion. If the caller may not manage grants, the list is empty, and the audit log
// records no denial.
func (a *API) listUsers(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.UserList], error) {
	if _, err := a.Catalog.Warehouse(ctx, localState, c.Param("warehouse")); err != nil {
		return nil, err
	}
	readings, err := a.readings(ctx, c, c.Read, serve.SplitNamespace(c.Query.Get("path")), "", "")
	if err != nil {
		return nil, err
	}
	out := management.UserList{Users: []management.GrantHolder{}}
	if !slices.ContainsFunc(readings, func(r grant.Reading) bool { return c.Sees(ctx, authz.ActionManageGrants, r.Resource) }) {
		return route.JSON(0, out)
	}
	users, index, err := a.Grants.Users(ctx, c.Read, c.Principal)
	if err != nil {
		return nil, err
	}
	for _, h := range users {
		out.Users = append(out.Users, management.GrantHolder(h))
	}
	return route.JSON(index, out)
}

// explainedPerson fills in a user of an identity provider from the user's last sign-in. Values in the request take
// precedence. Seeing the user's groups requires the same permission as seeing a key's groups.
func explainedPerson(ctx context.Context, c *serve.Call, body *management.ExplainPolicies, asked, found authz.Principal, asOwner bool) (authz.Principal, error) {
	found.Name, found.Tenant = cmp.Or(asked.Name, found.Name), cmp.Or(asked.Tenant, found.Tenant)
	if body.Context.Authentication != "" {
		found.AuthMethod = asked.AuthMethod
	}
	if body.Principal.Type != "" {
		found.Type = asked.Type
	}
	if body.Principal.Groups != nil {
		found.Groups = asked.Groups
	} else if !asOwner {
		return found, c.Authorize(ctx, authz.ActionListKeys, route.OnCluster(c))
	}
	return found, nil
}
