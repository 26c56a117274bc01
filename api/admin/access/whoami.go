package access

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxLevels limits the levels of the name parameter, and thus the authorization work for one request. Real names in a
// catalog have fewer levels.
const maxLevels = 32

// localState selects this node's own state for a read, so the read needs no leader. Authorization uses the same state.
var localState = ledger.Read{Consistency: cluster.Stale}

func (a *API) showCaller(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Caller], error) {
	name := serve.SplitNamespace(c.Query.Get("name"))
	if len(name) > maxLevels || slices.Contains(name, "") {
		return nil, serve.BadRequest("Invalid query: name must have at most %d levels, and no empty one", maxLevels)
	}
	p := c.Principal
	out := management.Caller{
		ID: p.ID, Name: p.Name, Tenant: p.Tenant, Groups: append([]string{}, p.Groups...), Authentication: string(p.AuthMethod), Holder: a.asHolder(p),
		OnCluster:   allowedActions(ctx, c, route.OnCluster(c), authz.Resource{Kind: authz.KindPolicySet}),
		OnWarehouse: []string{}, OnLevels: [][]string{},
	}
	if p.KeyID != "" {
		if key, err := a.Keys.Get(ctx, localState, p, p.KeyID); err == nil {
			out.KeyExpiresAt = route.OptionalTime(key.Expires)
		}
	}
	var err error
	if out.Warehouses, err = a.connectable(ctx, c); err != nil {
		return nil, err
	}
	// The caller has no permissions on a missing warehouse, so a missing warehouse looks the same as a hidden warehouse.
	wh, err := a.Catalog.Warehouse(ctx, localState, c.Query.Get(route.WarehouseQuery))
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return route.JSON(0, out)
	}
	if err != nil {
		return nil, err
	}
	warehouse, policies := route.OnWarehouseNamed(wh.Name), authz.Resource{Kind: authz.KindPolicySet, Warehouse: wh.Name}
	if !c.Sees(ctx, authz.ActionGetConfig, warehouse) && !c.Sees(ctx, authz.ActionShowWarehouse, warehouse) && !c.Sees(ctx, authz.ActionShowPolicies, policies) {
		return route.JSON(0, out)
	}
	out.Warehouse, out.OnWarehouse = wh.Name, allowedActions(ctx, c, warehouse, policies)
	for i := range name {
		out.OnLevels = append(out.OnLevels, a.actionsOnName(ctx, c, wh.Name, name[:i+1]))
	}
	return route.JSON(0, out)
}

// asHolder returns the text that names a principal in a grant, such as "key:etl".
func (a *API) asHolder(p authz.Principal) string {
	switch {
	case p.NameID() != "":
		return a.Grants.Display(grant.Holder{Kind: grant.KindUser, ID: p.NameID()}).String()
	case p.KeyID == "":
		return "user:" + p.ID
	case authn.IsID(p.Name):
		return "key:" + p.KeyID
	}
	return "key:" + p.Name
}

// connectable returns the warehouses that the caller may connect to. It returns nil unless the request sets
// warehouses=true, because each warehouse costs an authorization decision.
func (a *API) connectable(ctx context.Context, c *serve.Call) ([]string, error) {
	if asked, err := route.BoolParam(c, "warehouses"); err != nil || !asked {
		return nil, err
	}
	list, err := a.Warehouses.List(ctx, localState, ledger.Page{})
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, wh := range list.Warehouses {
		if c.May(ctx, authz.ActionGetConfig, route.OnWarehouseNamed(wh.Name)) {
			names = append(names, wh.Name)
		}
	}
	return names, nil
}

// actionsOnName returns the actions that the caller may perform on the named object. It considers name both as a
// namespace and as a table or view.
func (a *API) actionsOnName(ctx context.Context, c *serve.Call, warehouse string, name []string) []string {
	actions := allowedActions(ctx, c, authz.Resource{Kind: authz.KindNamespace, Warehouse: warehouse, Namespace: name})
	id := catalog.Identifier{Namespace: name[:len(name)-1], Name: name[len(name)-1]}
	for _, kind := range []authz.Kind{authz.KindTable, authz.KindView} {
		entry := authz.Resource{Kind: kind, Warehouse: warehouse, Namespace: id.Namespace, Name: id.Name}
		// Skip a table or view that is missing or hidden from the caller. Permissions can depend on labels, so the caller could otherwise use the
		// returned actions to distinguish a hidden object from a missing one.
		labels, err := a.Catalog.Labels(ctx, localState, warehouse, id, kind == authz.KindView)
		if err != nil || labels.Vacant || !c.Sees(ctx, kind.LoadAction(), entry) {
			continue
		}
		actions = append(actions, allowedActions(ctx, c, entry)...)
	}
	return actions
}

func allowedActions(ctx context.Context, c *serve.Call, resources ...authz.Resource) []string {
	allowed := []string{}
	for _, resource := range resources {
		for _, action := range cedar.ActionsOn(resource.Kind) {
			if c.Sees(ctx, action, resource) {
				allowed = append(allowed, string(action))
			}
		}
	}
	return allowed
}
