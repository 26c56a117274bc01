// Package management implements the API for operators, which the commands use. Paths
// begin with /management/v1, field names are in snake_case.
package management

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/restore"
)

// Options configure the operations. Those up to Search are required.
type Options struct {
	Catalog     *catalog.Catalog
	History     Histories
	Maintenance *maintenance.Schedule
	Cluster     Cluster
	Keys        *identity.Keys
	Policies    *policy.Policies
	Grants      *grant.Grants
	Warehouses  *warehouse.Warehouses
	Tasks       Tasks
	Search      *search.Index
	// Backups is nil without a snapshot store.
	Backups Backups
	// Restores is nil if restoring is not possible.
	Restores *restore.Restorer
	// Audit is nil without an audit log.
	Audit Audit
	// Secrets is nil if the cluster stores no secrets.
	Secrets Secrets
	// JoinTokens may be nil.
	JoinTokens JoinTokens
	// Logins refuses all logins if it is zero.
	Logins login.Logins
	// Workers answers the messages of remote workers. It is nil if this node has no work for them.
	Workers func(context.Context, *worker.Message) (*worker.Answer, error)
	// Previews reads the first rows of tables. It may be nil.
	Previews *maintenance.Previews
	// Traffic reaches traffic.Service on the members. It may be nil.
	Traffic peers.Peers
	// StoreProblems returns for each node that can't use the store of a warehouse the reason. It may be nil.
	StoreProblems func(ctx context.Context, warehouse string) map[string]string
	// Supersede makes the clusters stop from which this one was restored or recovered. Optional.
	Supersede func(context.Context) error
}

// api has the options that the handlers share.
type api struct{ Options }

// Routes returns the operations for operators.
func Routes(opts Options) ([]serve.Route, error) {
	if opts.Catalog == nil || opts.History == nil || opts.Maintenance == nil || opts.Cluster == nil || opts.Keys == nil || opts.Policies == nil || opts.Grants == nil || opts.Warehouses == nil || opts.Tasks == nil || opts.Search == nil {
		return nil, errors.New("management: Catalog, History, Maintenance, Cluster, Keys, Policies, Grants, Warehouses, Tasks and Search are required")
	}
	return allRoutes(opts), nil
}

// Declared returns the routes for the OpenAPI description. Their handlers must not be called.
func Declared() []serve.Route {
	return allRoutes(Options{Cluster: struct{ Cluster }{}}) // some routes take its method values
}

func allRoutes(opts Options) []serve.Route {
	a := &api{opts}
	routes := slices.Concat(a.accessRoutes(), a.operateRoutes(), a.warehousesRoutes(), a.tablesRoutes(), a.historyRoutes())
	for i, r := range routes {
		if r.Operates && r.Change { // set here so that no route can lack it
			routes[i].Handle = a.recheckRights(r.Handle)
		}
	}
	return routes
}

// bind completes a route by the declaration of its operation.
func bind[Request, Response any](op Operation[Request, Response], r serve.Route) serve.Route {
	d := &op.Declaration
	r.Method, r.Path, r.Action, r.Body = d.Method, d.Path, authz.Action(d.Permission), d.Request != nil
	r.Change, r.Operation = d.Change != "", d.Change
	for _, p := range d.Query {
		r.Query = append(r.Query, p.Name)
	}
	return r
}

func onCluster(*serve.Call) authz.Resource { return authz.Resource{Kind: authz.KindCluster} }

func onWarehouse(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: c.Param("warehouse")}
}

func onTable(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindTable, Warehouse: c.Param("warehouse"), Namespace: c.Namespace, Name: c.Name}
}
