package tasks_test

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/tasks"
)

// putWithoutEntry stores a task's record, and leaves the index as it is.
func (s *site) putWithoutEntry(task *state.Task) string {
	if task.Id == nil {
		id := uuid.New()
		task.Id, task.CreatedMs, task.Status = id[:], inMs(0), state.TaskStatus_TASK_STATUS_WAITING
	}
	s.log.Put(s.t, state.TaskKey(task.Id), task)
	return idOf(task)
}

// olderWrites lists the states in which a task may be stored. Each function returns how long a node must then wait
// before it runs the task. It returns the constant never if the task must not run.
var olderWrites = map[string]func(*state.Task) time.Duration{
	"given back": func(task *state.Task) time.Duration {
		task.Status, task.Lease, task.RetryMs = state.TaskStatus_TASK_STATUS_WAITING, nil, 0
		return 0
	},
	"taken": func(task *state.Task) time.Duration {
		task.Status, task.RetryMs = state.TaskStatus_TASK_STATUS_RUNNING, 0
		task.Lease = &state.TaskLease{Node: "older", Id: []byte("lease"), UntilMs: inMs(lease)}
		return lease
	},
	"failed": func(task *state.Task) time.Duration {
		task.Status, task.Lease, task.RetryMs = state.TaskStatus_TASK_STATUS_WAITING, nil, inMs(40*time.Second)
		task.Failures++
		return 40 * time.Second
	},
	"cancelled": func(task *state.Task) time.Duration {
		task.Status, task.Lease, task.RetryMs, task.FinishedMs = state.TaskStatus_TASK_STATUS_CANCELLED, nil, 0, inMs(0)
		return never
	},
}

const never = -1

// A task is stored with a stale entry in the index, or without one. After the migration it must run exactly once and on time, and the
// index must be empty afterwards.
func TestMigrate(t *testing.T) {
	t.Parallel()
	for name, change := range olderWrites {
		for entry, isStale := range map[string]bool{"no entry": false, "stale entry": true} {
			t.Run(entry+"/"+name, func(t *testing.T) {
				t.Parallel()
				inSite(t, func(t *testing.T, s *site) {
					n, task := s.node("a", quick).start(), dueIn(20*time.Second)
					if isStale {
						n.add(task)
					} else {
						s.putWithoutEntry(task)
					}
					wait := change(task)
					id := s.putWithoutEntry(task)
					if err := n.queue.Migrate(t.Context()); err != nil {
						t.Fatal(err)
					}
					wantRunAfter(t, s, n, id, wait)
				})
			})
		}
	}
}

func wantRunAfter(t *testing.T, s *site, n *node, id string, wait time.Duration) {
	t.Helper()
	began := time.Now().Truncate(time.Millisecond)
	time.Sleep(time.Minute)
	i, runs := s.task(id), n.runs.Load()
	if took := i.Finished.Sub(began); wait != never && (!done(i) || runs != 1 || took < wait || took > wait+3*time.Second) {
		t.Errorf("%d runs, finished after %s, want %s: %+v", runs, took, wait, i)
	}
	if wait == never && (runs != 0 || i.Status != tasks.Cancelled) {
		t.Errorf("%d runs: %+v", runs, i)
	}
	if entries := s.entries(); entries != 0 {
		t.Errorf("%d entries are left in the index", entries)
	}
}

// A node needs no log entry to continue a task whose lease it has. On data that it may not change, it must wait all the same.
func TestNoTaskRunsBeforeTheRaise(t *testing.T) {
	t.Parallel()
	inSiteAt(t, command.OldestWritten-1, func(t *testing.T, s *site) {
		task := dueIn(0)
		task.Lease = &state.TaskLease{Node: "a", Id: []byte("lease"), UntilMs: inMs(lease)}
		id := s.putWithoutEntry(task)
		s.log.PutBytes(t, state.TaskDueKey(task.Kind, task.CreatedMs, task.Id), nil)
		n := s.node("a", quick).start()
		time.Sleep(time.Minute)
		if runs, logged := n.runs.Load(), n.warnings(); runs != 0 || logged != "" {
			t.Errorf("%d runs before the raise, and the warnings %q", runs, logged)
		}
		s.log.RaiseVersion(t)
		wantRunAfter(t, s, n, id, 0)
	})
}
