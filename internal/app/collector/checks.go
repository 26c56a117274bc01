package collector

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// checkWait is how long a reader waits for a check. After that, the reader gets the previous result, and the check continues.
	checkWait = 1500 * time.Millisecond
	// checkTimeout is the time after which a check counts as failed.
	checkTimeout = 2 * time.Minute
)

var (
	kindFailed = health.Register(health.Kind{
		Code: "check-failed", Severity: health.Warning,
		Summary: "A health check has failed, so problems may be hidden",
		Runbook: "troubleshooting.md#a-health-check-fails-or-is-missing",
	})
	kindMissing = health.Register(health.Kind{
		Code: "checks-missing", Severity: health.Info,
		Summary: "A node is starting or not upgraded yet, so its checks are missing",
		Runbook: "troubleshooting.md#a-health-check-fails-or-is-missing",
	})
)

// Checks are health checks by their subject, such as "the API keys".
type Checks map[string]health.Check

// runner runs one check. It never runs the check concurrently with itself.
type runner struct {
	node, subject string
	check         health.Check
	logger        *slog.Logger

	result disk.Gauge[[]health.Problem]
	// began is the start time of the current run, or nil between runs.
	began atomic.Pointer[time.Time]
}

func (o *Options) runners(checks Checks) []*runner {
	var out []*runner
	for _, subject := range slices.Sorted(maps.Keys(checks)) {
		out = append(out, &runner{node: o.Node, subject: subject, check: checks[subject], logger: o.Logger})
	}
	return out
}

// run calls the check. Several readers may share the result, so the check does not use a reader's context.
func (r *runner) run() (_ []health.Problem, err error) {
	defer background.Recover(r.logger, &err)
	now := time.Now()
	r.began.Store(&now)
	defer r.began.Store(nil)
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	return r.check(ctx)
}

// problems returns the problems that the check has found. If the check has failed or hangs, it adds a problem that says so.
func (r *runner) problems() []health.Problem {
	problems, err := r.result.Get(checkWait, r.run)
	if began := r.began.Load(); began != nil && time.Since(*began) > checkTimeout {
		err = errors.New("the check hangs")
	}
	switch {
	case errors.Is(err, disk.ErrNoReading):
		return []health.Problem{kindMissing.Problemf("node %s is still checking %s", r.node, r.subject).On(r.node)}
	case err != nil:
		failure := kindFailed.Problemf("node %s can't check %s: %s", r.node, r.subject, ledger.MessageOf(err))
		return append(slices.Clip(problems), failure.On(r.node))
	}
	return problems
}

// runAll runs checks concurrently.
func runAll(runners []*runner) []health.Problem {
	found := make([][]health.Problem, len(runners))
	var all sync.WaitGroup
	for i, r := range runners {
		all.Go(func() { found[i] = r.problems() })
	}
	all.Wait()
	return slices.Concat(found...)
}
