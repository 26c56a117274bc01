package cluster

import (
	"context"
	"sync"
	"time"
)

// rounds batches concurrent reads, so that they share one request for a read index. A read that begins while a request is in
// progress waits for the next request, because the response to the current one may predate the read.
type rounds struct {
	ask     func(context.Context) (uint64, error)
	timeout time.Duration

	mu      sync.Mutex
	next    *round
	running bool
	closed  bool
	ctx     context.Context
	cancel  context.CancelFunc
	wg      sync.WaitGroup
}

type round struct {
	done  chan struct{}
	index uint64
	err   error
}

func newRounds(timeout time.Duration, ask func(context.Context) (uint64, error)) *rounds {
	ctx, cancel := context.WithCancel(context.Background())
	return &rounds{ask: ask, timeout: timeout, ctx: ctx, cancel: cancel}
}

// join waits for the result of the next round. A round is one call to r.ask, and all callers that have joined the round share the result. The
// round always starts after the call to join.
func (r *rounds) join(ctx context.Context) (uint64, error) {
	r.mu.Lock()
	if r.closed {
		r.mu.Unlock()
		return 0, ErrClosed
	}
	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
	}
	mine := r.next
	if !r.running {
		r.running = true
		r.wg.Add(1)
		go r.run()
	}
	r.mu.Unlock()
	select {
	case <-mine.done:
		return mine.index, mine.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func (r *rounds) run() {
	defer r.wg.Done()
	for {
		r.mu.Lock()
		now := r.next
		r.next = nil
		if now == nil {
			r.running = false
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
		ctx, cancel := context.WithTimeout(r.ctx, r.timeout)
		now.index, now.err = r.ask(ctx)
		cancel()
		close(now.done)
	}
}

func (r *rounds) close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.cancel()
	r.wg.Wait()
}
