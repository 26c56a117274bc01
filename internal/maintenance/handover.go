package maintenance

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// handOver has the warehouse's engine compact the table, and completes the result of the worker that could not.
func (a *attempt) handOver(ctx context.Context, result *state.JobResult) error {
	e, err := engine.Parse(a.order.Engine)
	if err != nil {
		return err
	}
	e.Secret = a.EngineSecret
	reason := result.Message
	if a.order.DryRun {
		result.Outcome, result.Message = worker.Done, fmt.Sprintf("would hand the table to %s: %s", e.Name(), reason)
		return nil
	}
	if err := a.announce(ctx); err != nil {
		return err
	}
	a.job.Progress(func(p *state.TaskProgress) { p.Step = "compact: waiting for " + e.Name() })
	var failure error
	refused, err := a.run.HandOver(ctx, result, func(t engine.Table) { failure = e.Compact(ctx, t) })
	switch {
	case err != nil:
		return err
	case refused != "":
		result.Outcome, result.Message = worker.Skipped, refused
	case failure != nil:
		result.Outcome, result.Message = worker.Failed, failure.Error()
	default:
		result.Outcome, result.Message = worker.Done, fmt.Sprintf("handed the table to %s: %s", e.Name(), reason)
	}
	return nil
}
