package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/background"
)

// limiter limits how many calls run in a store and how many wait.
type limiter struct {
	slots     chan struct{}
	waiting   atomic.Int64
	maxQueued int64
}

func newLimiter(maxConcurrent, maxQueued int) *limiter {
	return &limiter{slots: make(chan struct{}, maxConcurrent), maxQueued: int64(maxQueued)}
}

// acquire waits for a free slot, at most for timeout.
func (g *limiter) acquire(ctx context.Context, timeout time.Duration) error {
	if err := ctx.Err(); err != nil {
		return &Failure{Kind: ErrUnavailable, Cause: context.Cause(ctx)}
	}
	select {
	case g.slots <- struct{}{}:
		return nil
	default:
	}
	if g.waiting.Add(1) > g.maxQueued {
		g.waiting.Add(-1)
		return &Failure{Kind: ErrUnavailable, Cause: errors.New("too many calls are waiting")}
	}
	defer g.waiting.Add(-1)
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case g.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &Failure{Kind: ErrUnavailable, Cause: context.Cause(ctx)}
	case <-timer.C:
		return &Failure{Kind: ErrUnavailable, Cause: noSlotError{cap(g.slots), timeout}}
	}
}

// noSlotError says that a call has waited in vain for a slot.
type noSlotError struct {
	slots  int
	waited time.Duration
}

func (e noSlotError) Error() string {
	return fmt.Sprintf("all %d slots stayed busy for %s", e.slots, e.waited)
}

func (g *limiter) release() { <-g.slots }

// overloadObserver detects responses that say that the store is overloaded, and records that in the attempt's Budget. It wraps the
// HTTP transport of every dialect, because the S3 client library hides the Retry-After header.
type overloadObserver struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (o overloadObserver) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := o.RoundTripper.RoundTrip(r)
	b, ok := r.Context().Value(budgetKey{}).(*Budget)
	if ok && err == nil && (response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusServiceUnavailable) {
		seconds, _ := strconv.Atoi(response.Header.Get("Retry-After")) // 0 if there is none
		b.overload.Store(int64(max(time.Duration(seconds)*time.Second, 1)))
	}
	return response, err
}

// CloseIdleConnections is called by http.Client.
func (o overloadObserver) CloseIdleConnections() {
	(&http.Client{Transport: o.RoundTripper}).CloseIdleConnections()
}

// slowAfter is the age at which an attempt is reported to Config.AttemptSlow.
const slowAfter = 250 * time.Millisecond

// Runner runs attempts in one store, each in a goroutine of its own and within its budget.
type Runner struct {
	limiter       *limiter
	timeouts      Timeouts
	logger        *slog.Logger
	attemptFailed func() // may be nil
	attemptSlow   func() // may be nil
	patient       bool
	// running counts the attempts that have a slot and are not abandoned. succeeded counts those that have ended without an error.
	running, succeeded atomic.Int64
}

// NewRunner returns a runner with the limits of cfg.
func NewRunner(cfg Config) *Runner {
	return &Runner{
		limiter: newLimiter(cfg.MaxConcurrent, cfg.MaxQueued), timeouts: cfg.Timeouts, logger: cfg.Logger,
		attemptFailed: cfg.AttemptFailed, attemptSlow: cfg.AttemptSlow, patient: cfg.Patient,
	}
}

// acquire waits for a slot. A patient runner gives up only if abandoned attempts hold all slots, because all other attempts end in time.
func (l *Runner) acquire(ctx context.Context) error {
	for {
		wasRunning := l.running.Load() > 0
		err := l.limiter.acquire(ctx, l.timeouts.Attempt)
		_, timedOut := errors.AsType[noSlotError](err)
		isStuck := !wasRunning && l.running.Load() == 0
		if !l.patient || !timedOut || isStuck {
			return err
		}
	}
}

// Run makes one attempt, and converts a panic to an error. After the timeout, Run returns even if the attempt hangs in an
// uninterruptible system call. The function attempt may thus outlive Run, and must not write to the caller's variables. A hanging
// attempt keeps its concurrency slot until it returns. Each store has its own slots, so a dead store blocks only the calls to that
// store.
func Run[T any](ctx context.Context, l *Runner, size int64, attempt func(context.Context, *Budget) (T, error)) (T, error) {
	var zero T
	if l.attemptSlow != nil {
		defer time.AfterFunc(slowAfter, l.attemptSlow).Stop()
	}
	if err := l.acquire(ctx); err != nil {
		return zero, &Failure{Kind: err, Cause: errNotStarted}
	}
	l.running.Add(1)
	defer l.running.Add(-1)
	ctx, cancel := context.WithCancelCause(ctx)
	late := fmt.Errorf("no response in time: %w", context.DeadlineExceeded)
	b := newBudget(l, size, func() { cancel(late) })
	ctx = context.WithValue(ctx, budgetKey{}, b)
	defer func() {
		if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			b.avoidAddress()
		}
	}()

	type outcome struct {
		value T
		err   error
	}
	done := make(chan outcome, 1)
	go func() {
		defer l.limiter.release()
		var value T
		var err error = &Failure{Kind: ErrUnavailable, Cause: errPanic}
		func() {
			defer background.Recover(l.logger, nil)
			value, err = attempt(ctx, b)
		}()
		b.stop()
		if err == nil {
			l.succeeded.Add(1)
		}
		if err != nil && ctx.Err() != nil {
			// Libraries report a canceled context in their own ways, so replace their error.
			err = timeoutError(ctx, late)
		}
		if pause := b.overload.Load(); pause > 0 && Retryable(err) {
			err = &Failure{Kind: err, Retry: true, pause: time.Duration(pause)}
		}
		done <- outcome{value, err}
		cancel(nil)
	}()
	select {
	case o := <-done:
		return o.value, o.err
	case <-ctx.Done():
		// The attempt's goroutine cancels the context when it is done, so check for an outcome before reporting a timeout.
		select {
		case o := <-done:
			return o.value, o.err
		default:
		}
		return zero, timeoutError(ctx, late)
	}
}

// timeoutError returns the error of an attempt whose context has ended. The error is retryable if the attempt timed out while the
// caller's context was still active.
func timeoutError(ctx context.Context, late error) error {
	cause := context.Cause(ctx)
	return &Failure{Kind: ErrUnavailable, Cause: cause, Retry: errors.Is(cause, late)}
}
