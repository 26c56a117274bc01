package app

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/app/backups"
	"github.com/floeberg/floeberg/internal/app/bootstrap"
	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/internal/app/settings"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
)

func (a *App) startTracing(context.Context) error {
	t := a.config.Tracing
	for _, name := range t.Ignored {
		a.logger.Warn("ignoring a variable of OpenTelemetry, because its value is invalid or not supported", "variable", name)
	}
	if t.Endpoint == "" {
		return nil
	}
	if t.DisabledBy != "" {
		a.logger.Info("tracing is turned off by the environment", "variable", t.DisabledBy)
		return nil
	}
	ratio, clientDecides := t.Sampling()
	a.tracer = trace.NewTracer(trace.Options{
		Collector: t.Endpoint, Headers: t.Headers, Ratio: ratio, IgnoreCaller: !clientDecides, Logger: a.logger,
		Resource: []slog.Attr{
			slog.String("service.name", t.Service), slog.String("service.version", a.opts.Version), slog.String("service.instance.id", a.config.NodeID),
		},
	})
	a.cleanup.background("sending the last traces", a.logger, a.tracer.Run)
	return nil
}

func (a *App) openDataDir(context.Context) error {
	dir, err := datadir.Open(a.config.DataDir, a.opts.Version)
	if err != nil {
		return err
	}
	a.dir = dir
	a.cleanup.add("unlocking the data directory", func(context.Context) error { return dir.Close() })
	if err := dir.Claim(a.config.NodeID); err != nil {
		return err
	}
	a.providerKeys = oidc.NewKeyFile(dir.Join(datadir.ProviderKeys))
	// A process that was killed leaves its temporary files.
	if err := os.RemoveAll(dir.Join(datadir.Scratch)); err != nil {
		return fmt.Errorf("data-dir: %w", err)
	}
	return nil
}

func (a *App) openState(ctx context.Context) error {
	begun := time.Now()
	machine, err := fsm.Open(fsm.Options{
		Dir:        a.dir.Join(datadir.State),
		FS:         fsm.WatchedFS(a.watchState),
		Logger:     a.logger.With("component", "fsm"),
		CacheBytes: a.config.MemoryShare(32),
		Halt:       a.halt,
		Restored:   a.stateReplaced,
	})
	if err != nil {
		return fmt.Errorf("opening the state: %w", err)
	}
	a.machine = machine
	a.isDrill()
	a.cleanup.add("closing the state", func(context.Context) error { return machine.Close() })
	index, _ := machine.Applied()
	a.logger.DebugContext(ctx, "state opened", "applied_index", index, "took", time.Since(begun))
	return nil
}

func (a *App) watchState(bytes int64, timeout time.Duration, do func() error) error {
	return a.disk.Do(disk.Access{Part: disk.State, Bytes: bytes, Timeout: timeout}, do)
}

// stateReplaced is called after a snapshot from another node has replaced the whole state. The new state may have a different
// default warehouse, or may belong to a restore drill.
func (a *App) stateReplaced() {
	a.isDrill()
	setup := a.setup.Load()
	if setup == nil {
		return // the node is starting, and opens the warehouse later
	}
	if err := setup.OpenWarehouse(); err != nil {
		a.logger.Error("opening the default warehouse failed after the state was replaced", "error", err)
	}
}

func (a *App) joinCluster(ctx context.Context) error {
	opts := a.clusterOptions()
	opts.OtherCertificates = a.watchOtherCertificates()
	node, err := cluster.Start(ctx, opts, a.machine)
	if err != nil {
		return fmt.Errorf("joining the cluster: %w", err)
	}
	a.node = node
	if !a.dir.MayBootstrap() && !node.InCluster() {
		a.logger.InfoContext(ctx, "the data directory was reset, so this node only joins a running cluster; "+
			"to bootstrap a new one, stop the node and run floeberg cluster reset --allow-bootstrap")
	}
	a.ledger = ledger.New(node, ledger.Options{
		IdempotencyLifetime: idempotencyLifetime, MaxChangeBytes: a.config.MaxChangeBytes(), Conflict: a.metrics.CommitConflict, Leads: node.Leads,
		RequestLock: func(ctx context.Context, request []byte) ([]byte, error) {
			return node.AskLeader(ctx, lockService, request)
		},
	})
	node.HandleService(lockService, a.ledger.HandleLock)
	a.cleanup.add("leaving the cluster", func(ctx context.Context) error {
		// A failure here does not fail the shutdown: leadership is already handed over, all acknowledged changes are on
		// disk, and the other nodes notice that this one is gone.
		if err := node.Shutdown(ctx); err != nil {
			a.logger.WarnContext(ctx, "leaving the cluster failed; the other nodes notice the absence by themselves", "error", err)
		}
		return nil
	})
	return nil
}

