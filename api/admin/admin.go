// Package admin serves the management API. It collects the routes of its sub-packages, each of which has the handlers for one subject.
package admin

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/api/admin/access"
	"github.com/floeberg/floeberg/api/admin/history"
	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/admin/tables"
	"github.com/floeberg/floeberg/api/admin/warehouses"
	"github.com/floeberg/floeberg/api/serve"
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

// Options configure the operations. The fields up to Search are required.
type Options struct {
	Catalog     *catalog.Catalog
	History     history.Histories
	Maintenance *maintenance.Schedule
	Cluster     operate.Cluster
	Keys        *identity.Keys
	Policies    *policy.Policies
	Grants      *grant.Grants
	Warehouses  *warehouse.Warehouses
	Tasks       operate.Tasks
	Search      *search.Index
	// Backups is nil without a snapshot store.
	Backups operate.Backups
	// Restores is nil if restoring is not possible.
	Restores *restore.Restorer
	// Audit is nil without an audit log.
	Audit access.Audit
	// Secrets is nil if the cluster stores no secrets.
	Secrets operate.Secrets
	// JoinTokens may be nil.
	JoinTokens operate.JoinTokens
	// Config may be nil.
	Config operate.Config
	// Logins handles logins. Its zero value refuses every login.
	Logins login.Logins
	// Workers handles the messages from remote workers. It is nil if this node gives no tasks to remote workers.
	Workers func(context.Context, *worker.Message) (*worker.Response, error)
	// Previews reads the first rows of tables. It may be nil.
	Previews *maintenance.Previews
	// Traffic is used to call traffic.Service on each cluster member. It may be nil.
	Traffic peers.Peers
	// StoreProblems reports which nodes can't use a warehouse's object store. It may be nil.
	StoreProblems func(ctx context.Context, name string) warehouse.StoreProblems
	// Supersede stops this cluster's predecessors, which are the clusters that it was restored or recovered from. Optional.
	Supersede func(context.Context) error
}

// Routes returns the operations for operators.
func Routes(opts Options) ([]serve.Route, error) {
	if opts.Catalog == nil || opts.History == nil || opts.Maintenance == nil || opts.Cluster == nil || opts.Keys == nil || opts.Policies == nil || opts.Grants == nil || opts.Warehouses == nil || opts.Tasks == nil || opts.Search == nil {
		return nil, errors.New("admin: Catalog, History, Maintenance, Cluster, Keys, Policies, Grants, Warehouses, Tasks and Search are required")
	}
	return allRoutes(opts), nil
}

// Declared returns the routes for the OpenAPI description. Their handlers must not be called.
func Declared() []serve.Route {
	return allRoutes(Options{Cluster: struct{ operate.Cluster }{}}) // not nil, because some routes bind methods of Cluster
}

func allRoutes(o Options) []serve.Route {
	accessAPI := &access.API{Catalog: o.Catalog, Keys: o.Keys, Policies: o.Policies, Grants: o.Grants, Warehouses: o.Warehouses, Audit: o.Audit, Logins: o.Logins}
	routes := slices.Concat(
		accessAPI.Routes(),
		(&operate.API{
			Cluster: o.Cluster, Tasks: o.Tasks, History: o.History, Maintenance: o.Maintenance, Backups: o.Backups,
			Restores: o.Restores, Secrets: o.Secrets, JoinTokens: o.JoinTokens, Config: o.Config, Traffic: o.Traffic, Supersede: o.Supersede,
		}).Routes(),
		(&warehouses.API{Warehouses: o.Warehouses, UndoWindows: o.History, Maintenance: o.Maintenance, Workers: o.Workers, StoreProblems: o.StoreProblems}).Routes(),
		(&tables.API{Catalog: o.Catalog, Maintenance: o.Maintenance, Search: o.Search, Previews: o.Previews}).Routes(),
		(&history.API{Catalog: o.Catalog, History: o.History, Lifted: accessAPI.LiftedRestrictions}).Routes(),
	)
	for i, r := range routes {
		if r.Operates && r.Change { // wrapped centrally, so that no route can miss the recheck
			routes[i].Handle = recheckPermissions(o.Cluster, r.Handle)
		}
	}
	return routes
}

// recheckPermissions wraps the handler of a change that runs no transaction, so that the change fails if the caller's permission was revoked.
// A transaction needs no wrapper, because it requires that the records used for authorization (the read set) are unchanged. The wrapper makes
// the same check: it waits until the node has applied all acknowledged changes, and then validates the read set.
func recheckPermissions(cluster operate.Cluster, change serve.Handler) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		if err := cluster.CatchUp(ctx); err != nil {
			return nil, err
		}
		if err := c.Recheck(ctx); err != nil {
			return nil, err
		}
		return change(ctx, c)
	}
}
