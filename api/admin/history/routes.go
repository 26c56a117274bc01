// Package history has the handlers of the operations on dropped objects, earlier changes and their undo.
package history

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// API has the use cases that the handlers call. admin.Options describes them.
type API struct {
	Catalog *catalog.Catalog
	History Histories
	// Lifted warns about the masks and filters that end if a table or view gets another name.
	Lifted func(ctx context.Context, c *serve.Call, from, to authz.Resource, dropped bool) ([]string, error)
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		serve.Bind(management.OpListDropped, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory, Handle: a.listDropped}),
		serve.Bind(management.OpListReclaimable, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory, Handle: a.listReclaimable}),
		serve.Bind(management.OpUndrop, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.OpRestore), Targets: undropped, Handle: a.undrop}),
		serve.Bind(management.OpPurgeNow, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.OpPurge), Targets: purged, Handle: a.purgeNow}),
		serve.Bind(management.OpPreviewUndo, serve.Route{Resource: route.OnWarehouse, Store: true, Checks: serve.ChecksHistory, Timeout: undoTimeout, Handle: a.previewUndo}),
		serve.Bind(management.OpUndo, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory, Targets: undone, Timeout: undoTimeout, Handle: a.undo}),
		serve.Bind(management.OpTableHistory, serve.Route{Resource: route.OnTable, Handle: a.tableHistory}),
		serve.Bind(management.OpListSnapshots, serve.Route{Resource: route.OnTable, Handle: a.listSnapshots}),
		serve.Bind(management.OpListChanges, serve.Route{Resource: route.OnWarehouse, Checks: serve.ChecksHistory, Handle: a.listChanges}),
		serve.Bind(management.OpShowHistory, serve.Route{Resource: route.OnCluster, Handle: a.showHistory}),
		serve.Bind(management.OpSetHistory, serve.Route{Resource: route.OnCluster, Handle: a.setHistory}),
		serve.Bind(management.OpForgetHistory, serve.Route{Resource: route.OnCluster, Timeout: undoTimeout, Handle: a.forgetHistory}),
	}
}
