package metadata

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/background"
)

const (
	// cleanupTimeout bounds one deletion.
	cleanupTimeout = 30 * time.Second
	// closeTimeout bounds the wait for deletions when a node stops: an unreachable
	// store must not delay that.
	closeTimeout = 2 * time.Second
	// maxOrphans bounds the queue of files to delete. Files that don't fit are not deleted. They only waste space,
	// whereas waiting for a slow store would delay clients.
	maxOrphans = 4096
	// deletionsAtOnce limits concurrent deletions. It is high enough to keep up with commits that delete old metadata files in a slow store.
	deletionsAtOnce = 8
)

// janitor deletes unreferenced metadata files in the background. No table will ever point to these files, because
// their change was not applied, or because they have left their table's metadata log.
type janitor struct {
	deleteFile func(ctx context.Context, warehouse, location string) error
	logger     *slog.Logger
	kept       func(location string) // may be nil

	jobs    chan func(context.Context)
	waiting atomic.Int64 // jobs that are queued or running
	closing chan struct{}
	done    sync.WaitGroup
	ctx     context.Context // of the deletions
	cancel  context.CancelFunc
}

func (j *janitor) start() {
	j.jobs = make(chan func(context.Context), maxOrphans)
	j.closing = make(chan struct{})
	j.ctx, j.cancel = context.WithCancel(context.Background())
	for range deletionsAtOnce {
		j.done.Go(func() { background.Run(j.ctx, j.logger, j.run) })
	}
}

// run deletes queued files until the janitor is closed. Before it returns, it deletes the files that are still queued.
func (j *janitor) run(context.Context) {
	for {
		select {
		case job := <-j.jobs:
			j.runOne(job)
			continue
		case <-j.closing:
		}
		select {
		case job := <-j.jobs:
			j.runOne(job)
		default:
			return
		}
	}
}

func (j *janitor) runOne(job func(context.Context)) {
	defer j.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(j.ctx, cleanupTimeout)
	defer cancel()
	job(ctx)
}

func (j *janitor) enqueue(job func(context.Context)) error {
	select {
	case <-j.closing:
		return errors.New("the node is stopping")
	default:
	}
	j.waiting.Add(1)
	select {
	case j.jobs <- job:
		return nil
	default:
		j.waiting.Add(-1)
		return errors.New("too many files wait to be deleted")
	}
}

// enqueueAfter queues a job after a delay. If the job can't be queued at that time, another goroutine calls the callback named refused.
func (j *janitor) enqueueAfter(delay time.Duration, job func(context.Context), refused func()) {
	j.waiting.Add(1)
	time.AfterFunc(delay, func() {
		defer j.waiting.Add(-1)
		if j.enqueue(job) != nil {
			refused()
		}
	})
}

// delete queues files of a warehouse for deletion. A failure costs only space.
func (j *janitor) delete(warehouse string, locations ...string) {
	for _, location := range locations {
		err := j.enqueue(func(ctx context.Context) {
			if err := j.deleteFile(ctx, warehouse, location); err != nil {
				j.keep(location, err.Error())
			}
		})
		if err != nil {
			j.keep(location, err.Error())
		}
	}
}

func (j *janitor) keep(location, reason string) {
	j.logger.Warn("failed to delete a metadata file that no table points to; it may be left in the store", "location", location, "reason", reason)
	if j.kept != nil {
		j.kept(location)
	}
}

func (j *janitor) close() {
	close(j.closing)
	timer := time.AfterFunc(closeTimeout, j.cancel)
	defer timer.Stop()
	j.done.Wait()
	j.cancel()
}
