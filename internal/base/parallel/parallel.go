// Package parallel provides loops that process several items concurrently.
package parallel

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/floeberg/floeberg/internal/base/background"
)

// Limit limits how many extra goroutines the function Each starts, besides the calling goroutine. Several loops can share one Limit.
type Limit struct{ helpers *semaphore.Weighted }

// AtOnce returns a Limit that allows a loop up to n concurrent calls.
func AtOnce(n int) Limit { return Limit{semaphore.NewWeighted(int64(max(n, 1) - 1))} }

// Each calls the function do for every item, and returns when all calls have ended. The calling goroutine processes items too, so the
// loop makes progress even if other loops have used up a shared limit. After the first error, Each cancels the context of the running
// calls, starts no new calls, and returns that error. A panic counts as an error.
func Each[T any](ctx context.Context, limit Limit, items []T, do func(ctx context.Context, i int, item T) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var next atomic.Int64
	var first atomic.Pointer[error]
	call := func(i int) (err error) {
		defer background.Recover(nil, &err)
		return do(ctx, i, items[i])
	}
	work := func() {
		for i := int(next.Add(1)) - 1; i < len(items) && first.Load() == nil; i = int(next.Add(1)) - 1 {
			if err := call(i); err != nil && first.CompareAndSwap(nil, &err) {
				cancel()
			}
		}
	}
	var helpers sync.WaitGroup
	for started := 1; started < len(items) && limit.helpers.TryAcquire(1); started++ {
		helpers.Go(func() {
			defer limit.helpers.Release(1)
			work()
		})
	}
	work()
	helpers.Wait()
	if err := first.Load(); err != nil {
		return *err
	}
	return nil
}

// Map is Each for calls that have a result. The results are in the order of the items.
func Map[T, R any](ctx context.Context, limit Limit, items []T, do func(context.Context, T) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	return results, Each(ctx, limit, items, func(ctx context.Context, i int, item T) (err error) {
		results[i], err = do(ctx, item)
		return err
	})
}

// All is like Each, but an error does not stop the other calls. It returns the first error in the order of the items.
func All[T any](ctx context.Context, limit Limit, items []T, do func(context.Context, T) error) error {
	errs, panicked := Map(ctx, limit, items, func(ctx context.Context, item T) (error, error) { return do(ctx, item), nil })
	return cmp.Or(panicked, cmp.Or(errs...))
}
