// Package tasks runs tasks, which outlive the request that created them.
//
// A task is a record in the replicated state, written by the transaction that makes the task necessary. A runner on each node takes
// the tasks that are due, and holds a lease on each. Leases expire by the cluster's replicated time. The work itself belongs to a
// Kind. DESIGN.md explains the rules.
package tasks

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// leaseDuration is how long a node's lease on a task lasts without a renewal.
	leaseDuration = 15 * time.Second
	// keepFinished is how long a finished task is kept.
	keepFinished = 7 * 24 * time.Hour
	// keepScheduled replaces keepFinished for tasks that a schedule has started. Each table may have one such task per hour.
	keepScheduled = time.Hour
)

// Kind is a kind of task.
type Kind struct {
	// Name is stored in each task. Never change it.
	Name string
	// Run makes one attempt. After an error the task is retried, without limit. Any node may
	// repeat an attempt that was interrupted, so each step must be idempotent.
	Run func(ctx context.Context, attempt *Attempt) error
	// Release returns writes for the transaction that finishes or cancels a task. The task's creator may have added records that
	// protect the task's work, and these writes remove them. If busyUntilMs is not 0, a worker may still be running until that time
	// (see Calendar.Steady), so the records must not expire earlier. Optional.
	Release func(task *state.Task, busyUntilMs uint64) []*command.Write
	// Takes reports whether this node should acquire a task of the given age. If not, Takes is called again a second
	// later. Optional.
	Takes func(age time.Duration) bool
}

// Queue gives one node access to the tasks of the cluster. Its methods create, list and cancel tasks, and Start runs them. A Queue is safe for
// concurrent use.
type Queue struct {
	ledger *ledger.Ledger
	node   string
	kinds  map[string]Kind
	added  chan []byte // receives the ids of this node's new tasks
}

// NewQueue returns the queue of a node. node is its id, or "" if it runs no tasks.
func NewQueue(l *ledger.Ledger, node string) *Queue {
	return &Queue{ledger: l, node: node, kinds: make(map[string]Kind), added: make(chan []byte, maxCandidates)}
}

// Register adds kinds of tasks. It must be called before the queue is used.
func (q *Queue) Register(kinds ...Kind) {
	for _, kind := range kinds {
		if _, taken := q.kinds[kind.Name]; taken || kind.Name == "" || kind.Run == nil {
			panic(fmt.Sprintf("tasks: the kind %q needs a name of its own and a function Run", kind.Name))
		}
		q.kinds[kind.Name] = kind
	}
}

// Add plans the creation of a task: it adds the necessary writes to p, and sets the task's Id. The caller sets Kind, Principal, the names of
// the object that the task works on, and the task's input. If RetryMs is set, the task does not begin before that time.
func (q *Queue) Add(p *ledger.Plan, task *state.Task) error {
	kind, known := q.kinds[task.Kind]
	if !known {
		return fmt.Errorf("tasks: the kind %q is not registered", task.Kind)
	}
	now := q.ledger.NowMs()
	task.Id, task.CreatedMs, task.Status = newID(now), now, state.TaskStatus_TASK_STATUS_WAITING
	if q.node != "" && task.RetryMs <= now && kind.Takes == nil {
		// Lease the task to this node now, so that the task starts at once, without a separate transaction.
		lease := uuid.New()
		task.Lease = &state.TaskLease{Node: q.node, Id: lease[:], UntilMs: now + milliseconds(leaseDuration)}
		p.OnApplied(func(ledger.Result) {
			select {
			case q.added <- task.Id:
			default: // The runner's next search will find the task.
			}
		})
	}
	writes, err := q.save(nil, task)
	if err != nil {
		return err
	}
	p.Require(command.KeyAbsent(state.TaskKey(task.Id)))
	p.Write(writes...)
	return nil
}

// newID makes a UUID of version 7. It begins with the replicated time, so tasks sort by age.
func newID(nowMs uint64) []byte {
	id := uuid.New()
	binary.BigEndian.PutUint64(id[:], nowMs<<16|0x7000|uint64(binary.BigEndian.Uint16(id[6:])&0x0FFF))
	return id[:]
}

// Expedite plans that a waiting task becomes due now. The task and its revision must come from p.View.
func (q *Queue) Expedite(p *ledger.Plan, task *state.Task, revision uint64) error {
	entry := dueKey(task)
	task.RetryMs = 0
	writes, err := q.save(entry, task)
	if err != nil {
		return err
	}
	p.Require(command.KeyUnchanged(state.TaskKey(task.Id), revision))
	p.Write(writes...)
	return nil
}

// Cancel ends a task early. It undoes nothing. A finished task stays as it is.
func (q *Queue) Cancel(ctx context.Context, ch ledger.Change, id string) (*Info, error) {
	parsed, err := parseID(id)
	if err != nil {
		return nil, err
	}
	key := state.TaskKey(parsed)
	var task *state.Task
	res, err := q.ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		var revision uint64
		if task, revision, err = findTask(p.View, id); err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(key, revision))
		if task.FinishedMs != 0 {
			p.Nothing = true
			return nil
		}
		return q.planCancel(p, task)
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil {
		return q.Get(ctx, ledger.Read{}, id)
	}
	info := infoOf(task, res.Index)
	return &info, nil
}

func (q *Queue) planCancel(p *ledger.Plan, task *state.Task) error {
	kind, known := q.kinds[task.Kind]
	if !known {
		// Cancelling needs the Release function of the task's Kind, which this binary lacks.
		return ledger.Refuse(ledger.KindUnavailable, "This node does not know tasks of the kind %q; ask a node with a newer version", task.Kind)
	}
	now := max(q.ledger.NowMs(), task.CreatedMs)
	var busyUntil uint64
	if task.Lease != nil {
		// The worker may not learn of the cancellation before its lease ends.
		busyUntil = p.View.Calendar.Steady(max(task.Lease.UntilMs, now+1))
	}
	entry := dueKey(task)
	task.Status, task.Lease, task.RetryMs, task.FinishedMs = state.TaskStatus_TASK_STATUS_CANCELLED, nil, 0, now
	writes, err := q.save(entry, task)
	if err != nil {
		return err
	}
	p.Write(writes...)
	p.Write(kind.releaseWrites(task, busyUntil)...)
	p.Event(&state.Event{Kind: "task.cancel", Warehouse: task.Warehouse, Namespace: task.Namespace, Name: task.Name, Id: task.Id})
	return nil
}

func (k Kind) releaseWrites(task *state.Task, busyUntilMs uint64) []*command.Write {
	if k.Release == nil {
		return nil
	}
	return k.Release(task, busyUntilMs)
}

func milliseconds(d time.Duration) uint64 { return uint64(d.Milliseconds()) }
