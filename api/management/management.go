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
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/restore"
)

// Catalog has the use cases of the catalog that operators need.
type Catalog interface {
	// Warehouse returns a warehouse, or the default one for "".
	Warehouse(ctx context.Context, read ledger.Read, name string) (*catalog.WarehouseInfo, error)
	// ListOverviews lists the tables, or the views, of a namespace.
	ListOverviews(ctx context.Context, read ledger.Read, warehouse string, path catalog.Namespace, view bool, page ledger.Page) (*ledger.List[catalog.Overview], error)
	// LoadTable returns a table.
	LoadTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error)
	// TableExists returns an error if the table does not exist.
	TableExists(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (uint64, error)
	// PurgeTable drops a table, and has its files deleted without a delay.
	PurgeTable(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier, force bool) (uint64, error)
	// VerifyTable compares a table's metadata with its metadata file.
	VerifyTable(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (*metadata.Verification, error)
	// RebuildTable restores a table's metadata from its metadata file, and returns how
	// they differed.
	RebuildTable(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier) (*metadata.Verification, error)
	// Folders returns the folders of a table's files.
	Folders(ctx context.Context, read ledger.Read, t *catalog.Table, may catalog.Permissions) (folders.Folders, error)
	// FindOutsideFiles searches a table for files outside of its folders.
	FindOutsideFiles(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, may catalog.Permissions, walk catalog.WalkOutside) (*catalog.OutsideFiles, error)
	// PreviewRegister checks a register without making it.
	LoadOrigin(ctx context.Context, read ledger.Read, warehouse string, kind catalog.ObjectKind, id catalog.Identifier) (catalog.Origin, uint64, error)
	PreviewRegister(ctx context.Context, read ledger.Read, warehouse string, req catalog.PreviewRegister) (*catalog.RegisterPreview, error)
	// RegisterTable creates a table from a metadata file.
	RegisterTable(ctx context.Context, change ledger.Change, warehouse string, req catalog.RegisterTable) (*catalog.Table, error)
	// AddFolders gives a table further folders.
	AddFolders(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier, locations []string) (uint64, error)
	// ReleaseFolder takes an earlier or added folder from a table.
	ReleaseFolder(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier, folder string) (uint64, error)
	// EffectiveProperties returns a table's properties after inheritance, and the log index.
	EffectiveProperties(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) ([]inherit.Setting, uint64, error)
	// TableReports returns the last reports about a table that this node received.
	TableReports(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) ([]*catalog.Report, error)
	// Labels returns the labels of a table, or of a view.
	Labels(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, view bool) (*catalog.Labels, error)
	// ChangeLabels changes the labels of a table, or of a view.
	ChangeLabels(ctx context.Context, change ledger.Change, warehouse string, id catalog.Identifier, view bool, labels catalog.LabelsChange) (uint64, error)
}

// Options configure the operations. Those up to Search are required.
type Options struct {
	Catalog     Catalog
	History     Histories
	Maintenance Maintainer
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
