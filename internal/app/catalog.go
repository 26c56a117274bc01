package app

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/ops"
)

// appendService is the name of the service by which the leader combines the appends to a table.
const appendService = "append/2"

// openCatalog opens the catalog, and the queue of its tasks.
func (a *services) openCatalog(context.Context) error {
	a.tasks = tasks.NewQueue(a.ledger, a.config.NodeID)
	cat, err := catalog.New(catalog.Options{
		Ledger:           a.ledger,
		Tasks:            a.tasks,
		Stores:           func(ctx context.Context, name string) (metadata.Store, error) { return a.stores.Of(ctx, name) },
		Logger:           a.logger.With("component", "catalog"),
		NewUUID:          uuid.NewString,
		DefaultWarehouse: a.setup.Load().DefaultWarehouse,
		VerifyMetadata:   a.config.VerifyMetadata,
		Leads:            a.node.Leads,
		WhileStoreUsable: a.stores.WhileUsable,
		OldestBackup:     a.oldestBackup,
		BackupSpan:       a.backupSpan(),
		AskLeader: func(ctx context.Context, request []byte) ([]byte, error) {
			return a.node.AskLeader(ctx, appendService, request)
		},
		CacheBytes: a.config.MemoryShare(16),
		Observer:   metrics.CatalogObserver(a.metrics),
	})
	if err != nil {
		return err
	}
	a.catalog = cat
	a.cleanup.addForRequests("closing the catalog", func(context.Context) error { cat.Close(); return nil })
	a.cleanup.background("limiting history", a.logger, a.afterComparison(cat.History.KeepTrimming))
	a.node.HandleService(appendService, cat.Appends.Handle)
	return nil
}

// historyGauges returns a function that reports the extent of the history as gauges. There are no gauges until the history begins.
func (a *services) historyGauges() func() ops.Gauges {
	var status disk.Gauge[*catalog.HistoryStatus]
	return func() ops.Gauges {
		s, err := status.Get(time.Second, func() (*catalog.HistoryStatus, error) {
			return a.catalog.History.Status(context.Background(), ledger.Read{Consistency: cluster.Local})
		})
		if err != nil || s == nil {
			return nil
		}
		gauges := ops.Gauges{
			ops.HistoryReachSeconds: s.Reach.Seconds(), ops.HistoryMaxAgeSeconds: s.MaxAge.Seconds(), ops.HistoryBytes: float64(s.Bytes), ops.HistoryCutBySize: 0,
		}
		if s.Cut {
			gauges[ops.HistoryCutBySize] = 1
		}
		return gauges
	}
}

func (a *services) startTasks(context.Context) error {
	runner, err := a.tasks.Start(tasks.Options{
		After:    a.successorsChecked,
		Logger:   a.logger.With("component", "tasks"),
		RunEnded: func(result tasks.Result, took time.Duration) { a.metrics.TaskRun(string(result), took) },
	})
	if err != nil {
		return err
	}
	a.cleanup.add("handing over background tasks", runner.Stop)
	return nil
}
