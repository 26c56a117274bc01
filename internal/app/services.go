package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/app/backups"
	"github.com/floeberg/floeberg/internal/app/bootstrap"
	"github.com/floeberg/floeberg/internal/app/collector"
	"github.com/floeberg/floeberg/internal/app/migration"
	"github.com/floeberg/floeberg/internal/app/operator"
	"github.com/floeberg/floeberg/internal/app/rotation"
	"github.com/floeberg/floeberg/internal/app/settings"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/restore"
)

// retirePoll is how often replaced services are checked for requests in progress.
const retirePoll = 500 * time.Millisecond

// services are the parts of a node that depend on the cluster settings. A settings change replaces all services, while the
// listener, Raft and the state keep running. The fields config and cleanup shadow the fields of the embedded App.
type services struct {
	*App
	config  *config.Config
	cleanup cleanup
	// inProgress counts the HTTP requests in progress.
	inProgress atomic.Int64

	stores   *warehouse.Stores
	monitor  *warehouse.Monitor
	alarm    rotation.Alarm
	rotation *rotation.Rotation
	watch    *bootstrap.Watch
	settings *operator.Settings
	backups  *backups.Store // nil without a backup store
	restorer *restore.Restorer
	issuers  *oidc.Client // nil without identity providers
	tokens   *oidc.Tokens // nil without identity providers
	tasks    *tasks.Queue
	catalog  *catalog.Catalog
	workers  *maintenance.Workers
	schedule *maintenance.Schedule

	migrations *migration.Runner
	collector  *collector.Collector

	successorsChecked chan struct{} // see watchSuccessors; nil without a backup store
}

// startServices starts the services, and replaces them whenever the cluster settings change.
func (a *App) startServices(ctx context.Context) error {
	a.shared = settings.New(settings.Options{
		Config: a.config, Ledger: a.ledger, Secrets: a.secrets, ClusterID: a.node.ClusterID, Apply: a.replaceServices,
		Peers:    cluster.ServicePeers{Node: a.node, Service: settings.Service, MembersOnly: true},
		WasReset: !a.dir.MayBootstrap(), Scratch: a.dir.Join(datadir.Scratch), Logger: a.logger.With("component", "settings"),
	})
	a.cleanup.add("stopping the services", func(ctx context.Context) (err error) {
		a.closing.Store(true)
		if current := a.current.Load(); current != nil {
			err = current.cleanup.run(ctx)
		}
		a.retiring.Wait()
		return err
	})
	if err := a.runServices(ctx, a.config); err != nil {
		return err
	}
	a.node.HandleService(settings.Service, a.shared.Handle)
	a.cleanup.background("following the cluster settings", a.logger, a.shared.Run)
	return nil
}

// runServices starts services with the configuration c, and routes all new requests to them.
func (a *App) runServices(ctx context.Context, c *config.Config) error {
	s := &services{App: a, config: c, alarm: rotation.NewAlarm()}
	// The services stop in reverse order. So the tasks stop first, and another node takes them over while this node completes
	// its requests.
	for _, step := range []func(context.Context) error{
		s.openStores, s.startSnapshots, s.watchSuccessors, s.startRestorer, s.openCatalog, s.startMigrations, s.startMaintenance, s.serveAPI, s.startTasks,
	} {
		if err := step(ctx); err != nil {
			stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), a.haltGrace)
			defer cancel()
			return errors.Join(err, s.cleanup.run(stopCtx))
		}
	}
	a.current.Store(s)
	return nil
}

// replaceServices makes the node run with a new configuration. If the switch fails, the node returns to the old configuration.
func (a *App) replaceServices(ctx context.Context, next *config.Config) error {
	old := a.current.Load()
	err := a.restartServices(ctx, next)
	if err == nil {
		err = a.current.Load().awaitBackupStore(ctx, old)
	}
	if err != nil && (ctx.Err() == nil || a.current.Load() == old) {
		if failed := a.restartServices(ctx, old.config); failed != nil {
			a.halt(fmt.Errorf("the services start neither with the new nor with the old cluster settings: %w", failed))
		}
	}
	if err == nil && next.SnapshotStore != old.config.SnapshotStore {
		a.recordMove(ctx, old, a.current.Load())
	}
	return err
}

// restartServices stops the background work of the current services, and starts new services. The old services keep serving
// requests until the new services have started, and then finish their requests in progress.
func (a *App) restartServices(ctx context.Context, c *config.Config) error {
	old := a.current.Load()
	ctx = context.WithoutCancel(ctx) // finish even during a shutdown, which can only stop fully started services
	stopCtx, cancel := context.WithTimeout(ctx, drainGrace)
	defer cancel()
	if err := old.cleanup.stopWork(stopCtx); err != nil {
		a.logger.WarnContext(ctx, "the services with the old settings did not stop cleanly", "error", err)
	}
	if err := a.runServices(ctx, c); err != nil {
		return err
	}
	a.retiring.Go(func() { old.retire(ctx) })
	return nil
}

// awaitBackupStore checks the backup store if the store's settings have changed. It returns an error if the store is unreachable. If the old
// services never reached their own backup store, it skips the check.
func (a *services) awaitBackupStore(ctx context.Context, old *services) error {
	if a.backups == nil || a.config.SnapshotStore == old.config.SnapshotStore && reflect.DeepEqual(a.config.Storage(), old.config.Storage()) {
		return nil
	}
	if old.backups != nil {
		select {
		case <-old.successorsChecked:
		default:
			return nil
		}
	}
	if err := a.checkSuccessors(ctx); err != nil {
		return fmt.Errorf("backup-store: %w", err)
	}
	return nil
}

// retire closes replaced services after their last request.
func (a *services) retire(ctx context.Context) {
	// Always pause at least once, because inProgress misses two kinds of work: calls from other nodes, which are short, and
	// requests that are not counted yet.
	for idle := false; !idle; idle = a.inProgress.Load() == 0 {
		time.Sleep(retirePoll)
	}
	ctx, cancel := context.WithTimeout(ctx, drainGrace)
	defer cancel()
	if err := a.cleanup.run(ctx); err != nil {
		a.logger.WarnContext(ctx, "closing the services with the old settings failed", "error", err)
	}
}

// handle passes all new HTTP requests to h.
func (a *services) handle(h http.Handler) {
	a.http.Handle(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.inProgress.Add(1)
		defer a.inProgress.Add(-1)
		h.ServeHTTP(w, r)
	}))
	a.cleanup.addForRequests("ending HTTP requests", func(ctx context.Context) error {
		if !a.closing.Load() || a.current.Load() != a {
			return nil
		}
		return a.http.Shutdown(ctx)
	})
}

// effectiveConfig returns the configuration that the node currently runs with, including the cluster settings.
func (a *App) effectiveConfig() *config.Config {
	if current := a.current.Load(); current != nil {
		return current.config
	}
	return a.config
}
