package tasks_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

func TestUnknownKindIsLeftAlone(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		future := tasks.Kind{Name: "future", Run: quick.Run}
		newer := s.node("", quick, future)
		records := make([]*state.Task, 1000)
		for i := range records {
			records[i] = &state.Task{Kind: future.Name}
		}
		id := newer.add(records...)
		older := s.node("a", quick).start()
		s.settle()
		before := older.keysRead.Load()
		s.await(newer.add(dueIn(0)), done)
		if n := older.keysRead.Load() - before; n > 30 {
			t.Errorf("the node has read %d keys", n)
		}
		if _, err := older.queue.Cancel(t.Context(), ledger.Change{}, id); ledger.KindOf(err) != ledger.KindUnavailable {
			t.Errorf("cancelled without the kind: %v", err)
		}
		if i := s.task(id); i.Status != tasks.Waiting || i.Kind != future.Name || i.Failures != 0 || i.Node != "" {
			t.Errorf("the task is %+v", i)
		}
		if got := older.warnings(); strings.Count(got, "kind=future") != 1 {
			t.Errorf("the warnings are:\n%s", got)
		}
		s.node("b", future).start()
		s.await(idOf(records[0]), func(i *tasks.Info) bool { return i.Kind == future.Name && done(i) })
	})
}

func TestDamagedRecordBlocksNoOthers(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		damaged := dueIn(0)
		id := s.node("", quick).add(damaged)
		s.log.PutBytes(t, state.TaskKey(damaged.Id), []byte{0xFF})
		time.Sleep(time.Second)
		a := s.node("a", quick).start()
		s.await(s.node("", quick).add(dueIn(0)), done)
		s.await(s.putAsOlder(dueIn(0)), done)
		if got := a.warnings(); !strings.Contains(got, id) {
			t.Errorf("no warning names the task:\n%s", got)
		}
	})
}

// putAsOlder writes a task as older binaries do, without updating the index.
func (s *site) putAsOlder(task *state.Task) string {
	if task.Id == nil {
		id := uuid.New()
		task.Id, task.CreatedMs, task.Status = id[:], inMs(0), state.TaskStatus_TASK_STATUS_WAITING
	}
	s.log.Put(s.t, state.TaskKey(task.Id), task)
	return idOf(task)
}

// olderWrites lists the changes that an older binary makes to a task. Each function returns how long other nodes must then wait
// before they run the task. It returns the constant never if they must not run the task.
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

// An older binary writes a task at each possible time, both with and without an existing index entry. The task must run
// exactly once and on time, and the index must be empty afterwards.
func TestWritesOfOlderBinaries(t *testing.T) {
	t.Parallel()
	for at, around := range map[string]func(s *site, n *node, write func()){
		"in a mixed cluster": func(s *site, n *node, write func()) {
			n.start()
			s.settle()
			write()
		},
		"before the upgrade": func(s *site, n *node, write func()) {
			write()
			s.log.RaiseVersion(s.t)
			n.start()
		},
		"after the version was raised": func(s *site, n *node, write func()) {
			n.start()
			s.settle()
			s.log.RaiseVersion(s.t)
			for range 6 {
				time.Sleep(10 * time.Second)
				s.change()
			}
			write()
		},
	} {
		for name, change := range olderWrites {
			for creator, indexed := range map[string]bool{"own task": false, "task of this program": true} {
				t.Run(at+"/"+creator+"/"+name, func(t *testing.T) {
					t.Parallel()
					inSiteAt(t, command.TaskIndexVersion-1, func(t *testing.T, s *site) {
						n, task := s.node("a", quick), dueIn(0)
						var wait time.Duration
						around(s, n, func() {
							if indexed {
								task = dueIn(20 * time.Second)
								n.add(task)
							} else {
								id := uuid.New()
								task.Id, task.CreatedMs = id[:], inMs(0)
							}
							wait = change(task)
							s.putAsOlder(task)
						})
						wantRunAfter(t, s, n, idOf(task), wait)
					})
				})
			}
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

// Long after the upgrade, an older backup is restored. Its tasks have old revisions and no index entries, but must still run on time.
func TestRestoreOfAnOlderBackup(t *testing.T) {
	t.Parallel()
	for name, change := range olderWrites {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inSite(t, func(t *testing.T, s *site) {
				n := s.node("a", quick).start()
				s.await(n.add(dueIn(time.Second)), done)
				s.settle()
				n.runs.Store(0)

				older, id := &site{t: t, log: ledgertest.NewLogAt(t, command.TaskIndexVersion-1)}, uuid.New()
				task := &state.Task{Id: id[:], Kind: quick.Name, CreatedMs: inMs(-time.Hour)}
				wait := change(task)
				older.putAsOlder(task)
				var backup bytes.Buffer
				if _, err := older.log.Machine().WriteSnapshot(&backup); err != nil {
					t.Fatal(err)
				}
				s.log.PutBytes(t, state.RestorePieceKey(0), backup.Bytes())
				pieces := state.RestorePieces()
				res, err := s.log.Propose(t.Context(), &command.Transaction{
					Restore: command.RestoreFrom(pieces.Start, pieces.End), Writes: []*command.Write{command.PutValue(state.RestoreKey(), nil)},
				})
				if err != nil || res.Outcome != command.Applied {
					t.Fatalf("the restore: %+v, %v", res, err)
				}
				wantRunAfter(t, s, n, idOf(task), wait)
			})
		})
	}
}

// A node repairs the index as soon as it can propose transactions again, even if the state does not change after that.
func TestRepairIsRetried(t *testing.T) {
	t.Parallel()
	inSite(t, func(_ *testing.T, s *site) {
		id := s.putAsOlder(dueIn(0))
		n := s.node("a", quick)
		n.cutOff.Store(true)
		n.start()
		s.settle()
		n.cutOff.Store(false)
		s.await(id, done)
	})
}
