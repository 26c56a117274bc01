package tasks_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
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
		time.Sleep(time.Minute)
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
		unindexed := s.putWithoutEntry(dueIn(0))
		if err := a.queue.Migrate(t.Context()); err == nil || !strings.Contains(err.Error(), id) {
			t.Errorf("the migration's error does not name the task: %v", err)
		}
		s.await(unindexed, done)
		if got := a.warnings(); !strings.Contains(got, id) {
			t.Errorf("no warning names the task:\n%s", got)
		}
	})
}

// A node repairs the index as soon as it can propose transactions again, even if the state does not change after that.
func TestRepairIsRetried(t *testing.T) {
	t.Parallel()
	inSite(t, func(_ *testing.T, s *site) {
		n, task := s.node("a", quick), dueIn(time.Second)
		n.add(task)
		task.RetryMs = 0
		id := s.putWithoutEntry(task)
		n.cutOff.Store(true)
		n.start()
		time.Sleep(time.Minute)
		n.cutOff.Store(false)
		s.await(id, done)
	})
}
