package backup

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/background"
)

// The kinds of operations.
const (
	KindCreate Kind = "create"
	KindVerify Kind = "verify"
)

// The statuses of an operation.
const (
	StatusWaiting OperationStatus = "waiting"
	StatusRunning OperationStatus = "running"
	StatusDone    OperationStatus = "done"
	StatusFailed  OperationStatus = "failed"
)

const (
	// keptOperations is how many ended operations are remembered.
	keptOperations = 64
	// maxWaiting limits the waiting operations.
	maxWaiting = 16
)

// operations runs long operations one at a time, to limit the load on the node.
type operations struct {
	node   string
	now    func() time.Time
	logger *slog.Logger

	ctx   context.Context
	stop  context.CancelFunc
	group sync.WaitGroup
	lock  chan struct{}

	mu   sync.Mutex
	all  []*operation // oldest first
	done bool
}

// operation is a known operation. operations.mu guards its fields.
type operation struct {
	Operation
	key     string // idempotency key of the request that started it; may be ""
	subject string // the id of the requested snapshot; "" for a new one
}

func newOperations(node string, now func() time.Time, logger *slog.Logger) *operations {
	o := &operations{node: node, now: now, logger: logger, lock: make(chan struct{}, 1)}
	o.ctx, o.stop = context.WithCancel(context.Background())
	return o
}

// close cancels all operations and waits until they have ended or ctx is done.
func (o *operations) close(ctx context.Context) error {
	o.mu.Lock()
	o.done = true
	o.mu.Unlock()
	o.stop()
	ended := make(chan struct{})
	go func() { o.group.Wait(); close(ended) }()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("work on backups did not stop in time: %w", ctx.Err())
	}
}

// start queues the function work as a new operation. If an existing operation would give the same result, or has the same
// idempotency key, start returns that operation instead.
func (o *operations) start(kind Kind, backup, key string, work func(context.Context, *operation) error) (Operation, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.done {
		return Operation{}, fmt.Errorf("%w: this node is stopping", ErrNotNow)
	}
	waiting := 0
	for _, other := range o.all {
		if other.Status == StatusWaiting {
			waiting++
		}
		// Don't reuse a running KindCreate operation: its snapshot lacks the latest changes.
		joins := other.Status == StatusWaiting || other.Status == StatusRunning && kind == KindVerify
		same := other.Kind == kind && other.subject == backup
		switch {
		case key != "" && other.key == key && !same:
			return Operation{}, ErrKeyReused
		case key != "" && other.key == key, joins && same:
			return other.Operation, nil
		}
	}
	if waiting >= maxWaiting {
		return Operation{}, fmt.Errorf("%w: too many operations on backups are waiting", ErrNotNow)
	}
	op := &operation{key: key, subject: backup, Operation: Operation{
		ID: strings.ToLower(rand.Text()[:12]) + "@" + o.node, Kind: kind, Status: StatusWaiting, Node: o.node, Backup: backup, StartedAt: o.now().UTC(),
	}}
	o.all = append(o.all, op)
	o.removeOld()
	o.group.Go(func() { o.run(op, work) })
	return op.Operation, nil
}

// removeOld forgets the oldest finished operations, so that at most keptOperations finished ones remain.
func (o *operations) removeOld() {
	ended := 0
	for _, op := range o.all {
		if op.FinishedAt != nil {
			ended++
		}
	}
	o.all = slices.DeleteFunc(o.all, func(op *operation) bool {
		if op.FinishedAt == nil || ended <= keptOperations {
			return false
		}
		ended--
		return true
	})
}

func (o *operations) run(op *operation, work func(context.Context, *operation) error) {
	err := o.exclusive(o.ctx, func(ctx context.Context) error {
		o.update(func() { op.Status = StatusRunning })
		return work(ctx, op)
	})
	o.update(func() {
		end := o.now().UTC()
		op.FinishedAt, op.Status = &end, StatusDone
		if err != nil {
			text := err.Error()
			op.Status, op.Error = StatusFailed, &text
		}
	})
	if err != nil {
		o.logger.Warn("backup operation failed", "operation", op.ID, "kind", op.Kind, "error", err)
	}
}

// exclusive runs work once no other operation is running. A panic in work becomes an error.
func (o *operations) exclusive(ctx context.Context, work func(context.Context) error) (err error) {
	select {
	case o.lock <- struct{}{}:
		defer func() { <-o.lock }()
		defer background.Recover(o.logger, &err)
		return work(ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// update locks o.mu and calls the given function. o.mu guards the fields of all operations.
func (o *operations) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
}

// progress returns a function that records the progress of an operation.
func (o *operations) progress(op *operation) Progress {
	return func(phase Phase, done, total int64) {
		o.update(func() { op.Phase, op.BytesDone, op.BytesTotal = phase, done, total })
	}
}

// list returns all known operations.
func (o *operations) list() []Operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	out := make([]Operation, len(o.all))
	for i, op := range o.all {
		out[i] = op.Operation
	}
	return out
}

// find returns an operation by its id.
func (o *operations) find(id string) (Operation, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, op := range o.all {
		if op.ID == id {
			return op.Operation, nil
		}
	}
	return Operation{}, fmt.Errorf("%w: node %s does not know %s: it ended long ago, or the node was restarted", ErrNoOperation, o.node, id)
}
