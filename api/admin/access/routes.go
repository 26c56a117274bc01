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
		route.Bind(management.OpListRestrictions, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listRestrictions}),
		route.Bind(management.OpCreateRestriction, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(false)}),
		route.Bind(management.OpDropRestriction, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(true)}),
		route.Bind(management.OpListGrants, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listGrants}),
		route.Bind(management.OpGrant, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.giveGrant}),
		route.Bind(management.OpRevokeGrant, serve.Route{Resource: route.OnWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.revokeGrant}),
		route.Bind(management.OpRevokeAll, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: revokedHolder, Handle: a.revokeAll}),
		route.Bind(management.OpListUsers, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionManageGrants), Handle: a.listUsers}),
		route.Bind(management.OpPreviewRename, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.OpRename), Handle: a.previewRename}),
		route.Bind(management.OpListAccess, serve.Route{Resource: route.OnWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listAccess}),

		route.Bind(management.OpListKeys, serve.Route{Resource: route.OnCluster, Handle: a.listAPIKeys}),
		route.Bind(management.OpCreateKey, serve.Route{Resource: route.OnCluster, Targets: createdKey, Handle: a.createKey}),
		route.Bind(management.OpUpdateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.updateKey}),
		route.Bind(management.OpRevokeKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.revokeKey}),
		route.Bind(management.OpRotateKey, serve.Route{Resource: route.OnCluster, Targets: keyInPath, Handle: a.rotateKey}),
		route.Bind(management.OpWhoami, serve.Route{Resource: route.OnCluster, ByBody: true, Operates: true, Checks: serve.ChecksNothing, Handle: a.showCaller}),

		route.Bind(management.OpGetPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.getPolicies)}),
		route.Bind(management.OpPutPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.putPolicies)}),
		route.Bind(management.OpListPolicySets, serve.Route{Resource: onClusterPolicies, Handle: checkScope(a.listPolicySets)}),
		route.Bind(management.OpListPolicyVersions, serve.Route{Resource: onPolicies, Handle: checkScope(a.listPolicyVersions)}),
		route.Bind(management.OpDiffPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.diffPolicies)}),
		route.Bind(management.OpValidatePolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.validatePolicies)}),
		route.Bind(management.OpRollbackPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.rollbackPolicies)}),
		route.Bind(management.OpExplainPolicies, serve.Route{Resource: onPolicies, ByBody: true, Checks: serve.Check(authz.ActionShowPolicies), Handle: checkScope(a.explainPolicies)}),
		route.Bind(management.OpTryPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.tryPolicies)}),

		// Logins need no permission, because they concern only the caller's own tokens.
		route.Bind(management.OpShowLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Handle: a.showLogin}),
		route.Bind(management.OpConfirmLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.decideLogin(true)}),
		route.Bind(management.OpDenyLogin, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.decideLogin(false)}),
		route.Bind(management.OpCreateLoginToken, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.createLoginToken}),
		route.Bind(management.OpLogout, serve.Route{Resource: route.OnCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: route.Unnamed(audit.KindLogin), Handle: a.logout}),

		route.Bind(management.OpListAudit, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listAudit}),
		route.Bind(management.OpListAuditHeads, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listAuditHeads}),
		route.Bind(management.OpVerifyAudit, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: verifyAuditTimeout, Handle: a.verifyAudit}),
	}
}
