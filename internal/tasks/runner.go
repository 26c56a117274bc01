// Package tasks runs background jobs, which outlive the request that created them.
//
// A job is a record in the replicated state, written by the transaction that makes the job
// necessary. A runner on each node takes jobs that no node works on, and holds each by a lease
// in replicated time. Before each deletion it checks that the lease lasts long enough, so two
// nodes never work on one job. Every step is idempotent, so another node can continue an
// interrupted job.
package tasks

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/ledger"
)

// StoreOf returns the store of a warehouse.
type StoreOf func(ctx context.Context, warehouse string) (Store, error)

// Store is the part of an object store that the runner uses.
type Store interface {
	// Get returns a whole object of at most maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	// DeleteMany deletes objects. Missing ones are no error.
	DeleteMany(ctx context.Context, locations []string) error
}

// Observer is called for events inside the runner. Nil members are skipped.
type Observer struct {
	// RunEnded is called after each attempt at a task.
	RunEnded func(result Result, took time.Duration)
	// FilesPurged is called with the number of files after each deletion.
	FilesPurged func(n int)
}

// Result is the result of an attempt at a task.
type Result string

// The results.
const (
	// Done means that the task is finished.
	Done Result = "done"
	// Failed means that the task will be retried later.
	Failed Result = "failed"
	// GivenBack means that this node stopped and another one can continue.
	GivenBack Result = "given_back"
	// Lost means that the task was cancelled or taken by another node.
	Lost Result = "lost"
)

// Options configure a Runner. Ledger, Stores and Node are required.
type Options struct {
	Ledger *ledger.Ledger
	Stores StoreOf
	Logger *slog.Logger
	// Node is this node's id.
	Node string
	// Slots is how many tasks this node runs at once. Default 4.
	Slots int
	// Batch is how many files are deleted between two checks of the lease. Default 4,000.
	Batch int
	// Lease is the duration of a lease. Default 15 s.
	Lease time.Duration
	// Renew is how often the lease is renewed and the progress recorded. Default 5 s.
	Renew time.Duration
	// Margin is how long before the end of the lease the work stops. It must be longer than
	// the difference between the clocks of two nodes. Default 2 s.
	Margin time.Duration
	// Poll is how often the runner searches for tasks. Default 1 s.
	Poll time.Duration
	// Report is how often progress is logged. Default 10 s.
	Report time.Duration
	// Keep is how long a finished task is kept. Default 7 days.
	Keep time.Duration
	// RetryFirst and RetryMost bound the pause after a failed attempt, which doubles each
	// time. Defaults 5 s and 10 min.
	RetryFirst, RetryMost time.Duration
	Observer              Observer
}

func (o *Options) setDefaults() {
	o.Slots = cmp.Or(o.Slots, 4)
	o.Batch = cmp.Or(o.Batch, 4000)
	o.Lease = cmp.Or(o.Lease, 15*time.Second)
	o.Renew = cmp.Or(o.Renew, 5*time.Second)
	o.Margin = cmp.Or(o.Margin, 2*time.Second)
	o.Poll = cmp.Or(o.Poll, time.Second)
	o.Report = cmp.Or(o.Report, 10*time.Second)
	o.Keep = cmp.Or(o.Keep, 7*24*time.Hour)
	o.RetryFirst = cmp.Or(o.RetryFirst, 5*time.Second)
	o.RetryMost = cmp.Or(o.RetryMost, 10*time.Minute)
	o.Logger = cmp.Or(o.Logger, slog.Default())
}

// proposeTimeout bounds one proposal. It is much shorter than a lease.
const proposeTimeout = 4 * time.Second

// beginEvery is the time between two tasks. Without it, dropping many tables would slow down other requests.
const beginEvery = 10 * time.Millisecond

// endEvery is the time between two moments at which finished tasks are recorded.
const endEvery = 100 * time.Millisecond

