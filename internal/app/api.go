package app

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api"
	"github.com/floeberg/floeberg/api/admin"
	adminaccess "github.com/floeberg/floeberg/api/admin/access"
	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/app/bootstrap"
	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/internal/app/operator"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/catalog/planner"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/join"
	"github.com/floeberg/floeberg/internal/ledger/timerepair"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops"
	"github.com/floeberg/floeberg/ops/traffic"
	"github.com/floeberg/floeberg/ui"
)

// idempotencyLifetime is how long an Idempotency-Key is remembered. No client retries for so long.
const idempotencyLifetime = 30 * time.Minute

// lockService is the name of the service through which the leader grants locks on busy tables.
const lockService = "turn"

// serveAPI gives the HTTP listener its routes.
func (a *services) serveAPI(context.Context) error {
	cat := a.catalog
	authenticator, grants, err := a.newAuthenticator()
	if err != nil {
		return err
	}
	a.startRotation()
	authorizer, err := a.newAuthorizer()
	if err != nil {
		return err
	}
	files := access.New(a.stores, a.setup.Load().DefaultWarehouse)
	files.Logger = a.logger.With("component", "access")
	plans := planner.New(a.stores, int64(a.config.PlanCacheMB)<<20)
	serving, stop := context.WithCancel(context.Background())
	// Cleanup runs in reverse order. This step is added last, so it runs first. It ends the long polls for events, which would
	// otherwise hold up the node's wait for all requests to finish.
	defer a.cleanup.add("ending waits for events", func(context.Context) error { stop(); return nil })
	routes, err := rest.Routes(rest.Options{Catalog: cat, History: cat.History, Access: files, Planner: plans, IdempotencyLifetime: idempotencyLifetime, Serving: serving})
	if err != nil {
		return err
	}
	joins := &join.Server{Config: a.config, Ledger: a.ledger, Peers: func() []cluster.Peer { return a.node.Status().Peers }}
	managed, err := a.managementRoutes(cat, plans, joins)
	if err != nil {
		return err
	}
	rates := a.rates()
	logger := a.logger.With("component", "api")
	open := rest.OpenOptions{Rates: rates, AuthFailed: a.metrics.AuthFailure, Audit: a.audit, Logger: logger}
	if grants != nil {
		open.Tokens = grants
	}
	admission := operate.Admission{Admitter: joins, Rates: rates, Audit: a.audit, AuthFailed: a.metrics.AuthFailure}
	devices := adminaccess.DeviceLogin{Logins: a.logins(), Rates: rates, Audit: a.audit, AuthFailed: a.metrics.AuthFailure}
	handler, err := serve.New(serve.Options{
		Proxies:          a.proxies(a.config),
		Origins:          a.config.Limits.CORSOrigins,
		Rates:            rates,
		Authenticator:    authenticator,
		Authorizer:       bootstrap.Authorizer{Authorizer: authorizer},
		NodeID:           a.config.NodeID,
		Logger:           logger,
		Events:           metrics.APIEvents(a.metrics),
		Ready:            a.Ready,
		ReadyForReads:    a.readyForReads,
		InRotation:       a.rotation.Ready,
		Stopping:         a.draining.Load,
		Promoted:         a.node.CheckPromoted,
		HasMember:        a.hasMember,
		Ledger:           a.ledger,
		FindPerson:       a.newGrants().FindPerson,
		ProviderGroups:   a.config.OIDC.GroupsMap,
		TrinoGroups:      a.config.Trino.GroupsMap,
		Timeline:         cat.History,
		CurrentAt:        a.node.CurrentAt,
		Audit:            a.audit,
		DefaultWarehouse: a.setup.Load().DefaultWarehouse,
		Warnings:         a.collector.Public,
		Metrics:          a.metrics.Handler(),
		Console:          ui.New(a.consoleOptions()),
		Open:             slices.Concat(rest.Open(open), api.Open(), admission.Routes(), devices.Routes()),
		Consistency:      a.config.ReadConsistency,
		MaxStaleness:     a.config.MaxStaleness,
		PackedBytes:      a.config.MemoryShare(32),
		Memory:           a.config.RequestMemory(),
		SlowRequest:      a.config.SlowRequest,
		Tracer:           a.tracer,
		ReadRestrictions: a.config.ReadRestrictions,
		SharedTrino:      a.config.Trino.AccessControl,
		GuardViewOwners:  a.config.Trino.AccessControl,
	}, slices.Concat(routes, managed, a.trinoRoutes()))
	if err != nil {
		return err
	}
	a.handle(a.proxies(a.config).TrimPublicPath(serve.TrimSlashes(handler)))
	return nil
}

func (a *services) consoleOptions() ui.Options {
	opts := ui.Options{SignIn: a.config.Auth, CA: a.clientCA, NodeID: a.config.NodeID, Proxies: a.proxies(a.config), Logger: a.logger.With("component", "ui")}
	opts.Manual = a.opts.Manual
	if c := a.config.OIDC; c.ClientID != "" {
		opts.Provider = &oidc.SignIn{Issuer: c.Issuers[0], ClientID: c.ClientID, ClientSecret: c.ClientSecret, Scopes: c.Scopes, Mapping: c.Mapping(), Client: a.issuers, Logger: opts.Logger}
	}
	return opts
}

