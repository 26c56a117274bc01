// Package background keeps a panic in a node's background work from ending the process. It is not for Raft and the
// state machine: after a panic there, going on could damage the data.
package background

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// The pause before work is restarted doubles with each panic, from firstPause to longestPause.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

var panics atomic.Uint64

// Panics returns how many panics Recover has caught in this process.
func Panics() uint64 { return panics.Load() }

// Run calls f, which should keep working until ctx ends. If f panics, Run pauses and then calls f again.
func Run(ctx context.Context, logger *slog.Logger, f func(context.Context)) {
	pauses := backoff.Pauses{First: firstPause, Longest: longestPause}
	for call(ctx, logger, f) != nil {
		if !pauses.Wait(ctx) {
			return
		}
	}
}

func call(ctx context.Context, logger *slog.Logger, f func(context.Context)) (err error) {
	defer Recover(logger, &err)
	f(ctx)
	return nil
}

// Recover recovers from a panic in the function that defers it. It logs the stack, and sets *err if err is not nil. If logger is
// nil, it uses slog.Default().
func Recover(logger *slog.Logger, err *error) {
	p := recover()
	if p == nil {
		return
	}
	panics.Add(1)
	if logger == nil {
		logger = slog.Default()
	}
	logger.Error("panic in background work", "panic", p, "stack", string(debug.Stack()))
	if err != nil {
		*err = fmt.Errorf("panic: %v", p)
	}
}

// The leader looks for work every leaderPoll, and waits for leaderRetry after a failure.
const leaderPoll, leaderRetry = time.Second, 30 * time.Second

// WhileLeading calls work repeatedly while this node is the leader, until the context ends. If a call fails, WhileLeading logs the error, with
// the parameter warning as the message.
func WhileLeading(ctx context.Context, leads func() bool, logger *slog.Logger, work func(context.Context) error, warning string) {
	for pause := leaderPoll; backoff.Sleep(ctx, tick.Next(pause)); {
		if pause = leaderPoll; !leads() {
			continue
		}
		if err := work(ctx); err != nil && ctx.Err() == nil && leads() {
			logger.Warn(warning, "error", err)
			pause = leaderRetry
		}
	}
}