// Runner runs tasks, several at once. New starts it and Stop stops it. It is safe for concurrent
// use.
type Runner struct {
	opts Options

	made    chan []byte   // receives the ids of new tasks
	ended   chan struct{} // receives after an attempt ended
	closing context.Context
	close   context.CancelFunc
	done    sync.WaitGroup

	mu     sync.Mutex
	active map[string]bool // ids of the tasks that this node runs, with true for those that occupy a slot

	finder finder // used only by loop
}

// New makes and starts a Runner.
func New(opts Options) (*Runner, error) {
	opts.setDefaults()
	if opts.Ledger == nil || opts.Stores == nil || opts.Node == "" {
		return nil, errors.New("tasks: Ledger, Stores and Node are required")
	}
	r := &Runner{
		opts:   opts,
		made:   make(chan []byte, 256),
		ended:  make(chan struct{}, 1),
		active: make(map[string]bool),
	}
	r.closing, r.close = context.WithCancel(context.Background())
	r.done.Go(func() { background.Run(r.closing, opts.Logger, r.loop) })
	return r, nil
}

// Begin makes the runner begin a new task without a search. If too many are new, the next search finds it.
func (r *Runner) Begin(id []byte) {
	select {
	case r.made <- id:
	default:
	}
}

// Stop interrupts the running tasks and gives them back, so that other nodes continue them at
// once. Call it once.
func (r *Runner) Stop(ctx context.Context) error {
	r.close()
	stopped := make(chan struct{})
	go func() {
		r.done.Wait()
		close(stopped)
	}()
	select {
	case <-stopped:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Runner) loop(ctx context.Context) {
	search := time.NewTimer(0)
	defer search.Stop()
	for {
		var err error
		select {
		case <-search.C:
			err = r.finder.search(r)
			// The pause is random, so that the nodes do not all try to take a task at once.
			search.Reset(r.opts.Poll - r.opts.Poll/8 + rand.N(r.opts.Poll/4+1))
		case id := <-r.made:
			r.finder.candidates = append(r.finder.candidates, string(id))
		case <-r.ended:
			// The last search may have found the task while it was still active.
			r.finder.reset()
		case <-ctx.Done():
			return
		}
		if err == nil {
			err = r.takeDue()
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, cluster.ErrRemoved) {
			r.opts.Logger.Warn("failed to search the state for tasks; retrying", "error", err)
		}
	}
}

// takeDue takes and starts due tasks while there are free slots.
func (r *Runner) takeDue() error {
	for r.closing.Err() == nil && r.hasSlot() {
		task, err := r.finder.due(r)
		if task == nil {
			return err
		}
		r.setActive(task.id, true)
		t, err := r.take(*task)
		if t == nil {
			r.release(task.id)
			r.finder.reset()
			if err != nil && r.closing.Err() == nil {
				r.opts.Logger.Debug("failed to take a task; retrying", "task", task.name(), "error", err)
			}
			continue
		}
		r.done.Go(func() {
			defer r.release(task.id)
			defer background.Recover(r.opts.Logger, nil)
			r.work(t)
		})
		r.pause(beginEvery)
	}
	return nil
}

func (r *Runner) hasSlot() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	occupied := 0
	for _, working := range r.active {
		if working {
			occupied++
		}
	}
	return occupied < r.opts.Slots
}

// awaitOthers gives back the slot of a task that has done its work, and waits a moment for the ends of others,
// because proposals at one time share a log entry.
func (r *Runner) awaitOthers(id string) {
	r.setActive(id, false)
	r.pause(endEvery - time.Duration(time.Now().UnixNano())%endEvery)
}

// pause returns early if the runner stops.
func (r *Runner) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.closing.Done():
	}
}

func (r *Runner) setActive(id string, working bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.active[id] = working
	if !working {
		r.signalEnded()
	}
}

func (r *Runner) release(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.active, id)
	r.signalEnded()
}

// signalEnded makes the loop use a slot that may be free.
func (r *Runner) signalEnded() {
	select {
	case r.ended <- struct{}{}:
	default:
	}
}

func (r *Runner) isActive(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, active := r.active[id]
	return active
}
