// Package tables has the handlers of the operations on tables and views that are not part of the Iceberg protocol.
package tables

import (
	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/maintenance"
)

// API has the use cases that the handlers call. admin.Options describes them.
type API struct {
	Catalog     *catalog.Catalog
	Maintenance *maintenance.Schedule
	Search      *search.Index
	Previews    *maintenance.Previews
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		serve.Bind(management.OpVerifyTable, serve.Route{Resource: route.OnTable, Store: true, Timeout: route.VerifyTimeout, Handle: a.verifyTable}),
		serve.Bind(management.OpRebuildTable, serve.Route{Resource: route.OnTable, Handle: a.rebuildTable}),
		serve.Bind(management.OpListFolders, serve.Route{Resource: route.OnTable, Handle: a.listFolders}),
		// A commit can give the table the same directories, by a property.
		serve.Bind(management.OpAddFolders, serve.Route{Resource: route.OnTable, Needs: authz.OpUpdate, Handle: a.addFolders}),
		serve.Bind(management.OpShowTableOrigin, serve.Route{Resource: route.OnTable, Store: true, Handle: a.showTableOrigin}),
		serve.Bind(management.OpShowViewOrigin, serve.Route{Resource: onView, Store: true, Handle: a.showViewOrigin}),
		serve.Bind(management.OpPreviewRegister, serve.Route{Resource: route.OnNamespace, Store: true, Sensitive: true, Checks: serve.Check(authz.OpRegister), Timeout: registerTimeout, Handle: a.previewRegister}),
		serve.Bind(management.OpRegisterTableWithFolders, serve.Route{Resource: route.OnNamespace, Checks: serve.Check(authz.OpRegister), Targets: registeredTable, Timeout: registerTimeout, Handle: a.registerTable}),
		// Another table can claim a released directory and read its files, as after a drop.
		serve.Bind(management.OpReleaseFolder, serve.Route{Resource: route.OnTable, Needs: authz.OpDrop, Handle: a.releaseFolder}),
		serve.Bind(management.OpListTables, serve.Route{Resource: route.OnNamespace, Handle: a.listOverviews(authz.KindTable)}),
		serve.Bind(management.OpListViews, serve.Route{Resource: route.OnNamespace, Handle: a.listOverviews(authz.KindView)}),
		serve.Bind(management.OpShowEffectiveProperties, serve.Route{Resource: route.OnTable, Handle: a.showEffectiveProperties}),
		serve.Bind(management.OpPreviewRows, serve.Route{Resource: route.OnTable, Store: true, Handle: a.previewRows}),
		serve.Bind(management.OpPreviewRetention, serve.Route{Resource: route.OnTable, Needs: authz.OpChangeRetention, Store: true, Handle: a.previewRetention}),
		serve.Bind(management.OpListReports, serve.Route{Resource: route.OnTable, Handle: a.listReports}),
		serve.Bind(management.OpGetLabels, serve.Route{Resource: onLabelled, ByBody: true, Handle: a.getLabels}),
		serve.Bind(management.OpChangeLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels), Handle: a.changeLabels}),
		serve.Bind(management.OpRemoveLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels), Handle: a.removeLabels}),
		// Each principal may search. The result only has hits that the principal may load.
		serve.Bind(management.OpSearch, serve.Route{Resource: route.OnCluster, ByBody: true, Handle: a.search}),
	}
}