// managementRoutes returns the routes of the management API. It also registers the
// services and metrics behind them.
func (a *services) managementRoutes(cat *catalog.Catalog, plans *planner.Planner, joins *join.Server) ([]serve.Route, error) {
	keys, err := identity.NewKeys(a.ledger, authn.MintKey)
	if err != nil {
		return nil, err
	}
	policies, err := policy.New(a.ledger, policy.Options{
		ReadRestrictions: a.config.ReadRestrictions || a.config.Trino.AccessControl, Issuers: a.config.OIDC.Issuers, Certificates: a.config.ClientName != "",
		Trino: a.config.Trino.AccessControl && a.config.Trino.Issuer == "",
	})
	if err != nil {
		return nil, err
	}
	locations, err := warehouseLocations(a.config)
	if err != nil {
		return nil, err
	}
	warehouses, err := warehouse.New(warehouse.Options{
		Ledger:    a.ledger,
		Stores:    a.stores,
		Sealer:    a.secrets,
		Places:    locations,
		CheckName: config.CheckWarehouseName,
		NewID:     func() [16]byte { return uuid.New() },
	})
	if err != nil {
		return nil, err
	}
	a.watch = &bootstrap.Watch{
		Setup: a.setup.Load(), Warehouses: warehouses, Peers: cluster.ServicePeers{Node: a.node, Service: bootstrap.WatchService, MembersOnly: true},
	}
	a.node.HandleService(bootstrap.WatchService, a.watch.Handle)
	a.cleanup.background("following the warehouse setting", a.logger, a.watch.Run)
	audited := operator.NewAudit(a.node, a.ledger)
	support := &operator.Support{Node: a.node, Config: a.config, Version: a.opts.Version, Metrics: a.metrics.Handler(), Log: a.tail.Bytes}
	a.node.HandleService(operator.AuditService, a.audit.Handle)
	a.node.HandleService(operator.SupportService, support.Handle)
	a.settings = &operator.Settings{
		Config: a.config, Warehouse: a.setup.Load().DefaultWarehouse, Votes: a.node.Votes, Logger: a.logger,
		Peers: cluster.ServicePeers{Node: a.node, Service: operator.SettingsService, MembersOnly: true},
	}
	a.node.HandleService(operator.SettingsService, a.settings.Handle)
	a.cleanup.background("comparing settings", a.logger, a.settings.Run)
	repair := &timerepair.Repair{
		Ledger: a.ledger, Tables: cat.RepairTableTimes, Others: []timerepair.Part{keys.RepairTimes, a.tasks.RepairTimes, a.schedule.RepairTimes}, Logger: a.logger,
	}
	a.cleanup.background("repairing times", a.logger, a.onceWritable(func(ctx context.Context) { repair.KeepRunning(ctx, a.node.Leads) }))
	a.startCollector(keys)
	operated := &operator.Cluster{Support: support, Drill: a.drill.Load, TimeRepair: repair, LogLevel: a.level, Logger: a.logger, Health: a.collector}
	a.node.HandleService(operator.LogLevelService, operated.HandleLogLevel)
	opts := admin.Options{
		Catalog: cat, History: cat.History, Maintenance: a.schedule, Keys: keys, Policies: policies, Warehouses: warehouses, Restores: a.restorer, Cluster: operated, Audit: audited, Secrets: a.secrets, StoreProblems: a.monitor.ProblemsOf,
		Grants: a.newGrants(), Tasks: a.tasks, JoinTokens: joins, Logins: a.logins(), Workers: a.workers.Exchange, Search: search.New(a.ledger, a.config.MemoryShare(8)),
	}
	opts.Supersede = a.supersede
	opts.Previews = a.previews()
	opts.Config = a.shared
	opts.Traffic = cluster.ServicePeers{Node: a.node, Service: traffic.Service, MembersOnly: true}
	gauges := []func() ops.Gauges{a.maintenanceGauges(), a.historyGauges(), a.healthGauges(), keyGauges(keys)}
	if a.backups != nil {
		opts.Backups = a.backups
		gauges = append(gauges, a.backups.Gauges)
	}
	status := metrics.NewClusterStatus(a.config.NodeID, operated.Status)
	a.cleanup.background("reading the cluster's status for metrics", a.logger, status.Run)
	a.metrics.Watch((&metrics.Node{
		Cluster: a.node, Machine: a.machine, HTTP: a.http, Secrets: a.secrets, Planner: plans, Status: status, DataDir: a.config.DataDir, Tracer: a.tracer,
	}).Sources(gauges...))
	return admin.Routes(opts)
}

// warehouseLocations returns two lists: the locations where new warehouses may use the nodes' credentials, and the locations that
// no warehouse may overlap.
func warehouseLocations(c *config.Config) (out warehouse.Places, err error) {
	canonical := func(setting string, locations ...string) (out []string) {
		for _, location := range locations {
			if location == "" {
				continue
			}
			root, failed := storepath.Canonical(location)
			if failed != nil && err == nil {
				err = fmt.Errorf("%s: %w", setting, failed)
			}
			out = append(out, root)
		}
		return out
	}
	out.Allowed = canonical("warehouse-locations", c.WarehouseLocations...)
	if c.InDev() {
		// The admin is the user who runs the nodes, so a warehouse in any directory gives the admin no new permissions.
		out.Allowed = append(out.Allowed, canonical("dev", "file:///")...)
	}
	out.Kept = append(canonical("data-dir", "file://"+c.DataDir), canonical("backup-store", c.SnapshotStore)...)
	return out, err
}
