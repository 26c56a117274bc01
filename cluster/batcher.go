package cluster

import (
	"context"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/trace"
)

const (
	// maxBatch and maxBatchBytes limit the size of a log entry and of a call to the leader, because large entries delay the
	// log. A transaction larger than maxBatchBytes gets an entry of its own.
	maxBatch      = 64
	maxBatchBytes = 512 << 10
	// entriesInFlight is how many entries a leader writes at once: while one is synced, the
	// next one fills.
	entriesInFlight = 2
	// callsInFlight is how many batches a follower sends to the leader at once. If it exceeds entriesInFlight, batches get
	// smaller and throughput falls.
	callsInFlight = 2
)

// proposal is a transaction that waits for its result.
type proposal struct {
	tx        *command.Transaction
	size      int
	requestID string
	again     bool // set if an earlier attempt may have been appended to a Raft log
	span      *trace.Span

	state atomic.Int32
	done  chan *ProposalResult
}

const (
	waiting int32 = iota
	taken
	abandoned
)

func newProposal(tx *command.Transaction, requestID string) *proposal {
	return &proposal{tx: tx, size: proto.Size(tx), requestID: requestID, done: make(chan *ProposalResult, 1)}
}

func resultWith(f ProposalResult_Status) *ProposalResult { return &ProposalResult{Status: f} }

// batcher queues proposals and delivers them in batches. Each batch in progress occupies one of a limited number of slots. There is
// no timer: if a slot is free, a proposal is delivered at once. Otherwise proposals accumulate until a slot is free, and then form
// the next batch.
type batcher struct {
	deliver             func([]*proposal)
	maxLength, maxBytes int
	workers             sync.WaitGroup

	mu     sync.Mutex
	queue  []*proposal
	bytes  int // size of the queued proposals
	slots  int // number of free slots
	closed bool
}

func newBatcher(length, maxBytes, slots int, deliver func([]*proposal)) *batcher {
	return &batcher{deliver: deliver, maxLength: length, maxBytes: maxBytes, slots: slots}
}

// submit enqueues a proposal and waits for its result. If the context ends while the proposal is still queued, the
// proposal is withdrawn.
func (b *batcher) submit(ctx context.Context, p *proposal) *ProposalResult {
	if !b.enqueue(p) {
		return resultWith(ProposalResult_STATUS_BUSY)
	}
	return b.await(ctx, p)
}

// await waits for the result of a proposal in the queue.
func (b *batcher) await(ctx context.Context, p *proposal) *ProposalResult {
	select {
	case v := <-p.done:
		return v
	case <-ctx.Done():
	}
	if p.state.CompareAndSwap(waiting, abandoned) {
		return resultWith(ProposalResult_STATUS_NOT_PROPOSED)
	}
	select {
	case v := <-p.done: // the result arrived just as the context ended
		return v
	default:
		return resultWith(ProposalResult_STATUS_UNKNOWN)
	}
}

// enqueue adds a proposal to the queue. It returns false if the queue is full.
func (b *batcher) enqueue(p *proposal) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		p.done <- resultWith(ProposalResult_STATUS_NOT_PROPOSED)
		return true
	}
	if len(b.queue) >= b.maxLength || b.bytes+p.size > b.maxBytes {
		return false
	}
	b.queue = append(b.queue, p)
	b.bytes += p.size
	if b.slots > 0 {
		b.slots--
		b.workers.Go(b.work)
	}
	return true
}

// waiting returns the number of proposals in the queue.
func (b *batcher) waiting() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.queue)
}

// work delivers batches until the queue is empty. It occupies one slot meanwhile.
func (b *batcher) work() {
	for {
		batch := b.next()
		if len(batch) == 0 {
			return
		}
		b.deliver(batch)
	}
}

// next dequeues a batch, limited by maxBatch and maxBatchBytes. If the queue is empty, it frees the worker's slot.
func (b *batcher) next() (batch []*proposal) {
	b.mu.Lock()
	defer b.mu.Unlock()
	size := 0
	for len(b.queue) > 0 && len(batch) < maxBatch {
		p := b.queue[0]
		if len(batch) > 0 && size+p.size > maxBatchBytes {
			break
		}
		b.queue[0], b.queue = nil, b.queue[1:]
		b.bytes -= p.size
		if p.state.CompareAndSwap(waiting, taken) {
			batch = append(batch, p)
			size += p.size
		}
	}
	if len(batch) == 0 {
		b.slots++
	}
	return batch
}

// close refuses the proposals in the queue and waits for the batches in progress.
func (b *batcher) close() {
	b.mu.Lock()
	b.closed = true
	for _, p := range b.queue {
		if p.state.CompareAndSwap(waiting, taken) {
			p.done <- resultWith(ProposalResult_STATUS_NOT_PROPOSED)
		}
	}
	b.queue, b.bytes = nil, 0
	b.mu.Unlock()
	b.workers.Wait()
}
