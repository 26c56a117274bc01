// Package migration runs the steps that convert stored records from an older form to the current one.
package migration

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// checkPause keeps a busy log from waking a step at each entry.
	checkPause = 250 * time.Millisecond
	// The pause after a failure doubles from firstRetry to longestRetry.
	firstRetry, longestRetry = time.Second, 30 * time.Second
)

var kindFails = health.Register(health.Kind{
	Code: "migration-fails", Severity: health.Warning,
	Summary: "The leader can't convert some records of an older form",
	Runbook: "troubleshooting.md#a-migration-fails",
})

// Step converts one kind of record.
type Step struct {
	// Name names the records in the status and the log, such as "API keys".
	Name string
	// Run converts all such records. It must be idempotent, and must not depend on another step.
	Run func(context.Context) error
	// Pending reports whether Run is needed again. Only a step whose old records can return without a restore has this function.
	Pending func(*state.View) bool
}

// Options configure a Runner. All are required.
type Options struct {
	Steps   []Step
	Machine *fsm.Machine
	// LeaderTerm returns the term of the last applied entry if this node is the leader, and otherwise 0.
	LeaderTerm func() uint64
	Logger     *slog.Logger
}

// Runner runs the steps on the leader: after its election, after a raise of the command version, and after a restore. It retries
// each step until the step has succeeded.
type Runner struct {
	opts Options
	// failures has the last error of each step that is being retried.
	failures []atomic.Pointer[error]
}

// New returns a Runner.
func New(opts Options) *Runner {
	return &Runner{opts: opts, failures: make([]atomic.Pointer[error], len(opts.Steps))}
}

// Run works until the context ends. The steps run concurrently, so that a step that hangs on an object store delays no other.
func (r *Runner) Run(ctx context.Context) {
	var group sync.WaitGroup
	for i, step := range r.opts.Steps {
		group.Go(func() { r.follow(ctx, step, &r.failures[i]) })
	}
	group.Wait()
}

// Problems returns a problem for each step whose last attempt has failed.
func (r *Runner) Problems() (problems []health.Problem) {
	for i, step := range r.opts.Steps {
		if err := r.failures[i].Load(); err != nil {
			problems = append(problems, kindFails.Problemf("the migration of %s fails, and the leader retries it: %s", step.Name, ledger.Brief((*err).Error())))
		}
	}
	return problems
}

// epoch changes with each election, raise of the command version, restore, recovery and revert. Each of them writes a log entry.
type epoch struct {
	term, restore uint64
	version       uint32
}

// follow runs a step once in each epoch in which this node leads. In between, it waits for log entries.
func (r *Runner) follow(ctx context.Context, step Step, failure *atomic.Pointer[error]) {
	var done epoch
	retries := backoff.Pauses{First: firstRetry, Longest: longestRetry}
	for {
		v, err := r.opts.Machine.View()
		if err != nil {
			return // the node is stopping
		}
		index, current := v.Index, epoch{term: r.opts.LeaderTerm(), restore: v.History.Continued, version: v.CommandVersion}
		mayRun := current.term != 0 && ledger.RequireWritable(v) == nil
		isPending := mayRun && step.Pending != nil && step.Pending(v)
		isNew := mayRun && current != done
		v.Close()
		if isNew || isPending {
			if err := r.attempt(ctx, step); err != nil {
				if ctx.Err() == nil && r.opts.LeaderTerm() != 0 {
					r.opts.Logger.Warn("a migration failed; retrying", "records", step.Name, "error", err)
					failure.Store(&err)
				}
				if !retries.Wait(ctx) {
					return
				}
				continue
			}
			done = current
		}
		failure.Store(nil)
		retries.Reset()
		if !backoff.Sleep(ctx, tick.Next(checkPause)) || r.opts.Machine.WaitApplied(ctx, index+1) != nil {
			return
		}
	}
}

// attempt runs a step, and returns a panic as an error.
func (r *Runner) attempt(ctx context.Context, step Step) (err error) {
	defer background.Recover(r.opts.Logger, &err)
	return step.Run(ctx)
}
