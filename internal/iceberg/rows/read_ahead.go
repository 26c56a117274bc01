package rows

import (
	"context"
	"sync"
)

// callsAtOnce limits the calls of a pipeline.
const callsAtOnce = 32

// pipeline runs numbered calls in the background, to hide the store's latency. Its methods are for one goroutine.
type pipeline[T any] struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	// calls has the calls from their start until their results are collected. bytes is the memory that they need.
	calls           map[int]*call[T]
	bytes, maxBytes int64
}

// call is a call in a pipeline. Its value and its error are set when done is closed.
type call[T any] struct {
	bytes int64
	done  chan struct{}
	value T
	err   error
}

// newPipeline returns an empty pipeline. The caller must stop it.
func newPipeline[T any](ctx context.Context, maxBytes int64) *pipeline[T] {
	ctx, cancel := context.WithCancel(ctx)
	return &pipeline[T]{ctx: ctx, cancel: cancel, calls: map[int]*call[T]{}, maxBytes: maxBytes}
}

// hasRoom reports whether another call stays within the limits.
func (p *pipeline[T]) hasRoom(bytes int64) bool {
	return len(p.calls) < callsAtOnce && p.bytes+bytes <= p.maxBytes
}

// start starts call i, even if the pipeline has no room.
func (p *pipeline[T]) start(i int, bytes int64, do func(context.Context) (T, error)) {
	c := &call[T]{bytes: bytes, done: make(chan struct{})}
	p.calls[i], p.bytes = c, p.bytes+bytes
	p.running.Go(func() {
		defer close(c.done)
		c.value, c.err = do(p.ctx)
	})
}

// collect waits for the result of call i, and removes the call.
func (p *pipeline[T]) collect(i int) (T, error) {
	c := p.calls[i]
	<-c.done
	delete(p.calls, i)
	p.bytes -= c.bytes
	return c.value, c.err
}

// stop cancels the remaining calls, and waits until they have returned.
func (p *pipeline[T]) stop() {
	p.cancel()
	p.running.Wait()
}

// readAhead reads a list of files, or of parts of a file, before they are needed. It starts the reads in the order of the list, as far
// as its pipeline has room. The caller may need them in another order.
type readAhead[T any] struct {
	*pipeline[T]
	size func(i int) int64
	read func(ctx context.Context, i int) (T, error)

	started []bool
	// next is the first read that advance has not passed. advance starts no read from end on.
	next, end int
}

// newReadAhead prepares count reads. size returns the memory for one of them. The caller must stop the result.
func newReadAhead[T any](ctx context.Context, count int, maxBytes int64, size func(int) int64, read func(context.Context, int) (T, error)) *readAhead[T] {
	return &readAhead[T]{pipeline: newPipeline[T](ctx, maxBytes), size: size, read: read, started: make([]bool, count), end: count}
}

// get returns the result of read i. It must be called at most once for each read.
func (a *readAhead[T]) get(i int) (T, error) {
	a.request(i)
	a.advance()
	value, err := a.collect(i)
	if err == nil {
		a.advance()
	}
	return value, err
}

// request starts read i now, unless it has been started.
func (a *readAhead[T]) request(i int) {
	if !a.started[i] {
		a.started[i] = true
		a.start(i, a.size(i), func(ctx context.Context) (T, error) { return a.read(ctx, i) })
	}
}

// advance starts the next reads for which the pipeline has room.
func (a *readAhead[T]) advance() {
	for ; a.next < a.end && (a.started[a.next] || a.hasRoom(a.size(a.next))); a.next++ {
		a.request(a.next)
	}
}
