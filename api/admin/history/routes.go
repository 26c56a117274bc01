// Package history has the handlers that list and restore dropped objects, and that list and undo earlier changes.
package history

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// API holds the services that the handlers call. They are documented in admin.Options.
type API struct {
	Catalog *catalog.Catalog
	History Histories
	// Lifted returns warnings about the masks and filters that would stop applying to a table or view after a rename.
	Lifted func(ctx context.Context, c *serve.Call, from, to authz.Resource, dropped bool) ([]string, error)
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		route.Bind(management.OpListDropped, a.listDropped, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory}),
		route.Bind(management.OpListReclaimable, a.listReclaimable, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory}),
		route.Bind(management.OpUndrop, a.undrop, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.OpRestore), Targets: undropped,
		}),
		route.Bind(management.OpPurgeNow, a.purgeNow, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.OpPurge), Targets: purged,
		}),
		route.Bind(management.OpReleaseHold, a.releaseHold, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.OpPurge), Targets: released,
		}),
		route.Bind(management.OpPreviewUndo, a.previewUndo, serve.Route{
			Resource: route.OnWarehouse, Store: true, Checks: serve.ChecksHistory, Timeout: undoTimeout,
		}),
		route.Bind(management.OpUndo, a.undo, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory, Targets: undone, Timeout: undoTimeout}),
		route.Bind(management.OpTableHistory, a.tableHistory, serve.Route{Resource: route.OnTable}),
		route.Bind(management.OpListSnapshots, a.listSnapshots, serve.Route{Resource: route.OnTable}),
		route.Bind(management.OpListChanges, a.listChanges, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory}),
		route.Bind(management.OpShowHistory, a.showHistory, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpSetHistory, a.setHistory, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpForgetHistory, a.forgetHistory, serve.Route{Resource: route.OnCluster, Timeout: undoTimeout}),
	}
}
