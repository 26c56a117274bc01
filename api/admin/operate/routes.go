// Package operate has the handlers of the operations on the cluster, backups, tasks, secrets and diagnostics.
package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/history"
	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/restore"
)

// API has the use cases that the handlers call. admin.Options describes them.
type API struct {
	Cluster     Cluster
	Tasks       Tasks
	History     history.Histories
	Maintenance *maintenance.Schedule
	Backups     Backups
	Restores    *restore.Restorer
	Secrets     Secrets
	JoinTokens  JoinTokens
	Config      Config
	Traffic     peers.Peers
	Supersede   func(context.Context) error
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	member := route.InPath(audit.KindNode, "node")
	return []serve.Route{
		serve.Bind(management.OpListTasks, serve.Route{Resource: route.OnCluster, Handle: a.listTasks}),
		serve.Bind(management.OpShowTask, serve.Route{Resource: route.OnCluster, Handle: a.showTask}),
		serve.Bind(management.OpCancelTask, serve.Route{Resource: route.OnCluster, Targets: route.InPath(audit.KindTask, "task"), Handle: a.cancelTask}),

		serve.Bind(management.OpListBackups, serve.Route{Resource: route.OnCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.listBackups)}),
		serve.Bind(management.OpCreateBackup, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindBackup), Handle: requireStore(a.Backups != nil, a.createBackup)}),
		serve.Bind(management.OpShowBackup, serve.Route{Resource: route.OnCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.showBackup)}),
		serve.Bind(management.OpVerifyBackup, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.InPath(audit.KindBackup, "backup"), Handle: requireStore(a.Backups != nil, a.verifyBackup)}),
		serve.Bind(management.OpListBackupOperations, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.listBackupWork)}),
		serve.Bind(management.OpShowBackupOperation, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.showBackupWork)}),
		serve.Bind(management.OpStartRestore, serve.Route{Resource: route.OnCluster, Operates: true, Targets: restoredBackup, Handle: requireStore(a.Restores != nil, a.startRestore)}),
		serve.Bind(management.OpShowRestore, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Restores != nil, a.showRestore)}),

		serve.Bind(management.OpShowCluster, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.clusterStatus}),
		serve.Bind(management.OpListMembers, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listMembers}),
		serve.Bind(management.OpVerifyCluster, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: route.VerifyTimeout, Handle: a.verifyCluster}),
		serve.Bind(management.OpJoinCluster, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode, Handle: a.join}),
		serve.Bind(management.OpLeaveCluster, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode, Handle: a.leave}),
		serve.Bind(management.OpTransferLeadership, serve.Route{Resource: route.OnCluster, Operates: true, Targets: newLeader, Handle: a.transfer}),
		serve.Bind(management.OpFinishUpgrade, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.finishUpgrade}),
		serve.Bind(management.OpShowTime, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showTime}),
		serve.Bind(management.OpSetTime, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.setTime}),
		serve.Bind(management.OpActivateCluster, serve.Route{Resource: route.OnCluster, Handle: a.activateCluster}),
		serve.Bind(management.OpKeepCluster, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.keepCluster}),
		serve.Bind(management.OpListGossipKeys, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listKeys}),
		serve.Bind(management.OpListJoinTokens, serve.Route{Resource: route.OnCluster, Handle: a.guardJoinTokens(a.listJoinTokens)}),
		serve.Bind(management.OpCreateJoinToken, serve.Route{Resource: route.OnCluster, Targets: route.Unnamed(audit.KindJoinToken), Handle: a.guardJoinTokens(a.createJoinToken)}),
		serve.Bind(management.OpRevokeJoinToken, serve.Route{Resource: route.OnCluster, Targets: joinTokenInPath, Handle: a.guardJoinTokens(a.revokeJoinToken)}),
		serve.Bind(management.OpInstallGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.InstallKey)}),
		serve.Bind(management.OpUseGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.UseKey)}),
		serve.Bind(management.OpRemoveGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.RemoveKey)}),
		serve.Bind(management.OpShowTraffic, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showTraffic}),
		serve.Bind(management.OpShowLogLevel, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.applyLogLevel}),
		serve.Bind(management.OpChangeLogLevel, serve.Route{Resource: route.OnCluster, Operates: true, Targets: loggingNodes, Handle: a.applyLogLevel}),
		serve.Bind(management.OpGatherSupport, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: a.gatherSupport}),
		serve.Bind(management.OpRemoveMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("removed", a.Cluster.Remove)}),
		serve.Bind(management.OpPromoteMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("promoted", a.Cluster.Promote)}),
		serve.Bind(management.OpDemoteMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("demoted", a.Cluster.Demote)}),

		serve.Bind(management.OpShowConfig, serve.Route{Resource: route.OnCluster, Handle: a.guardConfig(a.showConfig)}),
		serve.Bind(management.OpListConfigVersions, serve.Route{Resource: route.OnCluster, Handle: a.guardConfig(a.listConfigVersions)}),
		serve.Bind(management.OpChangeConfig, serve.Route{Resource: route.OnCluster, Timeout: configTimeout, Targets: route.Unnamed(audit.KindConfig), Handle: a.guardConfig(a.changeConfig)}),
		serve.Bind(management.OpRollbackConfig, serve.Route{Resource: route.OnCluster, Timeout: configTimeout, Targets: route.Unnamed(audit.KindConfig), Handle: a.guardConfig(a.rollbackConfig)}),

		serve.Bind(management.OpShowSecrets, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showSecrets}),
		serve.Bind(management.OpRotateSecrets, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindDataKey), Handle: a.rotateSecrets}),

		serve.Bind(management.OpListProfiles, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: listProfiles}),
		serve.Bind(management.OpShowProfile, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: showProfile}),
	}
}
