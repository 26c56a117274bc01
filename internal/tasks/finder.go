package tasks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxCandidates limits how many tasks of one kind a search collects. A node starts fewer tasks than this between two searches.
	maxCandidates = 256
	// maxRepairs bounds the entries of the index that one transaction repairs.
	maxRepairs = 500
)

// finder finds tasks that are due. It also repairs the index that sorts unfinished tasks by kind and due time. Only the runner's loop uses a
// finder.
type finder struct {
	queue    *Queue
	logger   *slog.Logger
	isActive func(id []byte) bool

	candidates []candidate     // tasks that may be due, those of the last search by due time
	index      uint64          // index of the last searched state
	next       uint64          // replicated time of the next search even without a change; 0 if there is none
	unknown    map[string]bool // the unknown kinds that were logged
	declined   bool            // since the last search, a kind has left a due task to others
}

type candidate struct {
	id    []byte
	dueMs uint64
}

// search replaces f.candidates with the tasks that may be due. It scans the state only if the state has changed or a task has become due, so
// an idle cluster costs nothing.
func (f *finder) search(ctx context.Context) error {
	v, err := f.queue.ledger.Local()
	if err != nil {
		return err
	}
	defer v.Close()
	now := f.queue.ledger.NowMs()
	if v.Index == f.index && (f.next == 0 || now < f.next) {
		return nil
	}
	f.index, f.next, f.candidates, f.declined = v.Index, 0, nil, false
	stale := &command.Transaction{}
	if ledger.RequireWritable(v) == nil { // No task runs until the version is raised.
		err = f.readFronts(v, now, stale)
	}
	if err != nil {
		f.reset()
	}
	slices.SortStableFunc(f.candidates, func(a, b candidate) int { return cmp.Compare(a.dueMs, b.dueMs) })
	if len(stale.Writes) > 0 {
		f.repair(ctx, stale)
	}
	return err
}

// repair proposes tx, which corrects the index.
func (f *finder) repair(ctx context.Context, tx *command.Transaction) {
	f.reset()
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if _, err := f.queue.ledger.Apply(ctx, tx); err != nil {
		f.logger.Debug("failed to repair the index of tasks; retrying", "error", err)
	}
}

// readFronts adds the due tasks of each known kind to the candidates. The due tasks are at the front of that kind's range in the index.
func (f *finder) readFronts(v *state.View, now uint64, stale *command.Transaction) (failed error) {
	for rest := state.SpaceRange(state.SpaceTaskDue); ; {
		var first []byte
		err := v.Scan(rest, func(key []byte, _ state.Value) bool { first = bytes.Clone(key); return false })
		if err != nil || first == nil {
			return errors.Join(failed, err)
		}
		kind, _, _, err := state.TaskDue(first)
		if err != nil {
			return errors.Join(failed, err)
		}
		entries := state.TasksDue(kind)
		rest.Start = entries.End
		if _, known := f.queue.kinds[kind]; known {
			failed = errors.Join(failed, f.readFront(v, state.KeyRange{Start: first, End: entries.End}, now, stale))
		} else if !f.unknown[kind] {
			f.unknown[kind] = true
			f.logger.Warn("this node can't run tasks of an unknown kind and leaves them to others; upgrade it", "kind", kind)
		}
	}
}

// readFront adds the due tasks of one kind to the candidates. If it finds an incorrect index entry, it adds a repair to the given transaction.
// If it can't read a record, it continues with the next entry.
func (f *finder) readFront(v *state.View, entries state.KeyRange, now uint64, stale *command.Transaction) (failed error) {
	limit := len(f.candidates) + maxCandidates
	err := v.Scan(entries, func(key []byte, _ state.Value) bool {
		_, dueMs, id, err := state.TaskDue(key)
		if err != nil {
			failed = err
			return true
		}
		if dueMs > now {
			f.searchAt(dueMs)
			return false
		}
		task, revision, ok, err := v.Task(id)
		if err != nil {
			failed = fmt.Errorf("task %s: %w", idText(id), err)
			return true
		}
		var right []byte
		if ok {
			right = dueKey(task)
		}
		switch {
		case !bytes.Equal(key, right):
			stale.Preconditions = append(stale.Preconditions, command.KeyUnchanged(state.TaskKey(id), revision))
			stale.Writes = append(stale.Writes, moveEntry(bytes.Clone(key), right)...)
		case f.mayTake(task, now):
			f.candidates = append(f.candidates, candidate{id, dueMs})
		}
		return len(f.candidates) < limit && len(stale.Preconditions) < maxRepairs
	})
	return errors.Join(failed, err)
}

// due pops candidates until it finds one that is due, and returns that task's record and revision. It returns nil if none is due.
func (f *finder) due() (*state.Task, uint64, error) {
	if len(f.candidates) == 0 {
		return nil, 0, nil
	}
	v, err := f.queue.ledger.Local()
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	now := f.queue.ledger.NowMs()
	for len(f.candidates) > 0 {
		task, revision, ok, err := v.Task(f.candidates[0].id)
		f.candidates = f.candidates[1:]
		if err != nil {
			f.reset()
			return nil, 0, err
		}
		if ok && f.mayTake(task, now) {
			return task, revision, nil
		}
	}
	return nil, 0, nil
}

// mayTake reports whether this node may acquire a task now. If it is too early, mayTake schedules a search for the time when the task is due.
func (f *finder) mayTake(task *state.Task, now uint64) bool {
	if task.FinishedMs != 0 || f.isActive(task.Id) {
		return false
	}
	// This node may hold the lease without running the task, because it has just created the task or has restarted. In that case
	// the node need not wait for the lease to expire.
	at := task.RetryMs
	if lease := task.Lease; lease != nil && lease.Node != f.queue.node {
		at = lease.UntilMs
	}
	if takes := f.queue.kinds[task.Kind].Takes; at <= now && takes != nil && !takes(state.Time(now).Sub(state.Time(task.CreatedMs))) {
		at, f.declined = now+1, true
	}
	if at > now {
		f.searchAt(at)
	}
	return at <= now
}

// reset makes the next search read the state in any case.
func (f *finder) reset() { f.index = 0 }

func (f *finder) searchAt(at uint64) {
	if f.next == 0 || at < f.next {
		f.next = at
	}
}
