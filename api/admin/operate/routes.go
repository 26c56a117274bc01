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

// API holds the services that the handlers call. They are documented in admin.Options.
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
		route.Bind(management.OpListTasks, a.listTasks, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpShowTask, a.showTask, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpCancelTask, a.cancelTask, serve.Route{Resource: route.OnCluster, Targets: route.InPath(audit.KindTask, "task")}),

		route.Bind(management.OpListBackups, requireStore(a.Backups != nil, a.listBackups), serve.Route{
			Resource: route.OnCluster, Operates: true, Store: true,
		}),
		route.Bind(management.OpCreateBackup, requireStore(a.Backups != nil, a.createBackup), serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindBackup),
		}),
		route.Bind(management.OpShowBackup, requireStore(a.Backups != nil, a.showBackup), serve.Route{Resource: route.OnCluster, Operates: true, Store: true}),
		route.Bind(management.OpVerifyBackup, requireStore(a.Backups != nil, a.verifyBackup), serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: route.InPath(audit.KindBackup, "backup"),
		}),
		route.Bind(management.OpListBackupOperations, requireStore(a.Backups != nil, a.listBackupWork), serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpShowBackupOperation, requireStore(a.Backups != nil, a.showBackupWork), serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpStartRestore, requireStore(a.Restores != nil, a.startRestore), serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: restoredBackup,
		}),
		route.Bind(management.OpShowRestore, requireStore(a.Restores != nil, a.showRestore), serve.Route{Resource: route.OnCluster, Operates: true}),

		route.Bind(management.OpShowCluster, a.clusterStatus, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpListMembers, a.listMembers, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpVerifyCluster, a.verifyCluster, serve.Route{Resource: route.OnCluster, Operates: true, Timeout: route.VerifyTimeout}),
		route.Bind(management.OpJoinCluster, a.join, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode}),
		route.Bind(management.OpLeaveCluster, a.leave, serve.Route{Resource: route.OnCluster, Operates: true, Targets: thisNode}),
		route.Bind(management.OpTransferLeadership, a.transfer, serve.Route{Resource: route.OnCluster, Operates: true, Targets: newLeader}),
		route.Bind(management.OpFinishUpgrade, a.finishUpgrade, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpShowTime, a.showTime, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpSetTime, a.setTime, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpActivateCluster, a.activateCluster, serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpKeepCluster, a.keepCluster, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpListGossipKeys, a.listKeys, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpListJoinTokens, guardJoinTokens(a, a.listJoinTokens), serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpCreateJoinToken, guardJoinTokens(a, a.createJoinToken), serve.Route{
			Resource: route.OnCluster, Targets: route.Unnamed(audit.KindJoinToken),
		}),
		route.Bind(management.OpRevokeJoinToken, guardJoinTokens(a, a.revokeJoinToken), serve.Route{Resource: route.OnCluster, Targets: joinTokenInPath}),
		route.Bind(management.OpInstallGossipKey, a.onKeyring(a.Cluster.InstallKey), serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: gossipKey,
		}),
		route.Bind(management.OpUseGossipKey, a.onKeyring(a.Cluster.UseKey), serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey}),
		route.Bind(management.OpRemoveGossipKey, a.onKeyring(a.Cluster.RemoveKey), serve.Route{Resource: route.OnCluster, Operates: true, Targets: gossipKey}),
		route.Bind(management.OpShowTraffic, a.showTraffic, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpShowLogLevel, a.showLogLevel, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpChangeLogLevel, a.changeLogLevel, serve.Route{Resource: route.OnCluster, Operates: true, Targets: loggingNodes}),
		route.Bind(management.OpGatherSupport, a.gatherSupport, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true}),
		route.Bind(management.OpRemoveMember, a.onMember("removed", a.Cluster.Remove), serve.Route{Resource: route.OnCluster, Operates: true, Targets: member}),
		route.Bind(management.OpPromoteMember, a.onMember("promoted", a.Cluster.Promote), serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: member,
		}),
		route.Bind(management.OpDemoteMember, a.onMember("demoted", a.Cluster.Demote), serve.Route{Resource: route.OnCluster, Operates: true, Targets: member}),

		route.Bind(management.OpShowConfig, guardConfig(a, a.showConfig), serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpListConfigVersions, guardConfig(a, a.listConfigVersions), serve.Route{Resource: route.OnCluster}),
		route.Bind(management.OpChangeConfig, guardConfig(a, a.changeConfig), serve.Route{
			Resource: route.OnCluster, Timeout: configTimeout, Targets: route.Unnamed(audit.KindConfig),
		}),
		route.Bind(management.OpRollbackConfig, guardConfig(a, a.rollbackConfig), serve.Route{
			Resource: route.OnCluster, Timeout: configTimeout, Targets: route.Unnamed(audit.KindConfig),
		}),

		route.Bind(management.OpShowSecrets, a.showSecrets, serve.Route{Resource: route.OnCluster, Operates: true}),
		route.Bind(management.OpRotateSecrets, a.rotateSecrets, serve.Route{
			Resource: route.OnCluster, Operates: true, Targets: route.Unnamed(audit.KindDataKey),
		}),

		route.Bind(management.OpListProfiles, listProfiles, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true}),
		route.Bind(management.OpShowProfile, showProfile, serve.Route{Resource: route.OnCluster, Operates: true, Sensitive: true}),
	}
}
