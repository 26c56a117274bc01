package tasks

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RepairTimes corrects unfinished tasks whose creation, retry or lease time is too far in the future. Such tasks would wait for too long.
func (q *Queue) RepairTimes(ctx context.Context) (int, error) {
	return ledger.RepairTimes(ctx, q.ledger, state.SpaceRange(state.SpaceTask), func(p *ledger.Plan, e state.Entry[*state.Task], now uint64) error {
		task, entry := e.Record, dueKey(e.Record)
		leaseEnd, latestRetry := now+milliseconds(leaseDuration), now+milliseconds(longestRetry)
		if entry == nil || !ledger.InFuture(task.CreatedMs, now) && !ledger.InFuture(task.RetryMs, latestRetry) && !ledger.InFuture(task.Lease.GetUntilMs(), leaseEnd) {
			return nil
		}
		task.CreatedMs, task.RetryMs = min(task.CreatedMs, now), min(task.RetryMs, now)
		if task.Lease != nil {
			task.Lease.UntilMs = min(task.Lease.UntilMs, leaseEnd)
		}
		writes, err := q.save(entry, task)
		p.Write(writes...)
		return err
	})
}
