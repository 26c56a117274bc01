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
	"github.com/floeberg/floeberg/internal/base/backoff"
)

const (
	// slots is how many tasks a node runs at once.
	slots = 4
	// searchEvery is how often the runner checks whether the state has changed or a task has become due.
	searchEvery = time.Second
	// proposeTimeout bounds one proposal. It is much shorter than a lease.
	proposeTimeout = 4 * time.Second
	// beginEvery is the minimum time between the starts of two tasks. Without it, many new tasks would slow down
	// requests.
	beginEvery = 10 * time.Millisecond
	// endEvery is the interval at which finished tasks are recorded.
	endEvery = 100 * time.Millisecond
)

// Options configure a Runner.
type Options struct {
	// After, if set, delays the start. The runner starts no task until this channel is closed.
	After <-chan struct{}
	// Logger defaults to slog.Default().
	Logger *slog.Logger
	// RunEnded is called after each attempt at a task. Optional.
	RunEnded func(result Result, took time.Duration)
}

// Runner runs tasks, several at once. It is safe for concurrent use.
type Runner struct {
	queue *Queue
	opts  Options

	ended   chan struct{} // receives after an attempt ended
	closing context.Context
	close   context.CancelFunc
	done    sync.WaitGroup

	mu     sync.Mutex
	active map[string]bool // ids of the tasks that this node runs, with true for those that occupy a slot

	finder finder
}

// Start starts a Runner, which runs tasks on the queue's node. A node must have only one Runner at a time.
func (q *Queue) Start(opts Options) (*Runner, error) {
	if q.node == "" {
		return nil, errors.New("tasks: a runner needs the id of its node")
	}
	opts.Logger = cmp.Or(opts.Logger, slog.Default())
	r := &Runner{queue: q, opts: opts, ended: make(chan struct{}, 1), active: make(map[string]bool)}
	r.finder = finder{queue: q, logger: opts.Logger, isActive: r.isActive, unknown: make(map[string]bool)}
	r.closing, r.close = context.WithCancel(context.Background())
	r.done.Go(func() { background.Run(r.closing, opts.Logger, r.loop) })
	return r, nil
}

// Stop interrupts the running tasks and releases their leases, so that other nodes can continue the tasks at once.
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
	if r.opts.After != nil {
		select {
		case <-r.opts.After:
		case <-ctx.Done():
			return
		}
	}
	search := time.NewTimer(0)
	defer search.Stop()
	for {
		var err error
		select {
		case <-search.C:
			err = r.finder.search(ctx)
			// The pause is random, so that the nodes do not all try to take a task at once.
			search.Reset(searchEvery - searchEvery/8 + rand.N(searchEvery/4+1))
		case id := <-r.queue.added:
			r.finder.candidates = append(r.finder.candidates, candidate{id: id})
		case <-r.ended:
			// An attempt has ended, so force a new search. The last search may have skipped that attempt's task because the task was still running.
			r.finder.reset()
			if r.finder.declined { // Declined tasks may have waited for the worker that is now free.
				err = r.finder.search(ctx)
			}
		case <-ctx.Done():
			return
		}
		// Start due tasks even after an error, because one damaged task must not block the others.
		if err = errors.Join(err, r.takeDue()); err != nil && ctx.Err() == nil && !errors.Is(err, cluster.ErrRemoved) {
			r.opts.Logger.Warn("failed to search the state for tasks; retrying", "error", err)
		}
	}
}

// takeDue leases and starts due tasks while there are free slots.
func (r *Runner) takeDue() error {
	for r.closing.Err() == nil && r.hasSlot() {
		task, revision, err := r.finder.due()
		if task == nil {
			return err
		}
		logger := r.opts.Logger.With("task", idText(task.Id), "kind", task.Kind)
		attempt, err := r.queue.take(r.closing, task, revision, logger)
		if attempt == nil {
			r.finder.reset()
			if err != nil && r.closing.Err() == nil {
				logger.Debug("failed to take a task; retrying", "error", err)
			}
			continue
		}
		r.setActive(task.Id, true)
		r.done.Go(func() {
			defer r.release(task.Id)
			defer background.Recover(logger, nil)
			r.work(attempt)
		})
		backoff.Sleep(r.closing, beginEvery)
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
	return occupied < slots
}

// awaitOthers releases the slot of a task that has done its work, and waits briefly for other tasks to finish. The tasks then
// propose their results at the same time, so that the results share one Raft log entry.
func (r *Runner) awaitOthers(id []byte) {
	r.setActive(id, false)
	backoff.Sleep(r.closing, endEvery-time.Duration(time.Now().UnixNano())%endEvery)
}

func (r *Runner) setActive(id []byte, working bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.active[string(id)] = working
	if !working {
		r.signalEnded()
	}
}

func (r *Runner) release(id []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.active, string(id))
	r.signalEnded()
}

// signalEnded wakes the loop, because a slot may have become free.
func (r *Runner) signalEnded() {
	select {
	case r.ended <- struct{}{}:
	default:
	}
}

func (r *Runner) isActive(id []byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, active := r.active[string(id)]
	return active
}
