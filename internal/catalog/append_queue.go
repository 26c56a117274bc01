package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxWaitingAppends limits both the length of a table's append queue and the size of a batch.
	maxWaitingAppends = 256
	// appendTimeout limits the commit of a batch. The commit is not canceled when one client disconnects, because the
	// batch also contains the appends of other clients.
	appendTimeout = 30 * time.Second
	// A batch waits for more appends before it commits. The wait is limited to the previous batch's working time multiplied by
	// gatherFactor, and never exceeds maxGather.
	gatherFactor, maxGather = 2, 50 * time.Millisecond
)

// enqueue adds an append to its table's queue. It returns false if the queue is full.
func (q *Appends) enqueue(one *pendingAppend) bool {
	key := string(state.TableKey(one.warehouse, one.table.Namespace, one.table.Name))
	q.mu.Lock()
	defer q.mu.Unlock()
	queue, running := q.waiting[key]
	if !running {
		queue = make(chan *pendingAppend, maxWaitingAppends)
		q.waiting[key] = queue
		go background.Run(context.WithoutCancel(one.ctx), q.opts.Logger, func(ctx context.Context) {
			for b := (&appendBatch{queue: queue}); b.take() || !q.retire(key); {
				if len(b.taken) > 0 {
					b = q.commitBatch(ctx, b)
				}
			}
		})
	}
	select {
	case queue <- one:
		return true
	default:
		return false
	}
}

// retire removes a table's queue if it is empty. The next append then starts another goroutine.
func (q *Appends) retire(key string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting[key]) > 0 {
		return false
	}
	delete(q.waiting, key)
	return true
}

// appendBatch holds the appends that are committed together. The batch waits until the clients of the previous batch have sent their next
// appends. One batch with all writers costs less than two batches with half of the writers each.
type appendBatch struct {
	queue <-chan *pendingAppend
	taken []*pendingAppend
	// The batch waits until it has the expected number of appends, or until its end time.
	expected int
	end      time.Time
	// waited is the time spent waiting for appends. It is excluded from the working time, which determines how long the next batch
	// waits. Otherwise, with steadily arriving appends, each batch would wait longer than the last.
	waited time.Duration
}

// take adds the next append to the batch. It returns false if the batch is complete.
func (b *appendBatch) take() bool {
	for len(b.taken) < maxWaitingAppends {
		one := b.receive()
		if one == nil {
			break
		}
		if one.ctx.Err() == nil {
			b.taken = append(b.taken, one)
			return true
		}
		one.done <- &cluster.ProposalResult{Status: cluster.ProposalResult_STATUS_NOT_PROPOSED}
	}
	return false
}

// receive returns the next append of the queue, or nil if none comes in time.
func (b *appendBatch) receive() *pendingAppend {
	if len(b.queue) > 0 {
		return <-b.queue
	}
	if len(b.taken) >= b.expected {
		return nil
	}
	began := time.Now()
	defer func() { b.waited += time.Since(began) }()
	select {
	case one := <-b.queue:
		return one
	case <-time.After(time.Until(b.end)):
		return nil
	}
}

// all yields the appends already in the batch, and then new ones as they arrive. The caller can thus write the manifest
// lists of the first appends while the batch waits for more.
func (b *appendBatch) all(yield func(*pendingAppend) bool) {
	for i := 0; i < len(b.taken) || b.take(); i++ {
		if !yield(b.taken[i]) {
			return
		}
	}
}

// commitBatch commits a batch, which must contain at least one append, and returns the next batch.
func (q *Appends) commitBatch(ctx context.Context, b *appendBatch) *appendBatch {
	began, first := time.Now(), b.taken[0]
	end := began.Add(appendTimeout)
	if deadline, ok := first.ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	defer func() {
		for _, one := range b.taken {
			close(one.done) // after a panic, the missing result means that the outcome is unknown
		}
	}()
	b.waited = 0
	var combined []*pendingAppend
	res, err := tables.change(ctx, q.core, ledger.Change{}, first.warehouse, first.table, "", func(ctx context.Context, p *plan) (err error) {
		combined, err = q.planAll(ctx, p, first.table, b.all)
		return err
	})
	next := &appendBatch{queue: b.queue}
	if len(b.taken) > 1 {
		worked := time.Since(began) - b.waited
		next.expected, next.end = len(b.taken)+len(b.queue), time.Now().Add(min(gatherFactor*worked, maxGather))
	}
	for _, one := range b.taken {
		if errors.Is(err, errNotCombined) || len(combined) > 0 && !slices.Contains(combined, one) {
			one.done <- declined()
		} else {
			one.done <- ledger.ProposalResultOf(res, err)
		}
	}
	return next
}
