package tasks

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// leaseMargin is the time between the end of a task's work and the expiry of its lease. The margin must be longer than the
// difference between the clocks of two nodes.
const leaseMargin = 2 * time.Second

// errLost is returned when a task is no longer leased by this worker, or the lease is about to expire. Nothing may be
// changed for that task afterwards.
var errLost = errors.New("this node has lost the task")

// IsInterruption reports whether err means that the lease was lost or that the cluster was unavailable, for example during an election. Such
// an error does not come from the task's own work.
func IsInterruption(err error) bool {
	causes := []error{errLost, cluster.ErrUnavailable, cluster.ErrUnknown, cluster.ErrBusy, cluster.ErrDisk, cluster.ErrUnsettled, cluster.ErrRemoved, cluster.ErrClosed}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// Attempt is the work on a task by the node that has its lease. It is safe for concurrent use.
type Attempt struct {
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

// Guard runs a step that changes something outside of the state, such as a deletion of files. The step runs only if this node still
// has the lease. The step's context ends before the lease expires. Kind.Run must return Guard's error, and may wrap it.
func (a *Attempt) Guard(ctx context.Context, step func(context.Context) error) error {
	rest, err := a.remaining()
	if err != nil {
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, rest)
	defer cancel()
	err = step(bounded)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		// The step took too long, or the task was lost meanwhile.
		if _, lost := a.remaining(); lost != nil {
			return lost
		}
	}
	return err
}

// Progress updates the task's progress by calling the function change. Each attempt starts with the progress of the earlier
// attempts. The progress is stored with each renewal of the lease, and at the end of the attempt.
func (a *Attempt) Progress(change func(*state.TaskProgress)) {
	a.progressMu.Lock()
	defer a.progressMu.Unlock()
	change(a.progress)
}

// View returns this node's state, which is recent enough to contain the task. The caller closes it.
func (a *Attempt) View() (*state.View, error) { return a.queue.ledger.Local() }

func (a *Attempt) currentProgress() (now *state.TaskProgress) {
	a.Progress(func(p *state.TaskProgress) { now = proto.CloneOf(p) })
	return now
}

// take acquires the lease of a task. It returns a nil Attempt on error, or if another node won the race.
func (q *Queue) take(ctx context.Context, task *state.Task, revision uint64, logger *slog.Logger) (*Attempt, error) {
	lease := uuid.New()
	a := &Attempt{Task: task, Logger: logger, queue: q, lease: lease[:], progress: &state.TaskProgress{}, record: task, revision: revision}
	proto.Merge(a.progress, task.Progress)
	if l := task.Lease; l.GetNode() == q.node && l.GetUntilMs() > q.ledger.NowMs()+milliseconds(leaseDuration)/2 {
		a.lease = l.Id // reuse the lease from the task's creation, or from before a restart
		return a, nil
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if ok, err := a.update(ctx, a.extend); !ok {
		return nil, err
	}
	return a, nil
}

// extend sets the lease to expire leaseDuration from now. The lease thus counts from before its transaction is proposed, and not
// from when that transaction is applied.
func (a *Attempt) extend(task *state.Task) {
	task.Status, task.RetryMs = state.TaskStatus_TASK_STATUS_RUNNING, 0
	task.Lease = &state.TaskLease{Node: a.queue.node, Id: a.lease, UntilMs: a.queue.ledger.NowMs() + milliseconds(leaseDuration)}
}

// renew extends the lease.
func (a *Attempt) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	ok, err := a.update(ctx, a.extend)
	if err == nil && !ok {
		return errLost
	}
	return err
}

// update applies change to the task's record, and stores the record with the current progress. It returns false if another
// transaction has changed the record since it was read.
func (a *Attempt) update(ctx context.Context, change func(*state.Task), more ...*command.Write) (bool, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := proto.CloneOf(a.record)
	next.Progress = a.currentProgress()
	change(next)
	writes, err := a.queue.save(dueKey(a.record), next)
	if err != nil {
		return false, err
	}
	revision, err := a.queue.ledger.Apply(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.TaskKey(next.Id), a.revision)},
		Writes:        append(writes, more...),
	})
	if err != nil || revision == 0 {
		return false, err
	}
	a.record, a.revision = next, revision
	return true, nil
}

// reload reads the record again. It returns errLost if the task was cancelled or taken by
// another node.
func (a *Attempt) reload() (*state.TaskLease, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	v, err := a.queue.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	record, revision, ok, err := v.Task(a.Task.Id)
	if err != nil {
		return nil, err
	}
	if !ok || !bytes.Equal(record.GetLease().GetId(), a.lease) {
		return nil, errLost
	}
	own, _, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	if own.GetSuccessor() != nil {
		return nil, fmt.Errorf("%w: the cluster has a successor, which may need the files", errLost)
	}
	// The revision may have changed, because a renewal with an unknown outcome may have been applied.
	a.record, a.revision = record, revision
	return record.Lease, nil
}

// remaining returns how much longer the attempt may work under its lease. It returns errLost if no time is left.
func (a *Attempt) remaining() (time.Duration, error) {
	lease, err := a.reload()
	if err != nil {
		return 0, err
	}
	rest := time.Duration(int64(lease.UntilMs)-int64(a.queue.ledger.NowMs()))*time.Millisecond - leaseMargin
	if rest <= 0 {
		return 0, fmt.Errorf("%w: its lease ends", errLost)
	}
	return rest, nil
}
