package app

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/ops"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/backup"
)

// startMaintenance registers the kinds of tasks, and starts the schedule.
func (a *services) startMaintenance(context.Context) error {
	purge := maintenance.Purge{
		Catalog: a.catalog, Ledger: a.ledger,
		Stores: func(ctx context.Context, warehouse string) (maintenance.Store, error) {
			return a.stores.Of(ctx, warehouse)
		},
		Deleted: a.metrics.FilesPurged,
	}
	maintain := a.maintain()
	a.tasks.Register(purge.Kind(), maintain.Kind(), maintain.MeasureKind())
	a.schedule = &maintenance.Schedule{Catalog: a.catalog, Ledger: a.ledger, Tasks: a.tasks}
	a.cleanup.background("scheduling maintenance", a.logger, a.afterComparison(func(ctx context.Context) {
		a.schedule.KeepScheduling(ctx, a.node.Leads, a.logger.With("component", "catalog"))
	}))
	a.cleanup.background("checking damaged tables", a.logger, a.onceWritable(func(ctx context.Context) {
		a.schedule.KeepReviewing(ctx, a.node.Leads, a.logger.With("component", "catalog"))
	}))
	a.cleanup.background("refreshing usage figures", a.logger, a.refreshDerived)
	return nil
}

// refreshDerived periodically recomputes the cached statistics that the usage report and the overview show. It uses at most half a percent of
// a core.
func (a *services) refreshDerived(ctx context.Context) {
	for pause := time.Minute; backoff.Sleep(ctx, pause); {
		began := time.Now()
		if v, err := a.ledger.Local(); err == nil {
			v.Caches.Derived.Refresh(ctx, v)
			v.Close()
		}
		pause = max(time.Minute, 200*time.Since(began))
	}
}

// afterComparison wraps a background job that can start deletions on the leader. The returned function waits until the Raft log has been
// compared with the backup store and the data is writable, and then calls work. If the comparison shows that the cluster was reverted to an
// earlier state, deletions are paused.
func (a *services) afterComparison(work func(context.Context)) func(context.Context) {
	work = a.onceWritable(work)
	if a.backups == nil {
		return work
	}
	return func(ctx context.Context) {
		select {
		case <-a.backups.Compared():
			work(ctx)
		case <-ctx.Done():
		}
	}
}

// maintain returns the kind of task that maintains tables.
func (a *services) maintain() maintenance.Maintain {
	var local func(context.Context, worker.Node) error
	if a.config.WorkerMemoryMB > 0 {
		local = a.localWorker(a.config.WorkerMemoryMB, a.config.WorkerCPUs)
	}
	a.workers = maintenance.NewWorkers(local, func() bool {
		return a.node.Leads() && slices.ContainsFunc(a.node.Status().Peers, func(p cluster.Peer) bool { return p.Member && p.ID != a.config.NodeID })
	})
	return maintenance.Maintain{
		Catalog: a.catalog, Ledger: a.ledger, OldestBackup: a.oldestBackup, Stores: a.storeAccess,
		Workers: a.workers, EngineSecret: a.config.EngineSecret, Announce: a.auditMaintenance,
		Ended:   func(r *state.JobResult) { a.metrics.MaintenancePart(r.Job, r.Outcome) },
		Deleted: a.metrics.MaintenanceDeleted,
	}
}

// previews returns the runner of maintenance previews. Together, the previews may use as much memory as the node's
// worker. A node without a worker runs one preview at a time, with the minimum memory.
func (a *services) previews() *maintenance.Previews {
	memoryMB := max(a.config.WorkerMemoryMB/2, config.LeastWorkerMB)
	return maintenance.NewPreviews(a.storeAccess, a.localWorker(memoryMB, 1), max(a.config.WorkerMemoryMB/memoryMB, 1))
}

// localWorker returns a function that runs one worker on this machine.
func (a *services) localWorker(memoryMB, cpus int) func(context.Context, worker.Node) error {
	if a.opts.WorkerArgs == nil {
		return worker.Run
	}
	return worker.Process{Args: a.opts.WorkerArgs, MemoryMB: memoryMB, CPUs: cpus}.Run
}

