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
	Traffic     peers.Peers
	Supersede   func(context.Context) error
}

// Routes returns the routes of the package.
func (a *API) Routes() []serve.Route {
	member := route.InPath(audit.KindNode, "node")
	return []serve.Route{
		route.Bind(management.OpListTasks, serve.Route{Resource: route.OnCluster, Handle: a.listTasks}),
		route.Bind(management.OpShowTask, serve.Route{Resource: route.OnCluster, Handle: a.showTask}),
		route.Bind(management.OpCancelTask, serve.Route{Resource: route.OnCluster, Targets: route.InPath(audit.KindTask, "task"), Handle: a.cancelTask}),

		route.Bind(management.OpListBackups, serve.Route{Resource: route.OnCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.listBackups)}),
		route.Bind(management.OpCreateBackup, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindBackup), Handle: requireStore(a.Backups != nil, a.createBackup)}),
		route.Bind(management.OpShowBackup, serve.Route{Resource: route.OnCluster, Operates: true, Store: true, Handle: requireStore(a.Backups != nil, a.showBackup)}),
		route.Bind(management.OpVerifyBackup, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.InPath(audit.KindBackup, "backup"), Handle: requireStore(a.Backups != nil, a.verifyBackup)}),
		route.Bind(management.OpListBackupOperations, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.listBackupWork)}),
		route.Bind(management.OpShowBackupOperation, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Backups != nil, a.showBackupWork)}),
		route.Bind(management.OpStartRestore, serve.Route{Resource: route.OnCluster, Operates: true, Targets: restoredBackup, Handle: requireStore(a.Restores != nil, a.startRestore)}),
		route.Bind(management.OpShowRestore, serve.Route{Resource: route.OnCluster, Operates: true, Handle: requireStore(a.Restores != nil, a.showRestore)}),

		route.Bind(management.OpShowCluster, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.clusterStatus}),
		route.Bind(management.OpListMembers, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listMembers}),
		route.Bind(management.OpVerifyCluster, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: route.VerifyTimeout, Handle: a.verifyCluster}),
		route.Bind(management.OpJoinCluster, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode, Handle: a.join}),
		route.Bind(management.OpLeaveCluster, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode, Handle: a.leave}),
		route.Bind(management.OpTransferLeadership, serve.Route{Resource: route.OnCluster, Operates: true, Targets: newLeader, Handle: a.transfer}),
		route.Bind(management.OpFinishUpgrade, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.finishUpgrade}),
		route.Bind(management.OpShowTime, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showTime}),
		route.Bind(management.OpSetTime, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.setTime}),
		route.Bind(management.OpActivateCluster, serve.Route{Resource: route.OnCluster, Handle: a.activateCluster}),
		route.Bind(management.OpKeepCluster, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.keepCluster}),
		route.Bind(management.OpListGossipKeys, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.listKeys}),
		route.Bind(management.OpListJoinTokens, serve.Route{Resource: route.OnCluster, Handle: a.guardJoinTokens(a.listJoinTokens)}),
		route.Bind(management.OpCreateJoinToken, serve.Route{Resource: route.OnCluster, Targets: route.Unnamed(audit.KindJoinToken), Handle: a.guardJoinTokens(a.createJoinToken)}),
		route.Bind(management.OpRevokeJoinToken, serve.Route{Resource: route.OnCluster, Targets: joinTokenInPath, Handle: a.guardJoinTokens(a.revokeJoinToken)}),
		route.Bind(management.OpInstallGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.InstallKey)}),
		route.Bind(management.OpUseGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.UseKey)}),
		route.Bind(management.OpRemoveGossipKey, serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey, Handle: a.onKeyring(a.Cluster.RemoveKey)}),
		route.Bind(management.OpShowTraffic, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showTraffic}),
		route.Bind(management.OpShowLogLevel, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.applyLogLevel}),
		route.Bind(management.OpChangeLogLevel, serve.Route{Resource: route.OnCluster, Operates: true, Targets: loggingNodes, Handle: a.applyLogLevel}),
		route.Bind(management.OpGatherSupport, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: a.gatherSupport}),
		route.Bind(management.OpRemoveMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("removed", a.Cluster.Remove)}),
		route.Bind(management.OpPromoteMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("promoted", a.Cluster.Promote)}),
		route.Bind(management.OpDemoteMember, serve.Route{Resource: route.OnCluster, Operates: true, Targets: member, Handle: a.onMember("demoted", a.Cluster.Demote)}),

		route.Bind(management.OpShowSecrets, serve.Route{Resource: route.OnCluster, Operates: true, Handle: a.showSecrets}),
		route.Bind(management.OpRotateSecrets, serve.Route{Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindDataKey), Handle: a.rotateSecrets}),

		route.Bind(management.OpListProfiles, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: listProfiles}),
		route.Bind(management.OpShowProfile, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true, Handle: showProfile}),
	}
}
