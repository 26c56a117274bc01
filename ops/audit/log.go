package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/tick"
)

// ErrUnavailable is returned when a change must not be made because its audit record can't be written.
var ErrUnavailable = errors.New("audit: the change can't be recorded")

// Log passes records to all sinks. Each sink has its own hash chain of records.
type Log struct {
	opts        Options
	writers     []*writer
	required    []*writer // the writers for which a change waits
	failed      *failures
	history     history // the sink from which older records can be read back, or nil
	searchLimit int     // how many bytes of that sink one request may search
	end         sync.Once
	ending      chan struct{}
	ended       chan struct{}

	verifying sync.Mutex

	mu      sync.Mutex
	last    time.Time // time of the last record
	encoded []byte    // scratch buffer for the stamp method
	recent  *ring
	closed  bool
}

// Open starts a log. It continues the chains that earlier processes left in the sinks.
func Open(opts Options) (*Log, error) {
	if err := opts.complete(); err != nil {
		return nil, err
	}
	l := &Log{
		opts: opts, recent: newRing(opts.Recent), failed: newFailures(), searchLimit: maxSearched,
		ending: make(chan struct{}), ended: make(chan struct{}),
	}
	var chains []*chain
	for _, sink := range opts.Sinks {
		c, err := newChain()
		if err != nil {
			return nil, err
		}
		if k, ok := sink.(history); ok {
			c.seq, c.prev = k.last()
			if err := l.loadRecent(k); err != nil {
				return nil, err
			}
		}
		w := &writer{
			sink: sink, observer: opts.Observer, logger: opts.Logger, own: l.ownRecord, watched: opts.watched(sink), required: opts.requires(sink),
			wake: make(chan struct{}, 1), done: make(chan struct{}), givenUp: make(chan struct{}),
			reached: Mark{Sink: sink.Name(), Run: c.run, First: c.seq + 1},
		}
		w.later = time.AfterFunc(lazily, w.signal)
		l.writers = append(l.writers, w)
		if w.required {
			l.required = append(l.required, w)
		}
		chains = append(chains, &c)
	}
	unfinished, err := unfinishedChanges(l.recent.all())
	if err != nil {
		return nil, err
	}
	for i, w := range l.writers {
		go w.run(chains[i])
	}
	begin := Record{Event: Begin, Reason: opts.Version}
	if opts.NewFolder {
		begin.Context = json.RawMessage(newFolder)
	} else if !l.last.IsZero() {
		begin.Context, _ = json.Marshal(beginContext{l.last}) // never fails
	}
	l.Add(begin)
	for _, outcome := range unfinished {
		l.Add(outcome)
	}
	go l.writeFailures()
	return l, nil
}

// loadRecent loads the last records of earlier processes into memory.
func (l *Log) loadRecent(k history) error {
	if l.history != nil {
		return nil
	}
	l.history = k
	lines, err := k.tail(maxRecentBytes)
	if err != nil {
		return err
	}
	var kept [][]byte
	for _, raw := range slices.Backward(lines) {
		if len(kept) == l.opts.Recent {
			break
		}
		// Skip invalid lines; a verification reports them.
		if line, err := ParseLine(raw); err == nil && line.Node == l.opts.Node {
			kept = append(kept, raw)
			if line.Time.After(l.last) {
				l.last = line.Time
			}
		}
	}
	for _, raw := range slices.Backward(kept) {
		l.recent.add(slices.Clone(raw)) // Clone the line, because all lines share one buffer.
	}
	return nil
}

// Add writes a record without waiting for it.
func (l *Log) Add(r Record) {
	// An error is counted in the metrics and appears in the status.
	_ = l.put(r, nil)
}

// AddFailure records a failed authentication. If one address fails many times, only the first failures get their own
// records, and the rest are aggregated. So an unauthenticated client can't fill the log.
func (l *Log) AddFailure(r Record) {
	r.Event, r.Decision = Authentication, Deny
	if l.failed.isSeparate(r, l.opts.Now()) {
		l.Add(r)
	}
}

// AddBefore records a change that is about to be made. It waits for the sinks that OnFailure requires, and returns ErrUnavailable
// if one of them fails; the caller must then not make the change. For the other sinks, it only queues the record.
func (l *Log) AddBefore(ctx context.Context, r Record) error {
	written, err := l.Announce(r)
	if err != nil {
		return err
	}
	return written(ctx)
}

// Announce is an asynchronous AddBefore. It queues the record, so that the caller can prepare the change meanwhile. The returned
// function waits until the required sinks have written the record.
func (l *Log) Announce(r Record) (written func(context.Context) error, err error) {
	if l.opts.OnFailure == Count {
		l.Add(r)
		return func(context.Context) error { return nil }, nil
	}
	trouble := l.Blockers()
	results := make(chan error, len(l.required)) // buffered, so that writers never block
	if err := l.put(r, results); err != nil {
		return nil, l.refuse(err)
	}
	if len(trouble) > 0 {
		// Refuse at once. Changes that wait for a failed sink would only pile up.
		return nil, l.refuse(trouble[0])
	}
	return func(ctx context.Context) error { return l.await(ctx, results) }, nil
}

// await waits until all required sinks have written a record.
func (l *Log) await(ctx context.Context, results <-chan error) error {
	if len(results) < len(l.required) {
		l.Flush()
	}
	began, check := time.Now(), time.NewTicker(min(l.opts.Timeout, 250*time.Millisecond))
	defer check.Stop()
	for missing := len(l.required); missing > 0; {
		select {
		case err := <-results:
			if missing--; err != nil {
				return l.refuse(err)
			}
		case <-check.C:
			if err := errors.Join(append(l.Blockers(), l.opts.Withdrawn())...); err != nil {
				return l.refuse(err)
			}
			if time.Since(began) >= l.opts.Timeout {
				return l.refuse(errors.New("writing the record takes too long"))
			}
		case <-ctx.Done():
			return l.refuse(ctx.Err())
		}
	}
	return nil
}

