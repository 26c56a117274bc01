// Package access has the handlers of the operations on keys, logins, policies, grants, masks, row filters and the audit log.
package access

import (
	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/audit"
)

// API holds the services that the handlers call. admin.Options documents the fields.
type API struct {
	Catalog    *catalog.Catalog
	Keys       *identity.Keys
	Policies   *policy.Policies
	Grants     *grant.Grants
	Warehouses *warehouse.Warehouses
	Audit      Audit
	Logins     login.Logins
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	return []serve.Route{
		route.Bind(management.OpListRestrictions, a.listRestrictions, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants)}),
		route.Bind(management.OpCreateRestriction, a.changeRestriction(false), serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget,
		}),
		route.Bind(management.OpPreviewRestriction, a.previewRestriction, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionShowGrants),
		}),
		route.Bind(management.OpDropRestriction, a.changeRestriction(true), serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget,
		}),
		// Each user of the warehouse may list. The handler authorizes each entry.
		route.Bind(management.OpListRecordedRenames, a.listRecordedRenames, serve.Route{Resource: route.OnWarehouse, ByBody: true}),
		route.Bind(management.OpDropRecordedRename, a.dropRecordedRename, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: recordedRenameTarget,
		}),
		route.Bind(management.OpListGrants, a.listGrants, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants)}),
		route.Bind(management.OpGrant, a.giveGrant, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted,
		}),
		route.Bind(management.OpRevokeGrant, a.revokeGrant, serve.Route{
			Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted,
		}),
		route.Bind(management.OpRevokeAll, a.revokeAll, serve.Route{
			Resource: route.OnCluster, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: revokedHolder,
		}),
		route.Bind(management.OpListUsers, a.listUsers, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionManageGrants)}),
		route.Bind(management.OpListPeople, a.listPeople, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpShowPersonAccess, a.showPersonAccess, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpPreviewRename, a.previewRename, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.OpRename)}),
		route.Bind(management.OpListAccess, a.listAccess, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants)}),

		route.Bind(management.OpListKeys, a.listAPIKeys, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpCreateKey, a.createKey, serve.Route{Resource: route.OnCluster, Targets: createdKey}),
		route.Bind(management.OpUpdateKey, a.updateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath}),
		route.Bind(management.OpRevokeKey, a.revokeKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath}),
		route.Bind(management.OpRotateKey, a.rotateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath}),
		route.Bind(management.OpWhoami, a.showCaller, serve.Route{Resource: route.OnCluster, ByBody: true, Operates: true, Checks: serve.ChecksNothing}),
		route.Bind(management.OpShowIdempotencyKey, showIdempotencyKey, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing}),

		route.Bind(management.OpGetPolicies, checkScope(a.getPolicies), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpPutPolicies, checkScope(a.putPolicies), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpListPolicySets, checkScope(a.listPolicySets), serve.Route{Resource: onClusterPolicies}),
		route.Bind(management.OpListPolicyVersions, checkScope(a.listPolicyVersions), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpDiffPolicies, checkScope(a.diffPolicies), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpValidatePolicies, checkScope(a.validatePolicies), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpRollbackPolicies, checkScope(a.rollbackPolicies), serve.Route{Resource: onPolicies}),
		route.Bind(management.OpExplainPolicies, checkScope(a.explainPolicies), serve.Route{
			Resource: onPolicies, ByBody: true, Checks: serve.Check(authz.ActionShowPolicies),
		}),
		route.Bind(management.OpTryPolicies, checkScope(a.tryPolicies), serve.Route{Resource: onPolicies}),

		// Logins need no permission, because they concern only the caller's own tokens.
		route.Bind(management.OpShowLogin, a.showLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing}),
		route.Bind(management.OpConfirmLogin, a.decideLogin(true), serve.Route{
			Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin),
		}),
		route.Bind(management.OpDenyLogin, a.decideLogin(false), serve.Route{
			Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin),
		}),
		route.Bind(management.OpCreateLoginToken, a.createLoginToken, serve.Route{
			Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin),
		}),
		route.Bind(management.OpLogout, a.logout, serve.Route{
			Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin),
		}),

		route.Bind(management.OpListAudit, a.listAudit, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpListReaders, a.listReaders, serve.Route{
			Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionManageGrants), Store: true,
		}),
		route.Bind(management.OpListAuditHeads, a.listAuditHeads, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpVerifyAudit, a.verifyAudit, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: verifyAuditTimeout}),
	}
}
