package app

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// writablePoll is how often a waiting background job checks the command version.
const writablePoll = 200 * time.Millisecond

// onceWritable wraps a background job that changes the state. On old data the job would only fail and log warnings, so the returned
// function first waits until the command version is raised.
func (a *App) onceWritable(work func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		for !a.node.Writable() {
			if !backoff.Sleep(ctx, writablePoll) {
				return
			}
		}
		work(ctx)
	}
}