// Flush wakes the writers to write the queued records at once. It does not wait for them.
func (l *Log) Flush() {
	for _, w := range l.writers {
		w.signal()
	}
}

func (l *Log) refuse(err error) error {
	l.opts.Observer.refused()
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}

// put passes a record to all writers. It holds l.mu meanwhile, so that all writers receive the records in the same order.
// Only the required writers send their result to written, and only their errors are returned.
func (l *Log) put(r Record, written chan<- error) error {
	l.opts.Observer.recorded(r.Event)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return errClosed
	}
	record := l.stamp(&r)
	var errs []error
	for _, w := range l.writers {
		if !w.required {
			_ = w.add(entry{record: record}) // the writer counts a lost record
			continue
		}
		if err := w.add(entry{record: record, written: written}); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", w.sink.Name(), err))
		}
	}
	return errors.Join(errs...)
}

// stamp sets the time and the node of a record, and adds the record to the recent records in memory. It returns the encoded record without its
// opening brace. The caller must hold l.mu.
func (l *Log) stamp(r *Record) []byte {
	now := l.opts.Now().UTC().Round(0)
	if !now.After(l.last) {
		now = l.last.Add(1)
	}
	l.last = now
	r.Time, r.Node = now, l.opts.Node
	l.encoded = appendRecord(append(l.encoded[:0], '{'), r)
	raw := bytes.Clone(l.encoded)
	l.recent.add(raw)
	return raw[1:]
}

// ownRecord encodes a record about the log itself.
func (l *Log) ownRecord(r Record) []byte {
	l.opts.Observer.recorded(r.Event)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stamp(&r)
}

// writeFailures periodically writes the records that aggregate repeated authentication failures, until the log closes.
func (l *Log) writeFailures() {
	defer close(l.ended)
	for {
		select {
		case <-tick.After(time.Second):
			for _, r := range l.failed.takeExpired(l.opts.Now()) {
				l.Add(r)
			}
		case <-l.ending:
			for _, r := range l.failed.takeCombined() {
				l.Add(r)
			}
			return
		}
	}
}

// Reopen makes all sinks open their files or connections again.
func (l *Log) Reopen() {
	for _, w := range l.writers {
		w.requestReopen()
	}
}

// Blockers returns an error for each required sink that does not work. The log refuses changes while there is one.
func (l *Log) Blockers() []error { return l.problemsOf(l.required) }

// LastingBlockers is like Blockers, but omits a sink that has failed for less than the given time. A collector behind UDP or a proxy
// seems to work between its failures.
func (l *Log) LastingBlockers(d time.Duration) []error {
	now := time.Now()
	return l.problemsOf(slices.DeleteFunc(slices.Clone(l.required), func(w *writer) bool { return w.hasJustFailed(now.Add(-d)) }))
}

func (l *Log) problemsOf(writers []*writer) []error {
	var out []error
	now := time.Now()
	for _, w := range writers {
		if err := w.checkHealth(now, l.opts.Timeout); err != nil {
			out = append(out, fmt.Errorf("%s: %w", w.sink.Name(), err))
		}
	}
	return out
}

// SinkStatus is the state of a sink.
type SinkStatus struct {
	Sink string
	// Required is true if changes wait for the sink.
	Required bool
	// Problem is nil if the sink works.
	Problem error
	// Waiting is the number of records in the queue. Lost is the number of records that were never written.
	Waiting int
	Lost    uint64
}

// Status returns the state of all sinks.
func (l *Log) Status() []SinkStatus {
	out := make([]SinkStatus, 0, len(l.writers))
	now := time.Now()
	for _, w := range l.writers {
		s := SinkStatus{Sink: w.sink.Name(), Required: w.required, Problem: w.checkHealth(now, l.opts.Timeout)}
		w.mu.Lock()
		s.Waiting, s.Lost = len(w.queue), w.health.lost
		w.mu.Unlock()
		out = append(out, s)
	}
	return out
}

// Marks returns the last synced position of each sink's hash chain.
func (l *Log) Marks() []Mark {
	out := make([]Mark, 0, len(l.writers))
	for _, w := range l.writers {
		w.mu.Lock()
		if m := w.synced; m.Seq > 0 {
			out = append(out, m)
		}
		w.mu.Unlock()
	}
	return out
}

// Close writes the waiting records and closes the sinks. Records that a sink does not accept within Options.Timeout,
// or before ctx ends, are lost.
func (l *Log) Close(ctx context.Context) error {
	l.end.Do(func() { close(l.ending) })
	<-l.ended
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil
	}
	l.closed = true
	l.opts.Observer.recorded(End)
	last := entry{record: l.stamp(&Record{Event: End})}
	l.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, l.opts.Timeout)
	defer cancel()
	errs := make([]error, len(l.writers))
	var all sync.WaitGroup
	for i, w := range l.writers {
		all.Go(func() { errs[i] = l.closeWriter(ctx, w, last) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// closeWriter closes one writer. If changes wait only for the file, another sink's outage neither delays the stop for long nor fails it.
func (l *Log) closeWriter(ctx context.Context, w *writer, last entry) error {
	if isOptional := len(l.required) > 0 && !w.required; !isOptional {
		return w.close(ctx, last)
	}
	ctx, cancel := context.WithTimeout(ctx, closeRetries)
	defer cancel()
	if err := w.close(ctx, last); err != nil {
		w.logger.Warn("a destination of the audit log lacks the last records; the file has them", "sink", w.sink.Name(), "error", err)
	}
	return nil
}
