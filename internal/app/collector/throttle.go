package collector

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
)

const (
	// cheapCheck is the duration up to which a check counts as cheap. The result of a cheap check is never reused.
	cheapCheck = 20 * time.Millisecond
	// A result is reused for reuseFactor times the duration of its check, up to maxReuse.
	reuseFactor, maxReuse = 500, 10 * time.Minute
)

// Throttle wraps a check that gets more expensive as the catalog grows. To save CPU time, the returned check reuses an expensive result for a
// while. The returned check is not safe for concurrent use; a Collector never calls it concurrently.
func Throttle(check health.Check) health.Check {
	var problems []health.Problem
	var err error
	var previous time.Duration
	var until time.Time
	return func(ctx context.Context) ([]health.Problem, error) {
		began := time.Now()
		if began.Before(until) {
			return problems, err
		}
		problems, err = check(ctx)
		took := time.Since(began)
		// Use the faster of the last two runs, because a single slow run may only mean that the machine was busy.
		if cost := min(took, previous); cost > cheapCheck {
			until = time.Now().Add(min(reuseFactor*cost, maxReuse))
		}
		previous = took
		return problems, err
	}
}