func (a *services) storeAccess(ctx context.Context, warehouse string) (*maintenance.Access, error) {
	store, err := a.stores.Of(ctx, warehouse)
	if err != nil {
		return nil, err
	}
	return &maintenance.Access{Store: store, Root: store.Root, Config: store.Config, OwnCredentials: store.OwnCredentials}, nil
}

// auditMaintenance writes an audit record before a maintenance run, and returns a function that records each job's result. It implements
// maintenance.Maintain.Announce. No policy is checked for maintenance, so the records have no action.
func (a *services) auditMaintenance(ctx context.Context, task *state.Task) (func(*state.JobResult), error) {
	r := audit.Record{
		Event: audit.Decision, Decision: audit.Allow, RequestID: tasks.IDOf(task), Principal: task.Principal, PrincipalName: task.PrincipalName,
		Operation: "MaintainTable", Object: &audit.Resource{Kind: string(authz.KindTable), Warehouse: task.Warehouse, Namespace: task.Namespace, Name: task.Name},
	}
	if err := a.audit.AddBefore(ctx, r); err != nil {
		return nil, err
	}
	return func(result *state.JobResult) {
		r.Event, r.Decision, r.Reason = audit.Outcome, "", result.Job+"_"+result.Outcome
		r.Context, _ = json.Marshal(result) // can't fail: it has only strings and numbers
		a.audit.Add(r)
	}, nil
}

// oldestBackup returns the time of the oldest backup, or zero if there is none.
func (a *services) oldestBackup(ctx context.Context) (time.Time, error) {
	if a.backups == nil {
		return time.Time{}, nil
	}
	listing, err := a.backups.List(ctx)
	if err != nil || len(listing.Snapshots) == 0 {
		return time.Time{}, err
	}
	return slices.MinFunc(listing.Snapshots, func(a, b *backup.Manifest) int { return a.Time.Compare(b.Time) }).Time, nil
}

// backupSpan implements catalog.Options.BackupSpan.
func (a *services) backupSpan() time.Duration {
	const century = 100 * 365 * 24 * time.Hour // keeps the multiplication from overflowing
	c := a.config
	if c.SnapshotStore == "" {
		return 0
	}
	span := min(time.Duration(c.SnapshotKeep), century/c.SnapshotUploadInterval) * c.SnapshotUploadInterval
	if c.SnapshotMaxAge > 0 && (span == 0 || c.SnapshotMaxAge < span) {
		return c.SnapshotMaxAge + c.SnapshotUploadInterval
	}
	return span
}

// maintenanceGauges returns a function that reports the maintenance backlog as a gauge.
func (a *services) maintenanceGauges() func() ops.Gauges {
	var backlog disk.Gauge[int]
	return func() ops.Gauges {
		n, err := backlog.Get(time.Second, func() (int, error) { return a.schedule.Backlog(context.Background()) })
		if err != nil {
			return nil
		}
		return ops.Gauges{ops.MaintenanceBacklog: float64(n)}
	}
}

// RunWorkerProcess is the main function of the process that a node, or RunRemoteWorker, starts for one maintenance run.
func RunWorkerProcess(ctx context.Context, in io.Reader, out io.Writer, memoryMB, cpus int) error {
	return worker.Serve(ctx, in, out, memoryMB, cpus)
}

// RunRemoteWorker fetches maintenance runs from a node and executes them, until the context ends. The function post sends a
// request body to the node's endpoint for workers. For args, see Options.WorkerArgs.
func RunRemoteWorker(ctx context.Context, post func(ctx context.Context, body, response any) error, args []string, memoryMB, cpus int, logger *slog.Logger) {
	worker.Remote{
		Exchange: func(ctx context.Context, m *worker.Message) (*worker.Response, error) {
			response := &worker.Response{}
			return response, post(ctx, m, response)
		},
		Work: worker.Process{Args: args, MemoryMB: memoryMB, CPUs: cpus}.Run, Logger: logger,
	}.Serve(ctx)
}
