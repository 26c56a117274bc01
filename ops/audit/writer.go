package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/tick"
)

const (
	// maxQueued and maxQueuedBytes limit the queue of a sink. The queue can hold a few seconds of records from a busy catalog.
	maxQueued      = 8192
	maxQueuedBytes = 16 << 20
	// maxBatch is how many records are written at a time.
	maxBatch = 256
	// keptBytes is the maximum size of a buffer that is reused for the next batch.
	keptBytes = 256 << 10
	// The pause before a failed sink is tried again grows from firstPause to longestPause.
	firstPause, longestPause = 100 * time.Millisecond, 2 * time.Second
	// closeRetries is how long a failing sink is tried again when the log is closed.
	closeRetries = 2 * time.Second
	// lazily is how long a record may wait to be batched with later records, unless the queue is flushed.
	lazily = 10 * time.Millisecond
	// syncEvery is the longest time for which a written line stays unsynced.
	syncEvery = time.Second
)

// entry is a record in the queue of a sink.
type entry struct {
	record []byte // from appendRecord
	// written receives the result once; it may be nil.
	written chan<- error
}

// writer writes to one sink. It has a queue, so that sinks don't wait for each other.
type writer struct {
	sink     Sink
	required bool // changes wait for this sink
	observer Observer
	logger   *slog.Logger
	own      func(Record) []byte // encodes a record about the log itself
	watched  func(do func() error) error
	wake     chan struct{} // has one slot
	done     chan struct{}
	givenUp  chan struct{} // closed when nobody waits for the sink any more
	later    *time.Timer   // calls signal
	lines    []byte        // the memory of the last batch, for the next one

	mu     sync.Mutex
	queue  []entry
	bytes  int
	lost   uint64 // since the last line
	closed bool
	reopen bool
	health health
	// checkRequested is true while a check is due. checked is the start of the last successful check.
	checkRequested bool
	checked        time.Time
	// reached is the end of the chain. synced is the end of the part of the chain that would survive a crash.
	reached, synced Mark
}

// health is the state of a sink.
type health struct {
	err   error     // of the last attempt; nil if it succeeded
	since time.Time // the start of the current attempt; zero if there is none
	lost  uint64    // in total
	// failsSince is the start of the first attempt that has failed since the last success.
	failsSince time.Time
}

// Mark is a position in a chain.
type Mark struct {
	// Sink is the name of the sink that has the lines.
	Sink string
	// Run identifies the process that wrote the lines. First is the number of that process's first line.
	Run   string
	First uint64
	// Seq and Hash are the number and the hash of the last line that is known to be written.
	Seq  uint64
	Hash Hash
	// Kept is the number of the oldest existing line, which an earlier process may have written; 0 if it is unknown. Older lines
	// were deleted according to the settings.
	Kept uint64
	// Began is the time at which the hash chain was started in an empty data directory. It is zero if that time is unknown.
	Began time.Time
}

var (
	errFull    = errors.New("too many records are waiting")
	errClosed  = errors.New("the audit log is closed")
	errGivenUp = errors.New("the sink did not accept it before the log was closed")
)

// add puts a record into the queue.
func (w *writer) add(e entry) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.closed:
		return errClosed
	case len(w.queue) >= maxQueued || w.bytes+len(e.record) > maxQueuedBytes:
		w.countLost(1)
		return errFull
	}
	w.queue = append(w.queue, e)
	w.bytes += len(e.record)
	if len(w.queue) == 1 {
		w.later.Reset(lazily)
	}
	return nil
}

// countLost counts records that will never be written to the sink. The caller must hold w.mu.
func (w *writer) countLost(n uint64) {
	w.lost += n
	w.health.lost += n
	w.observer.lost(w.sink.Name(), n)
}

func (w *writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// checkHealth returns an error if the sink does not work.
func (w *writer) checkHealth(now time.Time, stuckAfter time.Duration) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.health.err != nil:
		return w.health.err
	case !w.health.since.IsZero() && now.Sub(w.health.since) > stuckAfter:
		return fmt.Errorf("a write has been under way for %s", now.Sub(w.health.since).Round(time.Second))
	}
	return nil
}

// hasFailed reports whether the last call to the sink failed.
func (w *writer) hasFailed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.health.err != nil
}

// hasJustFailed reports whether the sink fails, and has worked after the given time.
func (w *writer) hasJustFailed(after time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.health.err != nil && w.health.failsSince.After(after)
}

// run writes the queued records to the sink. It returns once the log is closed and each queued record was written or dropped.
func (w *writer) run(c *chain) {
	defer close(w.done)
	syncDue := tick.After(syncEvery)
	dirty := false
	for {
		w.reopenIfRequested()
		w.checkIfRequested()
		batch, closed := w.nextBatch()
		if len(batch) > 0 {
			w.write(c, batch)
			dirty = true
			continue
		}
		if closed {
			w.sync()
			return
		}
		select {
		case <-w.wake:
		case <-syncDue:
			syncDue = tick.After(syncEvery)
			// Retry a failed sink even without new records, because a node that has left the load balancer's rotation gets none.
			if dirty || w.hasFailed() {
				dirty = !w.sync()
			}
		}
	}
}

