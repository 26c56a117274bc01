package management

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

func (a *api) tablesRoutes() []serve.Route {
	return []serve.Route{
		bind(OpVerifyTable, serve.Route{Resource: onTable, Store: true, Timeout: verifyTimeout, Handle: a.verifyTable}),
		bind(OpRebuildTable, serve.Route{Resource: onTable, Handle: a.rebuildTable}),
		bind(OpListFolders, serve.Route{Resource: onTable, Handle: a.listFolders}),
		// A commit can give the table the same directories, by a property.
		bind(OpAddFolders, serve.Route{Resource: onTable, Needs: authz.OpUpdate, Handle: a.addFolders}),
		bind(OpShowTableOrigin, serve.Route{Resource: onTable, Store: true, Handle: a.showTableOrigin}),
		bind(OpShowViewOrigin, serve.Route{Resource: onView, Store: true, Handle: a.showViewOrigin}),
		bind(OpPreviewRegister, serve.Route{Resource: onNamespace, Store: true, Sensitive: true, Checks: serve.Check(authz.OpRegister), Timeout: registerTimeout, Handle: a.previewRegister}),
		bind(OpRegisterTableWithFolders, serve.Route{Resource: onNamespace, Checks: serve.Check(authz.OpRegister), Targets: registeredTable, Timeout: registerTimeout, Handle: a.registerTable}),
		// Another table can claim a released directory and read its files, as after a drop.
		bind(OpReleaseFolder, serve.Route{Resource: onTable, Needs: authz.OpDrop, Handle: a.releaseFolder}),
		bind(OpListTables, serve.Route{Resource: onNamespace, Handle: a.listOverviews(authz.KindTable)}),
		bind(OpListViews, serve.Route{Resource: onNamespace, Handle: a.listOverviews(authz.KindView)}),
		bind(OpShowEffectiveProperties, serve.Route{Resource: onTable, Handle: a.showEffectiveProperties}),
		bind(OpPreviewRows, serve.Route{Resource: onTable, Store: true, Handle: a.previewRows}),
		bind(OpListReports, serve.Route{Resource: onTable, Handle: a.listReports}),
		bind(OpGetLabels, serve.Route{Resource: onLabelled, ByBody: true, Handle: a.getLabels}),
		bind(OpChangeLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels), Handle: a.changeLabels}),
		bind(OpRemoveLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels), Handle: a.removeLabels}),
		// Each principal may search. The result only has hits that the principal may load.
		bind(OpSearch, serve.Route{Resource: onCluster, ByBody: true, Handle: a.search}),
	}
}
