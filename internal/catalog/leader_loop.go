package catalog

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// The leader looks for background work every leaderPoll, and waits for leaderRetry after a failure.
const leaderPoll, leaderRetry = time.Second, 30 * time.Second

// whileLeading repeats work while this node leads, until the context ends. It logs the warning if the work fails.
func (c *Catalog) whileLeading(ctx context.Context, work func(context.Context) error, warning string) {
	for pause := leaderPoll; backoff.Sleep(ctx, pause); {
		if pause = leaderPoll; !c.opts.Leads() {
			continue
		}
		if err := work(ctx); err != nil && ctx.Err() == nil && c.opts.Leads() {
			c.opts.Logger.Warn(warning, "error", err)
			pause = leaderRetry
		}
	}
}
