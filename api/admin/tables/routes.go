// Package tables has the handlers for those table and view operations that the Iceberg protocol does not define.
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

// API holds the services that the handlers call. They are documented in admin.Options.
type API struct {
	Catalog     *catalog.Catalog
	Maintenance *maintenance.Schedule
	Search      *search.Index
	Previews    *maintenance.Previews
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		route.Bind(management.OpVerifyTable, a.verifyTable, serve.Route{Resource: route.OnTable, Store: true, Timeout: route.VerifyTimeout}),
		route.Bind(management.OpRebuildTable, a.rebuildTable, serve.Route{Resource: route.OnTable}),
		route.Bind(management.OpListFolders, a.listFolders, serve.Route{Resource: route.OnTable}),
		// A commit can add the same directories by setting a table property, so this route needs only the permissions of a commit.
		route.Bind(management.OpAddFolders, a.addFolders, serve.Route{Resource: route.OnTable, Needs: authz.OpUpdate}),
		route.Bind(management.OpShowTableOrigin, a.showTableOrigin, serve.Route{Resource: route.OnTable, Store: true}),
		route.Bind(management.OpShowViewOrigin, a.showViewOrigin, serve.Route{Resource: onView, Store: true}),
		route.Bind(management.OpPreviewRegister, a.previewRegister, serve.Route{
			Resource: route.OnNamespace, Store: true, Sensitive: true, Checks: serve.Check(authz.OpRegister), Timeout: registerTimeout,
		}),
		route.Bind(management.OpRegisterTableWithFolders, a.registerTable, serve.Route{
			Resource: route.OnNamespace, Checks: serve.Check(authz.OpRegister), Targets: registeredTable, Timeout: registerTimeout,
		}),
		route.Bind(management.OpCloneTable, a.cloneTable, serve.Route{
			Resource: route.OnNamespace, Checks: serve.Check(authz.OpCreate), Targets: clonedTable, Timeout: cloneTimeout,
		}),
		// Releasing a directory needs the same permissions as dropping the table, because after either operation another table can claim
		// the directory and read its files.
		route.Bind(management.OpReleaseFolder, a.releaseFolder, serve.Route{Resource: route.OnTable, Needs: authz.OpDrop}),
		route.Bind(management.OpListNamespaces, a.listNamespaces, serve.Route{Resource: onParent}),
		route.Bind(management.OpListTables, a.listOverviews(authz.KindTable), serve.Route{Resource: route.OnNamespace}),
		route.Bind(management.OpListViews, a.listOverviews(authz.KindView), serve.Route{Resource: route.OnNamespace}),
		route.Bind(management.OpShowEffectiveProperties, a.showEffectiveProperties, serve.Route{Resource: route.OnTable}),
		route.Bind(management.OpPreviewRows, a.previewRows, serve.Route{Resource: route.OnTable, Store: true}),
		route.Bind(management.OpPreviewRetention, a.previewRetention, serve.Route{Resource: route.OnTable, Needs: authz.OpChangeRetention, Store: true}),
		route.Bind(management.OpListReports, a.listReports, serve.Route{Resource: route.OnTable}),
		route.Bind(management.OpGetLabels, a.getLabels, serve.Route{Resource: onLabelled, ByBody: true}),
		route.Bind(management.OpChangeLabels, a.changeLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels)}),
		route.Bind(management.OpRemoveLabels, a.removeLabels, serve.Route{Resource: onLabelled, ByBody: true, Checks: serve.Check(authz.ActionManageLabels)}),
		// Each user of the warehouse may list. The handler authorizes each entry.
		route.Bind(management.OpListVacantLabels, a.listVacantLabels, serve.Route{Resource: route.OnWarehouse, ByBody: true}),
		// Each principal may search. The result only has hits that the principal may load.
		route.Bind(management.OpSearch, a.search, serve.Route{Resource: route.OnCluster, ByBody: true}),
	}
}
