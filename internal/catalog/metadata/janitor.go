package metadata

import (
	"context"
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
	// maxOrphans bounds the queue of files to delete. More files stay: they cost space,
	// while waiting for a slow store would cost clients time.
	maxOrphans = 4096
	// deletionsAtOnce keeps up with a distant store if commits delete old metadata files.
	deletionsAtOnce = 8
)

// janitor deletes metadata files in the background that no table points to or ever
// will: their change was not applied, or they left their table's metadata log.
type janitor struct {
	deleteFile func(ctx context.Context, warehouse, location string) error
	logger     *slog.Logger
	kept       func(location string) // may be nil

	orphans chan orphan
	waiting atomic.Int64 // files queued or being deleted
	closing chan struct{}
	done    sync.WaitGroup
	ctx     context.Context // of the deletions
	cancel  context.CancelFunc
}

type orphan struct{ warehouse, location string }

func (j *janitor) start() {
	j.orphans = make(chan orphan, maxOrphans)
	j.closing = make(chan struct{})
	j.ctx, j.cancel = context.WithCancel(context.Background())
	for range deletionsAtOnce {
		j.done.Go(func() { background.Run(j.ctx, j.logger, j.run) })
	}
}

// run deletes files until the janitor is closed, and then those that are still queued.
func (j *janitor) run(context.Context) {
	for {
		select {
		case o := <-j.orphans:
			j.deleteOne(o)
			continue
		case <-j.closing:
		}
		select {
		case o := <-j.orphans:
			j.deleteOne(o)
		default:
			return
		}
	}
}

func (j *janitor) deleteOne(o orphan) {
	defer j.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(j.ctx, cleanupTimeout)
	defer cancel()
	if err := j.deleteFile(ctx, o.warehouse, o.location); err != nil {
		j.keep(o.location, err.Error())
	}
}

// delete queues files of a warehouse for deletion. A failure costs only space.
func (j *janitor) delete(warehouse string, locations ...string) {
	for _, location := range locations {
		select {
		case <-j.closing:
			j.keep(location, "the node is stopping")
			continue
		default:
		}
		j.waiting.Add(1)
		select {
		case j.orphans <- orphan{warehouse, location}:
		default:
			j.waiting.Add(-1)
			j.keep(location, "too many files wait to be deleted")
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
