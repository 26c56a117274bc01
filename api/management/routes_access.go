package management

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/ops/audit"
)

func (a *api) accessRoutes() []serve.Route {
	return []serve.Route{
		bind(OpListRestrictions, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listRestrictions}),
		bind(OpCreateRestriction, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(false)}),
		bind(OpDropRestriction, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: restrictionTarget, Handle: a.changeRestriction(true)}),
		bind(OpListGrants, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listGrants}),
		bind(OpGrant, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.giveGrant}),
		bind(OpRevokeGrant, serve.Route{Resource: onWarehouse, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: granted, Handle: a.revokeGrant}),
		bind(OpRevokeAll, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.Check(authz.ActionManageGrants), Targets: revokedHolder, Handle: a.revokeAll}),
		bind(OpListUsers, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.ActionManageGrants), Handle: a.listUsers}),
		bind(OpPreviewRename, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.OpRename), Handle: a.previewRename}),
		bind(OpListAccess, serve.Route{Resource: onWarehouse, Checks: serve.Check(authz.ActionShowGrants), Handle: a.listAccess}),

		bind(OpListKeys, serve.Route{Resource: onCluster, Handle: a.listAPIKeys}),
		bind(OpCreateKey, serve.Route{Resource: onCluster, Targets: createdKey, Handle: a.createKey}),
		bind(OpUpdateKey, serve.Route{Resource: onCluster, Targets: keyInPath, Handle: a.updateKey}),
		bind(OpRevokeKey, serve.Route{Resource: onCluster, Targets: keyInPath, Handle: a.revokeKey}),
		bind(OpRotateKey, serve.Route{Resource: onCluster, Targets: keyInPath, Handle: a.rotateKey}),
		bind(OpWhoami, serve.Route{Resource: onCluster, ByBody: true, Operates: true, Checks: serve.ChecksNothing, Handle: a.showCaller}),

		bind(OpGetPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.getPolicies)}),
		bind(OpPutPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.putPolicies)}),
		bind(OpListPolicySets, serve.Route{Resource: onClusterPolicies, Handle: checkScope(a.listPolicySets)}),
		bind(OpListPolicyVersions, serve.Route{Resource: onPolicies, Handle: checkScope(a.listPolicyVersions)}),
		bind(OpDiffPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.diffPolicies)}),
		bind(OpValidatePolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.validatePolicies)}),
		bind(OpRollbackPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.rollbackPolicies)}),
		bind(OpExplainPolicies, serve.Route{Resource: onPolicies, ByBody: true, Checks: serve.Check(authz.ActionShowPolicies), Handle: checkScope(a.explainPolicies)}),
		bind(OpTryPolicies, serve.Route{Resource: onPolicies, Handle: checkScope(a.tryPolicies)}),

		// Logins need no permission, because they concern only the caller's own tokens.
		bind(OpShowLogin, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksNothing, Handle: a.showLogin}),
		bind(OpConfirmLogin, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: unnamed(audit.KindLogin), Handle: a.decideLogin(true)}),
		bind(OpDenyLogin, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: unnamed(audit.KindLogin), Handle: a.decideLogin(false)}),
		bind(OpCreateLoginToken, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: unnamed(audit.KindLogin), Handle: a.createLoginToken}),
		bind(OpLogout, serve.Route{Resource: onCluster, ByBody: true, Checks: serve.ChecksNothing, Targets: unnamed(audit.KindLogin), Handle: a.logout}),

		bind(OpListAudit, serve.Route{Resource: onCluster, Operates: true, Handle: a.listAudit}),
		bind(OpListAuditHeads, serve.Route{Resource: onCluster, Operates: true, Handle: a.listAuditHeads}),
		bind(OpVerifyAudit, serve.Route{Resource: onCluster, Operates: true, Timeout: verifyAuditTimeout, Handle: a.verifyAudit}),
	}
}
