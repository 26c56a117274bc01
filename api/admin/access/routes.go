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

// API has the use cases that the handlers call. admin.Options describes them.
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
		serve.Bind(management.OpListRestrictions, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listRestrictions}),
		serve.Bind(management.OpCreateRestriction, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(false)}),
		serve.Bind(management.OpPreviewRestriction, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionShowGrants), Handle: a.previewRestriction}),
		serve.Bind(management.OpDropRestriction, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(true)}),
		serve.Bind(management.OpListGrants, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listGrants}),
		serve.Bind(management.OpGrant, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.giveGrant}),
		serve.Bind(management.OpRevokeGrant, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.revokeGrant}),
		serve.Bind(management.OpRevokeAll, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: revokedHolder, Handle: a.revokeAll}),
		serve.Bind(management.OpListUsers, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionManageGrants), Handle: a.listUsers}),
		serve.Bind(management.OpListPeople, serve.Route{Resource: route.OnCluster, Handle: a.listPeople}),
		serve.Bind(management.OpShowPersonAccess, serve.Route{Resource: route.OnCluster, Handle: a.showPersonAccess}),
		serve.Bind(management.OpPreviewRename, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.OpRename), Handle: a.previewRename}),
		serve.Bind(management.OpListAccess, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listAccess}),

		serve.Bind(management.OpListKeys, serve.Route{Resource: route.OnCluster, Handle: a.listAPIKeys}),
		serve.Bind(management.OpCreateKey, serve.Route{Resource: route.OnCluster, Targets: createdKey, Handle: a.createKey}),
		serve.Bind(management.OpUpdateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.updateKey}),
		serve.Bind(management.OpRevokeKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.revokeKey}),
		serve.Bind(management.OpRotateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.rotateKey}),
		serve.Bind(management.OpWhoami, serve.Route{Resource: route.OnCluster, ByBody: true, Operates: true, Checks: serve.ChecksNothing, Handle: a.showCaller}),

		serve.Bind(management.OpGetPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.getPolicies)}),
		serve.Bind(management.OpPutPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.putPolicies)}),
		serve.Bind(management.OpListPolicySets, serve.Route{Resource: onClusterPolicies, Handle: checkScope(a.listPolicySets)}),
		serve.Bind(management.OpListPolicyVersions, serve.Route{Resource: onPolicies, Handle: checkScope(a.listPolicyVersions)}),
		serve.Bind(management.OpDiffPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.diffPolicies)}),
		serve.Bind(management.OpValidatePolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.validatePolicies)}),
		serve.Bind(management.OpRollbackPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.rollbackPolicies)}),
		serve.Bind(management.OpExplainPolicies, serve.Route{Resource: onPolicies, ByBody: true, Checks: serve.Check(authz.ActionShowPolicies), Handle: checkScope(a.explainPolicies)}),
		serve.Bind(management.OpTryPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.tryPolicies)}),

		// Logins need no permission, because they concern only the caller's own tokens.
		serve.Bind(management.OpShowLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Handle: a.showLogin}),
		serve.Bind(management.OpConfirmLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.decideLogin(true)}),
		serve.Bind(management.OpDenyLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.decideLogin(false)}),
		serve.Bind(management.OpCreateLoginToken, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.createLoginToken}),
		serve.Bind(management.OpLogout, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.logout}),

		serve.Bind(management.OpListAudit, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listAudit}),
		serve.Bind(management.OpListReaders, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionManageGrants), Store: true, Handle: a.listReaders}),
		serve.Bind(management.OpListAuditHeads, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listAuditHeads}),
		serve.Bind(management.OpVerifyAudit, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: verifyAuditTimeout, Handle: a.verifyAudit}),
	}
}
