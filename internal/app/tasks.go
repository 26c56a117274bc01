package app

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/tasks"
)

// openTasks registers the kinds of background jobs.
func (a *App) openTasks(context.Context) error {
	purge := maintenance.Purge{
		Stores: func(ctx context.Context, warehouse string) (maintenance.Store, error) {
			return a.stores.Of(ctx, warehouse)
		},
		Deleted: a.metrics.FilesPurged,
	}
	a.tasks = tasks.NewQueue(a.ledger, a.config.NodeID, purge.Kind(), a.maintain().Kind())
	return nil
}

func (a *App) startTasks(context.Context) error {
	runner, err := a.tasks.Start(tasks.Options{
		Logger:   a.logger.With("component", "tasks"),
		RunEnded: func(result tasks.Result, took time.Duration) { a.metrics.TaskRun(string(result), took) },
	})
	if err != nil {
		return err
	}
	a.cleanup.add("handing over background tasks", runner.Stop)
	return nil
}
