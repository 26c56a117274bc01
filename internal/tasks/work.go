package tasks

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
)

const (
	// endTimeout bounds the transaction that records the end of an attempt. If it fails, the
	// lease ends and another node finishes the task.
	endTimeout = 2 * time.Second
	// maxErrorBytes bounds the error in the task's record.
	maxErrorBytes = 500
)

// work makes one attempt at a task, renews the lease meanwhile, and records the result.
func (r *Runner) work(t *leased) {
	begun := time.Now()
	log := r.opts.Logger.With(slog.String("task", t.id), slog.String("kind", t.record.Kind))
	log.Info("task started",
		slog.String("location", t.purge.GetLocation()), slog.String("metadata_location", t.purge.GetMetadataLocation()),
		slog.Uint64("files_deleted", t.deleted.Load()), slog.Uint64("failures", uint64(t.record.Failures)))
	ctx, cancel := context.WithCancelCause(r.closing)
	renewed := make(chan struct{})
	go func() {
		defer close(renewed)
		background.Run(ctx, log, func(ctx context.Context) { r.renewLease(ctx, t, cancel, log) })
	}()
	err := r.run(ctx, t, log)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errLost) {
		err = cause
	}
	cancel(nil)
	<-renewed

	if err == nil {
		r.awaitOthers(string(t.key[1:]))
	}
	result := r.end(t, err)
	took := time.Since(begun)
	attrs := []any{
		slog.String("result", string(result)), slog.Duration("took", took.Round(time.Millisecond)),
		slog.Uint64("files_deleted", t.deleted.Load()), slog.Uint64("files_kept", t.kept.Load()),
	}
	switch result {
	case Failed:
		log.Warn("task failed; retrying later", append(attrs, slog.Any("error", err))...)
	case Lost:
		log.Warn("task was cancelled or taken by another node", append(attrs, slog.Any("error", err))...)
	case Done, GivenBack:
		log.Info("task ended", attrs...)
	}
	if call := r.opts.Observer.RunEnded; call != nil {
		call(result, took)
	}
}

// run runs the task. A panic becomes an error: otherwise it would stop one node after the
// other.
func (r *Runner) run(ctx context.Context, t *leased, log *slog.Logger) (err error) {
	defer background.Recover(log, &err)
	store, err := r.opts.Stores(ctx, t.warehouse)
	if err != nil {
		return err
	}
	return newPurge(t, store, log).run(ctx)
}

// renewLease renews the lease until ctx ends. It cancels the work if the task is lost.
func (r *Runner) renewLease(ctx context.Context, t *leased, cancel context.CancelCauseFunc, log *slog.Logger) {
	renew, report := time.NewTicker(r.opts.Renew), time.NewTicker(r.opts.Report)
	defer renew.Stop()
	defer report.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-report.C:
			log.Info("task in progress", slog.Uint64("files_deleted", t.deleted.Load()), slog.Uint64("files_kept", t.kept.Load()))
		case <-renew.C:
			err := t.renew(ctx)
			if errors.Is(err, errLost) {
				// An earlier renewal with an unknown outcome may have changed the record.
				_, err = t.remaining()
			}
			switch {
			case errors.Is(err, errLost):
				cancel(err)
				return
			case err != nil && ctx.Err() == nil:
				log.Warn("failed to renew the lease of a task; retrying", slog.Any("error", err))
			}
		}
	}
}

// end records the end of an attempt.
func (r *Runner) end(t *leased, failure error) Result {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.closing), endTimeout)
	defer cancel()
	now := r.opts.Ledger.NowMs()
	result := Failed
	var more []*command.Write
	switch {
	case failure == nil:
		result = Done
		more = []*command.Write{command.PutValue(state.PurgesEndedKey(), nil)}
		for _, folder := range t.purge.AllFolders() {
			more = append(more, command.DeleteKey(state.PurgeKey(folder, t.key[1:])))
		}
	case errors.Is(failure, errLost):
		return Lost
	case r.closing.Err() != nil:
		result = GivenBack
	}
	change := func(task *state.Task) {
		t.setProgress(task)
		task.Lease, task.Status = nil, state.TaskStatus_TASK_STATUS_WAITING
		switch result {
		case Done:
			task.Status, task.FinishedMs, task.LastError = state.TaskStatus_TASK_STATUS_DONE, now, ""
		case Failed:
			task.Failures++
			task.LastError = shorten(failure.Error())
			task.RetryMs = now + uint64(r.pauseAfter(task.Failures).Milliseconds())
		}
	}
	for {
		// Only this worker's own record may be replaced, even if the lease has ended.
		if _, err := t.reload(); errors.Is(err, errLost) {
			return Lost
		}
		ok, err := t.update(ctx, change, more...)
		switch {
		case ok:
			return result
		case err != nil:
			r.opts.Logger.Warn("failed to record the end of a task; it will run again",
				slog.String("task", t.id), slog.String("result", string(result)), slog.Any("error", err))
			return result
		}
	}
}

// pauseAfter returns the pause before the next attempt.
func (r *Runner) pauseAfter(failures uint32) time.Duration {
	pause := r.opts.RetryFirst
	for i := uint32(1); i < failures && pause < r.opts.RetryMost; i++ {
		pause *= 2
	}
	return min(pause, r.opts.RetryMost)
}

func shorten(text string) string {
	text = strings.ToValidUTF8(text, "?")
	if len(text) > maxErrorBytes {
		text = strings.ToValidUTF8(text[:maxErrorBytes], "") + "…"
	}
	return text
}
