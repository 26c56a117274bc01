// Package trial puts a cluster of real processes under load while a test injects faults, and then checks the responses,
// the history and the state.
//
// The load of a test is paced, so that several tests can share a small machine. The workers send
// without pauses while a fault begins and while the test waits for progress.
package trial

import (
	"context"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
)

const (
	// Workers is the usual number of clients, enough to keep every node busy.
	Workers = 8
	// pace is the pause between two requests of a worker outside of bursts.
	pace = 100 * time.Millisecond
)

// Trial is one load on a cluster. Its methods fail the test, so only the test's goroutine may call them.
type Trial struct {
	Load *load.Load

	t       testing.TB
	cluster *cluster.Cluster
	running context.Context
	stop    context.CancelFunc
	faults  []time.Time // the start time of each fault
	stopped time.Time
}

// Start starts a cluster, and workers that use all its nodes.
func Start(t testing.TB, o cluster.Options) (*cluster.Cluster, *Trial) {
	t.Helper()
	c := cluster.Start(t, o)
	tr := New(t, c, c.Client(), load.Options{})
	tr.Go(c.Client(), Workers)
	return c, tr
}

// New creates the tables for a load, using the given client. It starts no workers. In a test, the load is paced by default.
// A benchmark has the machine to itself, so its load is paced only if o.Pause is set.
func New(t testing.TB, c *cluster.Cluster, through *client.Client, o load.Options) *Trial {
	t.Helper()
	if _, benchmark := t.(*testing.B); !benchmark && o.Pause == 0 {
		o.Pause = pace
	}
	l, err := load.New(Context(t), through, o)
	if err != nil {
		t.Fatal(err)
	}
	running, stop := context.WithCancel(t.Context())
	return &Trial{Load: l, t: t, cluster: c, running: running, stop: stop}
}

// Context returns a context for one step of a test. It ends after await.Timeout.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	t.Cleanup(cancel)
	return ctx
}

// Go starts workers that send requests through a client until Stop.
func (tr *Trial) Go(through *client.Client, workers int) { tr.Load.Go(tr.running, through, workers) }

// AwaitProgress waits until enough new changes and reads have succeeded.
func (tr *Trial) AwaitProgress() {
	tr.t.Helper()
	tr.must(tr.Load.AwaitProgress(Context(tr.t)))
}

// Inject waits for progress, and then begins a fault while the workers have requests in flight.
func (tr *Trial) Inject(fault func() error) {
	tr.t.Helper()
	defer tr.Load.Burst()()
	tr.AwaitProgress()
	tr.faults = append(tr.faults, time.Now())
	tr.must(fault())
}

// Stop waits until requests succeed again after the last fault, and then ends the workers. Later calls do nothing.
func (tr *Trial) Stop() {
	tr.t.Helper()
	if !tr.stopped.IsZero() {
		return
	}
	tr.AwaitProgress()
	tr.stopped = time.Now()
	tr.stop()
	tr.Load.Wait()
}

// Gaps returns the longest time without an acknowledged change after each injected fault. Call it after Stop.
func (tr *Trial) Gaps() load.Gaps { return tr.Load.Gaps(tr.faults, tr.stopped) }

func (tr *Trial) must(err error) {
	tr.t.Helper()
	if err != nil {
		tr.t.Fatal(err)
	}
}