// sync syncs the sink and reports whether that succeeded.
func (w *writer) sync() bool {
	if err := w.attempt(w.sink.Sync); err != nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.synced = w.reached
	if k, ok := w.sink.(history); ok {
		w.synced.Kept, w.synced.Began = k.first(), k.began()
	}
	return true
}

// nextBatch removes the next records from the queue.
func (w *writer) nextBatch() (batch []entry, closed bool) {
	w.mu.Lock()
	lost, waiting := w.lost, len(w.queue) > 0
	if waiting {
		w.lost = 0
	}
	w.mu.Unlock()
	if lost > 0 && waiting {
		// Record the loss in the chain, near the position at which the lost records would have been.
		batch = append(batch, entry{record: w.own(Record{Event: Lost, Reason: w.sink.Name(), Count: lost})})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	n := min(len(w.queue), maxBatch)
	for _, e := range w.queue[:n] {
		w.bytes -= len(e.record)
	}
	batch = append(batch, w.queue[:n]...)
	if w.queue = w.queue[n:]; len(w.queue) == 0 {
		w.queue = nil
	}
	return batch, w.closed
}

// write writes a batch, and retries after a failure. Once w.givenUp is closed, it stops retrying and counts the batch as lost.
func (w *writer) write(c *chain, batch []entry) {
	lines := w.lines[:0]
	for _, e := range batch {
		lines = c.link(lines, e.record)
	}
	if cap(lines) <= keptBytes {
		w.lines = lines
	}
	pauses := backoff.Pauses{First: firstPause, Longest: longestPause}
	for {
		w.reopenIfRequested()
		err := w.attempt(func() error { return w.sink.Write(lines) })
		if err == nil {
			break
		}
		select {
		case <-w.givenUp:
			w.report(batch, fmt.Errorf("%w: %w", errGivenUp, err))
			w.mu.Lock()
			w.countLost(uint64(len(batch)))
			w.mu.Unlock()
			return
		case <-time.After(pauses.Next()):
		}
	}
	w.mu.Lock()
	w.reached.Seq, w.reached.Hash = c.seq, c.prev
	w.mu.Unlock()
	w.report(batch, nil)
}

func (w *writer) report(batch []entry, err error) {
	for _, e := range batch {
		if e.written != nil {
			e.written <- err
		}
	}
}

// attempt calls a method of the sink and records the result.
func (w *writer) attempt(do func() error) error {
	begun := time.Now()
	w.mu.Lock()
	w.health.since = begun
	w.mu.Unlock()
	err := w.watched(do)
	w.mu.Lock()
	was := w.health.err
	w.health.err, w.health.since = err, time.Time{}
	if was == nil {
		w.health.failsSince = begun
	}
	w.mu.Unlock()
	w.observer.wrote(w.sink.Name(), time.Since(begun), err)
	switch {
	case err != nil && was == nil:
		w.logger.Error("writing the audit log failed; retrying", "sink", w.sink.Name(), "error", err)
	case err == nil && was != nil:
		w.logger.Info("writing the audit log works again", "sink", w.sink.Name())
	}
	return err
}

func (w *writer) requestReopen() {
	w.mu.Lock()
	w.reopen = true
	w.mu.Unlock()
	w.signal()
}

func (w *writer) reopenIfRequested() {
	w.mu.Lock()
	asked := w.reopen
	w.reopen = false
	w.mu.Unlock()
	if asked {
		// Ignore the error: if Reopen fails, the next write also fails and reports the problem.
		_ = w.attempt(w.sink.Reopen)
	}
}

// close ends the writer. It writes the waiting records. If the sink still hangs in a write when ctx ends, close abandons the sink.
func (w *writer) close(ctx context.Context, last entry) error {
	w.mu.Lock()
	w.queue = append(w.queue, last)
	w.closed = true
	w.mu.Unlock()
	w.signal()
	retrying, cancel := context.WithTimeout(ctx, closeRetries)
	defer cancel()
	if w.endsBefore(retrying) {
		w.mu.Lock()
		err := w.health.err
		w.mu.Unlock()
		return errors.Join(err, w.sink.Close())
	}
	close(w.givenUp)
	lastAttempt, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if w.endsBefore(lastAttempt) || w.endsBefore(ctx) {
		return w.sink.Close() // a failure was logged, and the lost records were counted
	}
	return fmt.Errorf("audit log: the sink %s does not respond: %w", w.sink.Name(), ctx.Err())
}

func (w *writer) endsBefore(ctx context.Context) bool {
	select {
	case <-w.done:
		return true
	case <-ctx.Done():
		return false
	}
}
