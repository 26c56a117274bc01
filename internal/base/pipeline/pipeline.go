// Package pipeline hides a store's latency. It runs calls in the background within a limit of memory, and hands over their results in the
// order in which the caller needs them.
package pipeline

import (
	"context"
	"sync"

	"github.com/floeberg/floeberg/internal/base/background"
)

// CallsAtOnce limits the calls for which a pipeline has room.
const CallsAtOnce = 32

// Pipeline runs numbered calls in the background. Its methods are for one goroutine.
type Pipeline[T any] struct {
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

// New returns an empty pipeline. The caller must stop it.
func New[T any](ctx context.Context, maxBytes int64) *Pipeline[T] {
	ctx, cancel := context.WithCancel(ctx)
	return &Pipeline[T]{ctx: ctx, cancel: cancel, calls: map[int]*call[T]{}, maxBytes: maxBytes}
}

// HasRoom reports whether another call stays within the limits.
func (p *Pipeline[T]) HasRoom(bytes int64) bool {
	return len(p.calls) < CallsAtOnce && p.bytes+bytes <= p.maxBytes
}

// Start starts call i, even if the pipeline has no room. A panic of the call becomes its error.
func (p *Pipeline[T]) Start(i int, bytes int64, do func(context.Context) (T, error)) {
	c := &call[T]{bytes: bytes, done: make(chan struct{})}
	p.calls[i], p.bytes = c, p.bytes+bytes
	p.running.Go(func() {
		defer close(c.done)
		defer background.Recover(nil, &c.err)
		c.value, c.err = do(p.ctx)
	})
}

// Collect waits for the result of call i, and removes the call.
func (p *Pipeline[T]) Collect(i int) (T, error) {
	c := p.calls[i]
	<-c.done
	delete(p.calls, i)
	p.bytes -= c.bytes
	return c.value, c.err
}

// Wait waits until all calls have returned.
func (p *Pipeline[T]) Wait() { p.running.Wait() }

// Stop cancels the remaining calls, and waits until they have returned.
func (p *Pipeline[T]) Stop() {
	p.cancel()
	p.Wait()
}