func (a *App) clusterOptions() cluster.Options {
	c := a.config
	opts := cluster.Options{
		ID:              c.NodeID,
		Dir:             a.dir.Join(datadir.Raft),
		Version:         a.opts.Version,
		Listen:          c.Cluster.Listen,
		Advertise:       c.Cluster.Advertise,
		HTTPAdvertise:   cmp.Or(c.HTTP.Advertise, a.Addr()),
		GossipListen:    c.Gossip.Listen,
		GossipAdvertise: c.Gossip.Advertise,
		GossipKey:       c.GossipKey,
		KeyringFile:     c.KeyringFile(),
		Join:            a.gossipSeeds(),
		BootstrapExpect: c.BootstrapExpect,
		Nonvoter:        c.Nonvoter,
		Host:            c.KubernetesNode,
		StabilizeAfter:  c.StabilizeAfter,
		RemoveDeadAfter: c.RemoveDeadAfter,
		ManualUpgrade:   c.ManualUpgrade,
		VerifyInterval:  c.VerifyInterval,

		HeartbeatTimeout:  c.RaftHeartbeatTimeout,
		ElectionTimeout:   c.RaftElectionTimeout,
		SnapshotThreshold: uint64(c.RaftSnapshotThreshold),
		SnapshotInterval:  c.RaftSnapshotInterval,
		TrailingLogs:      uint64(c.RaftTrailingLogs),
		LogBytes:          int64(c.RaftLogMB) << 20,
		QueueBytes:        int(c.MemoryShare(16)),

		Disk:   &a.disk,
		Logger: a.logger,
		Tracer: a.tracer,
		Events: metrics.ClusterEvents(a.metrics),
		Halt:   a.halt,
	}
	if c.BootstrapExpect == 0 || !a.dir.MayBootstrap() {
		opts.BootstrapExpect = cluster.NeverBootstrap
	}
	if c.ClusterTLS.IsSet() {
		opts.TLS = &c.ClusterTLS
	}
	return opts
}

// secretService is the name of the service by which nodes ask each other which keys they have.
const secretService = "secret"

// openSecrets sets up the encryption of the secrets that the state holds. It does not wait for the cluster key, which may have to come from a
// cloud's key service. A node can run without that key.
func (a *App) openSecrets(context.Context) error {
	identity, err := provider.NewIdentity(a.config.Storage())
	if err != nil {
		return err
	}
	a.cleanup.add("closing connections to clouds", func(context.Context) error { identity.Close(); return nil })
	a.secrets, err = secret.New(secret.Options{
		Ledger:   a.ledger,
		Leads:    func() bool { return a.node.Leads() && a.node.Writable() },
		Logger:   a.logger.With("component", "secret"),
		Node:     a.config.NodeID,
		Key:      a.config.SecretKey,
		Previous: a.config.SecretKeysPrevious,
		Cloud: secret.Cloud{
			AWS:    identity.SignAWS,
			Google: identity.GoogleToken,
			Azure:  identity.AzureToken,
		},
		// List every owner of secrets here, because a key rotation finds no other secrets.
		Owners: []secret.Owner{warehouse.Sealed{}, settings.Sealed{}},
		Peers:  cluster.ServicePeers{Node: a.node, Service: secretService, MembersOnly: true},
	})
	if err != nil {
		return fmt.Errorf("secret-key: %w", err)
	}
	a.node.HandleService(secretService, a.secrets.Handle)
	a.cleanup.add("closing the encryption of secrets", a.secrets.Close)
	return nil
}

// storageConfig returns the configuration for object stores, with metrics.
func (a *services) storageConfig() storage.Config {
	c := a.config.Storage()
	c.ReadOnly = a.isDrill
	c.Observe = metrics.StoreCall(a.metrics)
	c.Logger = a.logger.With("component", "storage")
	return c
}

