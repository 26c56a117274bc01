package management

import (
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/audit"
)

func (a *api) operateRoutes() []serve.Route {
	member := inPath(audit.KindNode, "node")
	return []serve.Route{
		bind(OpListTasks, serve.Route{Resource: onCluster, Handle: a.listTasks}),
		bind(OpShowTask, serve.Route{Resource: onCluster, Handle: a.showTask}),
		bind(OpCancelTask, serve.Route{Resource: onCluster, Targets: inPath(audit.KindTask, "task"), Handle: a.cancelTask}),

		bind(OpListBackups, serve.Route{Resource: onCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.listBackups)}),
		bind(OpCreateBackup, serve.Route{Resource: onCluster, Operates: true, Targets: unnamed(audit.KindBackup), Handle: requireStore(a.Backups != nil, a.createBackup)}),
		bind(OpShowBackup, serve.Route{Resource: onCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.showBackup)}),
		bind(OpVerifyBackup, serve.Route{Resource: onCluster, Operates: true, Targets: inPath(audit.KindBackup, "backup"), Handle: requireStore(a.Backups != nil, a.verifyBackup)}),
		bind(OpListBackupOperations, serve.Route{Resource: onCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.listBackupWork)}),
		bind(OpShowBackupOperation, serve.Route{Resource: onCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.showBackupWork)}),
		bind(OpStartRestore, serve.Route{Resource: onCluster, Operates: true, Targets: restoredBackup, Handle: requireStore(a.Restores != nil, a.startRestore)}),
		bind(OpShowRestore, serve.Route{Resource: onCluster, Operates: true, Handle: requireStore(a.Restores != nil, a.showRestore)}),

		bind(OpShowCluster, serve.Route{Resource: onCluster, Operates: true, Handle: a.clusterStatus}),
		bind(OpListMembers, serve.Route{Resource: onCluster, Operates: true, Handle: a.listMembers}),
		bind(OpVerifyCluster, serve.Route{Resource: onCluster, Operates: true, Timeout: verifyTimeout, Handle: a.verifyCluster}),
		bind(OpJoinCluster, serve.Route{Resource: onCluster, Operates: true, Targets: thisNode, Handle: a.join}),
		bind(OpLeaveCluster, serve.Route{Resource: onCluster, Operates: true, Targets: thisNode, Handle: a.leave}),
		bind(OpTransferLeadership, serve.Route{Resource: onCluster, Operates: true, Targets: newLeader, Handle: a.transfer}),
		bind(OpFinishUpgrade, serve.Route{Resource: onCluster, Operates: true, Handle: a.finishUpgrade}),
		bind(OpShowTime, serve.Route{Resource: onCluster, Operates: true, Handle: a.showTime}),
		bind(OpSetTime, serve.Route{Resource: onCluster, Operates: true, Handle: a.setTime}),
		bind(OpActivateCluster, serve.Route{Resource: onCluster, Handle: a.activateCluster}),
		bind(OpKeepCluster, serve.Route{Resource: onCluster, Operates: true, Handle: a.keepCluster}),
		bind(OpListGossipKeys, serve.Route{Resource: onCluster, Operates: true, Handle: a.listKeys}),
		bind(OpListJoinTokens, serve.Route{Resource: onCluster, Handle: a.guardJoinTokens(a.listJoinTokens)}),
		bind(OpCreateJoinToken, serve.Route{Resource: onCluster, Targets: unnamed(audit.KindJoinToken), Handle: a.guardJoinTokens(a.createJoinToken)}),
		bind(OpRevokeJoinToken, serve.Route{Resource: onCluster, Targets: joinTokenInPath, Handle: a.guardJoinTokens(a.revokeJoinToken)}),
		bind(OpInstallGossipKey, serve.Route{Resource: onCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.InstallKey)}),
		bind(OpUseGossipKey, serve.Route{Resource: onCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.UseKey)}),
		bind(OpRemoveGossipKey, serve.Route{Resource: onCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.RemoveKey)}),
		bind(OpShowTraffic, serve.Route{Resource: onCluster, Operates: true, Handle: a.showTraffic}),
		bind(OpShowLogLevel, serve.Route{Resource: onCluster, Operates: true, Handle: a.applyLogLevel}),
		bind(OpChangeLogLevel, serve.Route{Resource: onCluster, Operates: true, Targets: loggingNodes, Handle: a.applyLogLevel}),
		bind(OpGatherSupport, serve.Route{Resource: onCluster, Operates: true, Sensitive: true, Handle: a.gatherSupport}),
		bind(OpRemoveMember, serve.Route{Resource: onCluster, Operates: true, Targets: member, Handle: a.onMember("removed", a.Cluster.Remove)}),
		bind(OpPromoteMember, serve.Route{Resource: onCluster, Operates: true, Targets: member, Handle: a.onMember("promoted", a.Cluster.Promote)}),
		bind(OpDemoteMember, serve.Route{Resource: onCluster, Operates: true, Targets: member, Handle: a.onMember("demoted", a.Cluster.Demote)}),

		bind(OpShowSecrets, serve.Route{Resource: onCluster, Operates: true, Handle: a.showSecrets}),
		bind(OpRotateSecrets, serve.Route{Resource: onCluster, Operates: true, Targets: unnamed(audit.KindDataKey), Handle: a.rotateSecrets}),

		bind(OpListProfiles, serve.Route{Resource: onCluster, Operates: true, Sensitive: true, Handle: listProfiles}),
		bind(OpShowProfile, serve.Route{Resource: onCluster, Operates: true, Sensitive: true, Handle: showProfile}),
	}
}
