package load

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// enough is the number of writes that must succeed to show that a cluster works. The same number of reads must succeed too.
const enough = 20

// Burst makes the workers send requests without pauses until end is called. Bursts may overlap.
func (l *Load) Burst() (end func()) {
	l.bursts.Add(1)
	return sync.OnceFunc(func() { l.bursts.Add(-1) })
}

// AwaitProgress waits until enough new writes and reads have succeeded. It counts only requests that begin after AwaitProgress is called.
// Meanwhile, the workers send without pauses.
func (l *Load) AwaitProgress(ctx context.Context) error {
	defer l.Burst()()
	began := time.Now()
	return await.Check(ctx, fmt.Sprintf("%d changes and %d reads", enough, enough), func(context.Context) error {
		if writes, reads := l.History.Succeeded(began); writes < enough || reads < enough {
			return fmt.Errorf("%d changes and %d reads succeeded: %w", writes, reads, l.responses.last())
		}
		return nil
	})
}

// pause returns the time between a worker's last request and its next one.
func (l *Load) pause(good bool) time.Duration {
	pause := l.options.Pause
	if l.bursts.Load() > 0 {
		pause = 0
	}
	if !good {
		pause = max(pause, afterFailure)
	}
	return pause
}
