package app

import (
	"context"
	"maps"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/app/collector"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/install/proxy"
	"github.com/floeberg/floeberg/ops/todo"
)

var (
	kindNoBackups = health.Register(health.Kind{
		Code: "no-backups", Severity: health.Warning,
		Summary: "No backups are made",
		Runbook: "backup.md#set-it-up",
	})
	kindDrill = health.Register(health.Kind{
		Code: "restore-drill", Severity: health.Info,
		Summary: "The cluster is a restore drill",
		Runbook: "backup.md#rehearse-a-restore",
	})
)

// nodeChecks returns the health checks that run on each node.
func (a *services) nodeChecks() collector.Checks {
	return collector.Checks{
		"its audit log":          health.Infallible(a.auditProblems),
		"its certificate":        a.watch.CertificateProblems,
		"its free disk space":    collector.FreeSpace(a.config.NodeID, a.config.DataDir, disk.Free),
		"its secret key":         health.Infallible(a.secrets.Problems),
		"its settings":           a.shared.Problems,
		"the default warehouse":  health.Infallible(a.watch.WarehouseProblems),
		"the identity providers": health.Infallible(a.providerProblems),
		"the object stores":      health.Infallible(a.storeProblems),
		"the rotation":           health.Infallible(a.rotation.Problems),
	}
}

// clusterChecks returns the health checks that run on the leader.
func (a *services) clusterChecks(keys *identity.Keys) collector.Checks {
	checks := collector.Checks{
		"the API keys":            keys.ExpiryProblems,
		"the activation":          a.catalog.History.PausedPurges,
		"the backups":             health.Infallible(a.backupProblems),
		"the dropped tables":      collector.Throttle(a.catalog.History.ForgottenTables),
		"the elections":           health.Infallible(a.node.ElectionProblems),
		"the migrations":          health.Infallible(a.migrations.Problems),
		"the purges":              a.catalog.History.HeldPurges,
		"the stores' policies":    health.Infallible(a.monitor.UnsafeStores),
		"the tables' directories": a.catalog.SharedFolders,
	}
	maps.Copy(checks, a.schedule.Checks())
	if a.backups != nil {
		checks["for a revert"] = a.backups.RevertProblems
	}
	return checks
}

func (a *services) startCollector(keys *identity.Keys) {
	a.collector = collector.New(collector.Options{
		Node:          a.config.NodeID,
		Peers:         cluster.ServicePeers{Node: a.node, Service: collector.Service},
		Logger:        a.logger,
		NodeChecks:    a.nodeChecks(),
		ClusterChecks: a.clusterChecks(keys),
		ProbeChecks: []func() []health.Problem{
			a.backupProblems, a.auditProblems, a.secrets.Problems, a.storeProblems, a.watch.WarehouseProblems, a.settings.LastProblems,
			a.node.OtherClusterProblems, a.node.UpgradeProblems,
		},
		Proxy:           a.probeProxy,
		BackupAge:       a.backupAge,
		Settings:        a.settings.Values,
		CompareSettings: a.settings.Compare,
	})
	a.node.HandleService(collector.Service, a.collector.Handle)
}

func (a *services) probeProxy(ctx context.Context) *management.Proxy {
	return proxy.Machine{}.Probe(ctx, a.config)
}

func (a *services) storeProblems() []health.Problem { return a.monitor.Outages(a.config.NodeID) }

func (a *services) backupProblems() []health.Problem {
	switch {
	case a.drill.Load():
		return []health.Problem{kindDrill.Problemf(todo.Drill).WithPublic("this cluster is a restore drill")}
	case a.backups == nil:
		return kindNoBackups.Problems("no backups are made, so the catalog is lost if all nodes lose their disks: run floeberg config set backup-store=URL")
	}
	return a.backups.Status().Problems
}

func (a *services) backupAge() *float64 {
	if a.backups == nil || a.drill.Load() {
		return nil
	}
	return a.backups.Status().AgeSeconds
}
