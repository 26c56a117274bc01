package tasks

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// leaseMargin is how long before the end of the lease the work stops. It must be longer than
// the difference between the clocks of two nodes.
const leaseMargin = 2 * time.Second

// errLost is returned when a task is no longer leased by this worker, or may not be in a
// moment. Nothing may be changed for it then.
var errLost = errors.New("this node has lost the task")

// Job is one attempt at a task, on the node that has its lease. It is safe for concurrent use.
type Job struct {
	// Task is the record at the start of the attempt. It must not be changed.
	Task *state.Task
	// Logger adds the task's id and kind to each line.
	Logger *slog.Logger

	queue *Queue
	lease []byte // id of the lease

	// The progress has a lock of its own, because mu is held during a proposal.
	progressMu sync.Mutex
	progress   *state.TaskProgress

	mu       sync.Mutex
	record   *state.Task
	revision uint64
}

// Guard runs a step that changes something outside of the state, such as a deletion of files. The step runs
// only if this node still has the lease, and its context ends before the lease does. Run must return
// Guard's error, wrapped or not.
func (j *Job) Guard(ctx context.Context, step func(context.Context) error) error {
	rest, err := j.remaining()
	if err != nil {
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, rest)
	defer cancel()
	err = step(bounded)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		// The step took too long, or the task was lost meanwhile.
		if _, lost := j.remaining(); lost != nil {
			return lost
		}
	}
	return err
}

// Progress changes the task's progress, which starts from that of earlier attempts. It is recorded
// with each renewal of the lease, and at the end.
func (j *Job) Progress(change func(*state.TaskProgress)) {
	j.progressMu.Lock()
	defer j.progressMu.Unlock()
	change(j.progress)
}

// View returns this node's state, which has at least the task. The caller closes it.
func (j *Job) View() (*state.View, error) { return j.queue.ledger.Local() }

func (j *Job) currentProgress() (now *state.TaskProgress) {
	j.Progress(func(p *state.TaskProgress) { now = proto.CloneOf(p) })
	return now
}

// take leases a task. It returns nil if another node was first, or after an error.
func (q *Queue) take(ctx context.Context, task *state.Task, revision uint64, logger *slog.Logger) (*Job, error) {
	lease := uuid.New()
	j := &Job{Task: task, Logger: logger, queue: q, lease: lease[:], progress: &state.TaskProgress{}, record: task, revision: revision}
	proto.Merge(j.progress, task.Progress)
	if l := task.Lease; l.GetNode() == q.node && l.GetUntilMs() > q.ledger.NowMs()+milliseconds(leaseDuration)/2 {
		j.lease = l.Id // from the request that made the task, or from before a restart
		return j, nil
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if ok, err := j.update(ctx, j.extend); !ok {
		return nil, err
	}
	return j, nil
}

// extend extends the lease, counted from now: before the proposal.
func (j *Job) extend(task *state.Task) {
	task.Status, task.RetryMs = state.TaskStatus_TASK_STATUS_RUNNING, 0
	task.Lease = &state.TaskLease{Node: j.queue.node, Id: j.lease, UntilMs: j.queue.ledger.NowMs() + milliseconds(leaseDuration)}
}

// renew extends the lease.
func (j *Job) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	ok, err := j.update(ctx, j.extend)
	if err == nil && !ok {
		return errLost
	}
	return err
}

// update changes the record, and writes the progress. It returns false if the record was changed by
// others since it was read.
func (j *Job) update(ctx context.Context, change func(*state.Task), more ...*command.Write) (bool, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	next := proto.CloneOf(j.record)
	next.Progress = j.currentProgress()
	change(next)
	writes, err := save(dueKey(j.record), next)
	if err != nil {
		return false, err
	}
	revision, err := j.queue.ledger.Apply(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.TaskKey(next.Id), j.revision)},
		Writes:        append(writes, more...),
	})
	if err != nil || revision == 0 {
		return false, err
	}
	j.record, j.revision = next, revision
	return true, nil
}

// reload reads the record again. It returns errLost if the task was cancelled or taken by
// another node.
func (j *Job) reload() (*state.TaskLease, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	v, err := j.queue.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	record, revision, ok, err := v.Task(j.Task.Id)
	if err != nil {
		return nil, err
	}
	if !ok || !bytes.Equal(record.GetLease().GetId(), j.lease) {
		return nil, errLost
	}
	// The revision is a new one if a renewal with an unknown outcome was applied.
	j.record, j.revision = record, revision
	return record.Lease, nil
}

// remaining returns how long this worker may go on, or errLost.
func (j *Job) remaining() (time.Duration, error) {
	lease, err := j.reload()
	if err != nil {
		return 0, err
	}
	rest := time.Duration(int64(lease.UntilMs)-int64(j.queue.ledger.NowMs()))*time.Millisecond - leaseMargin
	if rest <= 0 {
		return 0, fmt.Errorf("%w: its lease ends", errLost)
	}
	return rest, nil
}
