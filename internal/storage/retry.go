package storage

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// Retry calls the function attempt with n = 1, 2, … until it succeeds, fails with an error that is not retryable, or reaches the
// limits in Timeouts. Retry returns the last error.
//
// The pause between two attempts is random, up to a limit that doubles each time. Without the randomness, all callers would retry
// at the same time when a store recovers. If the store is overloaded, Retry waits as long as the store requests, and retries until
// Timeouts.Total regardless of the number of attempts. A patient runner starts Timeouts.Total anew whenever another call has succeeded.
func (l *Runner) Retry(ctx context.Context, attempt func(n int) error) error {
	t, begun := l.timeouts, time.Now()
	bounds := backoff.Pauses{First: t.BackoffBase, Longest: t.BackoffMax}
	succeeded, failures := l.succeeded.Load(), 0
	for n := 1; ; n++ {
		err := attempt(n)
		var f *Failure
		overloaded := errors.As(err, &f) && f.pause > 0
		if Retryable(err) && !overloaded && l.attemptFailed != nil {
			l.attemptFailed()
		}
		if !overloaded {
			failures++
		}
		if now := l.succeeded.Load(); l.patient && now != succeeded {
			succeeded, begun = now, time.Now()
		}
		left := t.Total - time.Since(begun)
		if err == nil || !Retryable(err) || failures >= t.Attempts || left <= 0 {
			return err
		}
		pause := rand.N(bounds.Next() + 1)
		if overloaded {
			pause = min(max(pause, f.pause), left)
		} else if pause > left {
			return err
		}
		if !backoff.Sleep(ctx, pause) {
			// The store's error says more than "context canceled". errors.Is finds both.
			return &Failure{Kind: err, Cause: context.Cause(ctx)}
		}
	}
}

// resolveConflict returns the outcome of a Put whose n-th attempt found an existing object of that name. In the first attempt, the
// object is another writer's, and the outcome is ErrExists. In a later attempt, the object may come from an earlier attempt that
// succeeded without a response. So the Put counts as successful if the object's content equals body. The function download reads
// the object, up to the size of body.
func resolveConflict(n int, body []byte, download func() ([]byte, error)) error {
	if n == 1 {
		return ErrExists
	}
	there, err := download()
	switch {
	case errors.Is(err, ErrTooLarge):
		return ErrExists
	case errors.Is(err, ErrNotFound):
		return &Failure{Kind: ErrUnavailable, Cause: errors.New("another object of that name appeared and disappeared"), Retry: true}
	case err != nil:
		return err
	case !bytes.Equal(there, body):
		return ErrExists
	}
	return nil
}
