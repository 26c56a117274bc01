package management

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

func (a *api) historyRoutes() []serve.Route {
	return []serve.Route{
		bind(OpListDropped, serve.Route{Resource: onWarehouse, Checks: serve.ChecksHistory, Handle: a.listDropped}),
		bind(OpListReclaimable, serve.Route{Resource: onWarehouse, Checks: serve.ChecksHistory, Handle: a.listReclaimable}),
		bind(OpUndrop, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.OpRestore), Targets: undropped, Handle: a.undrop}),
		bind(OpPurgeNow, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.OpPurge), Targets: purged, Handle: a.purgeNow}),
		bind(OpPreviewUndo, serve.Route{Resource: onWarehouse, Store: true, Checks: serve.ChecksHistory, Timeout: undoTimeout, Handle: a.previewUndo}),
		bind(OpUndo, serve.Route{Resource: onWarehouse, Checks: serve.ChecksHistory, Targets: undone, Timeout: undoTimeout, Handle: a.undo}),
		bind(OpTableHistory, serve.Route{Resource: onTable, Handle: a.tableHistory}),
		bind(OpListSnapshots, serve.Route{Resource: onTable, Handle: a.listSnapshots}),
		bind(OpListChanges, serve.Route{Resource: onWarehouse, Checks: serve.ChecksHistory, Handle: a.listChanges}),
		bind(OpShowHistory, serve.Route{Resource: onCluster, Handle: a.showHistory}),
		bind(OpSetHistory, serve.Route{Resource: onCluster, Handle: a.setHistory}),
		bind(OpForgetHistory, serve.Route{Resource: onCluster, Timeout: undoTimeout, Handle: a.forgetHistory}),
	}
}
