package ledger

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/internal/base/trace"
)

// Queues serialize work by name: changes of one entity on one node wait for each
// other instead of causing conflicts. Between nodes the log decides the order.
type Queues struct {
	maxWaiters int

	mu     sync.Mutex
	byName map[string]*queue
}

type queue struct {
	lock  chan struct{} // holds a token while the lock is free
	users int           // callers that hold the lock or wait for it
}

// NewQueues makes queues that each hold at most maxWaiters waiting callers.
func NewQueues(maxWaiters int) *Queues {
	return &Queues{maxWaiters: maxWaiters, byName: make(map[string]*queue)}
}

// Enter acquires the lock for a name. Call leave to release it.
func (q *Queues) Enter(ctx context.Context, name string) (leave func(), err error) {
	q.mu.Lock()
	own, ok := q.byName[name]
	if !ok {
		own = &queue{lock: make(chan struct{}, 1)}
		own.lock <- struct{}{}
		q.byName[name] = own
	}
	if own.users > q.maxWaiters {
		q.mu.Unlock()
		return nil, Refuse(KindBusy, "Too many changes of the same entity are waiting; try again")
	}
	own.users++
	q.mu.Unlock()

	defer trace.Begin(ctx, trace.Queue).End()
	select {
	case <-own.lock:
		return func() { own.lock <- struct{}{}; q.done(name, own) }, nil
	case <-ctx.Done():
		q.done(name, own)
		return nil, RefuseBecause(KindUnavailable, ctx.Err(), "Other changes of the same entity took too long; nothing was changed")
	}
}

// EnterAll acquires the lock for each name. It enters the queues in sorted order, so that two callers that want the
// same names can't deadlock.
func (q *Queues) EnterAll(ctx context.Context, names [][]byte) (leave func(), err error) {
	names = slices.CompactFunc(slices.SortedFunc(slices.Values(names), bytes.Compare), bytes.Equal)
	leaves := make([]func(), 0, len(names))
	leave = func() {
		for _, l := range slices.Backward(leaves) {
			l()
		}
	}
	for _, name := range names {
		l, err := q.Enter(ctx, string(name))
		if err != nil {
			leave()
			return nil, err
		}
		leaves = append(leaves, l)
	}
	return leave, nil
}

// hasWaiters reports whether other callers wait for a name's lock. The caller must hold that lock.
func (q *Queues) hasWaiters(name string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.byName[name].users > 1
}

func (q *Queues) done(name string, own *queue) {
	q.mu.Lock()
	defer q.mu.Unlock()
	own.users--
	if own.users == 0 {
		delete(q.byName, name)
	}
}