// storeService is the name of the service by which nodes ask each other which stores they can't use.
const storeService = "stores"

// openStores opens the warehouses' stores. If the cluster is new, it also creates the default warehouse and the first admin key in the
// background.
func (a *services) openStores(ctx context.Context) (err error) {
	a.stores, err = warehouse.NewStores(warehouse.StoresOptions{
		Latest: a.machine.View, MonotonicView: a.node.MonotonicView, Config: a.storageConfig(), Secrets: a.secrets,
		Failed: a.metrics.WarehouseStoreFailed,
	})
	if err != nil {
		return err
	}
	a.cleanup.addForRequests("closing the object stores", func(context.Context) error { return a.stores.Close() })
	setup, err := bootstrap.New(bootstrap.Options{
		Config: a.config, Ledger: a.ledger, Stores: a.stores,
		Audit: a.audit, SeenKeysFile: a.dir.Join(datadir.SeenKeys),
		KeyFile: a.dir.Join(datadir.AdminKey), Logger: a.logger, Out: a.opts.Out, Terminal: a.opts.Terminal,
	})
	if err != nil {
		return err
	}
	if a.setup.Load() != nil { // this Setup replaces an earlier one, and the node must stay ready
		if err := setup.OpenWarehouse(); err != nil {
			return err
		}
	}
	a.setup.Store(setup)
	// This works without a leader if the warehouse is in this node's state.
	if err := setup.OpenWarehouse(); err != nil {
		return err
	}
	setup.Start(context.WithoutCancel(ctx))
	a.cleanup.add("setting up the cluster", func(context.Context) error { setup.Stop(); return nil })
	a.monitor = warehouse.NewMonitor(warehouse.MonitorOptions{
		Stores: a.stores, NewID: func() [16]byte { return uuid.New() },
		Peers:  cluster.ServicePeers{Node: a.node, Service: storeService, MembersOnly: true},
		Logger: a.logger.With("component", "warehouse"),
		Alarm:  a.alarm.Raise,
	})
	a.node.HandleService(storeService, a.monitor.Handle)
	a.cleanup.background("checking the object stores", a.logger, a.monitor.Run)
	return nil
}

func (a *services) startSnapshots(context.Context) (err error) {
	if a.config.SnapshotStore == "" {
		return nil
	}
	a.backups, err = backups.Start(backups.Options{
		Config: a.config, Version: a.opts.Version, Node: a.node, Machine: a.machine, Drill: a.drill.Load, Storage: a.storageConfig(),
		Scratch: a.dir.Join(datadir.Scratch), Metrics: a.metrics, Logger: a.logger,
	})
	if err == nil {
		a.cleanup.add("closing the backup store", a.backups.Stop)
	}
	return err
}

func (a *services) startRestorer(context.Context) (err error) {
	a.restorer, err = restore.New(restore.Options{
		Ledger: a.ledger,
		Open:   a.openBackups,
		Exists: func(ctx context.Context, warehouse, location string) (bool, error) {
			store, err := a.stores.Of(ctx, warehouse)
			if err != nil {
				return false, err
			}
			return store.Exists(ctx, location)
		},
		Restored: func() error {
			if a.backups != nil {
				a.backups.Request("a backup was restored")
			}
			return a.setup.Load().OpenWarehouse()
		},
		Node:    a.config.NodeID,
		Scratch: filepath.Join(a.dir.Join(datadir.Scratch), "restore"),
		Logger:  a.logger.With("component", "restore"),
	})
	if err == nil {
		a.cleanup.add("stopping a restore", a.restorer.Stop)
	}
	return err
}

// openBackups opens the backup store at url. If url is empty, it returns this cluster's own backup store.
func (a *services) openBackups(_ context.Context, url string) (*restore.Place, error) {
	if url == "" {
		if a.backups == nil {
			return nil, fmt.Errorf("%w: name the store of the backups", backup.ErrNoStore)
		}
		return a.backups.Place, nil
	}
	keys, err := backups.ReadKeys(a.config.SnapshotKey)
	if err != nil {
		return nil, err
	}
	place, err := backups.OpenExisting(url, keys, a.storageConfig())
	if err != nil {
		return nil, fmt.Errorf("%w: node %s can't open the backup store: %w", restore.ErrBadRequest, a.config.NodeID, err)
	}
	return place, nil
}
