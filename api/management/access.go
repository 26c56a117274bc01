package management

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/catalog"
)

// AccessList is a page of the holders with rights on a name.
type AccessList struct {
	Holders       []HolderAccess `json:"holders"`
	AllGrants     bool           `json:"all_grants" doc:"The caller has the permission ShowGrants. Otherwise only its own grants and those of its groups count."`
	WithKeys      bool           `json:"with_keys" doc:"The caller has the permission ListKeys. Otherwise the groups of keys don't count."`
	WithPolicies  bool           `json:"with_policies" doc:"The caller has ShowGrants on the name, or ShowPolicies on the warehouse. Otherwise policies don't count."`
	Everyone      *CommonAccess  `json:"everyone,omitempty" doc:"The access of a principal without groups and grants, if it has any."`
	Permits       []PolicyRef    `json:"permits,omitempty" doc:"All policies that can let some principal read, also by its tenant, its attributes or the context."`
	NextPageToken string         `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// CommonAccess is the access that policies give to every principal.
type CommonAccess struct {
	Level      string      `json:"level" schema:"enum: [read, write, own]"`
	Restricted bool        `json:"restricted"`
	Rules      []string    `json:"rules,omitempty"`
	Policies   []PolicyRef `json:"policies"`
}

// HolderAccess has the level of a holder, and its origins.
type HolderAccess struct {
	Holder     GrantHolder `json:"holder"`
	Level      string      `json:"level" schema:"enum: ['', read, write, own]" doc:"The highest level of which an action is allowed. Empty if no grant of the holder has an effect."`
	Denied     []string    `json:"denied" doc:"The tested actions of that level and those below it that are not allowed."`
	Restricted bool        `json:"restricted" doc:"Policies hide rows or columns."`
	Rules      []string    `json:"rules,omitempty" doc:"The masks and filters that reach the holder. Each applies only to tables and views with its column."`
	Ended      bool        `json:"ended" doc:"The holder is an API key that is no longer valid."`
	Grants     []Grant     `json:"grants" doc:"The holder's own grants on the name and above it."`
	Groups     []string    `json:"groups" doc:"The groups of a key that have permissions or grants here."`
	Policies   []PolicyRef `json:"policies" doc:"The policies that permit, and those that forbid a part of the level or of a grant."`
}

// accessResource returns the resource of the query. It need not exist, because grants and policies go by names.
func accessResource(c *serve.Call) (authz.Resource, error) {
	path := serve.SplitNamespace(c.Query.Get("path"))
	kind, err := objectKind(cmp.Or(c.Query.Get("kind"), string(catalog.NamespaceObject)))
	if err != nil || len(path) == 0 && kind == catalog.NamespaceObject {
		return onWarehouse(c), err
	}
	if err := catalog.CheckPath(kind, path); err != nil {
		return authz.Resource{}, err
	}
	return named(c, kind, path), nil
}

func (a *api) listAccess(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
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
	out := AccessList{
		Holders: []HolderAccess{}, AllGrants: c.Sees(ctx, authz.ActionShowGrants, on), WithKeys: c.Sees(ctx, authz.ActionListKeys, onCluster(c)),
		WithPolicies: c.Sees(ctx, authz.ActionShowPolicies, authz.Resource{Kind: authz.KindPolicySet, Warehouse: on.Warehouse}),
	}
	out.WithPolicies = out.WithPolicies || out.AllGrants
	if !out.AllGrants {
		if err := c.Authorize(ctx, on.Kind.LoadAction(), on); err != nil {
			return nil, err
		}
	}
	own := c.Holders()
	list, err := a.Policies.Access(ctx, c.Read, policy.AccessQuery{
		Request: c.AuthzRequest(authz.ActionShowGrants, on), Name: c.Query.Get("name"),
		SeesGrantsOf: func(holder, tenant string) bool {
			return out.AllGrants || slices.Contains(own, holder) && (tenant == "" || tenant == c.Principal.Tenant)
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
		shown := HolderAccess{
			Holder: GrantHolder(one.Holder), Level: string(one.Level), Denied: actionNames(one.Denied), Restricted: one.Restricted, Ended: one.Ended,
			Grants: []Grant{}, Groups: append([]string{}, one.Groups...), Policies: policyRefsOf(one.Policies), Rules: one.Rules,
		}
		for _, g := range one.Grants {
			g.Holder.Name = one.Holder.Name
			shown.Grants = append(shown.Grants, shownGrant(ctx, c, g))
		}
		out.Holders = append(out.Holders, shown)
	}
	if all := list.Everyone; all != nil {
		out.Everyone = &CommonAccess{Level: string(all.Level), Restricted: all.Restricted, Rules: all.Rules, Policies: policyRefsOf(all.Policies)}
	}
	out.Permits, out.NextPageToken = policyRefsOf(list.Permits), list.Next
	return serve.JSON(list.Index, out)
}

// remainingAccess returns the warnings for a revocation. That has succeeded, so an error is a warning too.
func (a *api) remainingAccess(ctx context.Context, c *serve.Call, on authz.Resource, holder grant.Holder) []string {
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
