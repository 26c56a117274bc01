//go:build !race

// With the race detector, creating 100,000 tasks takes minutes.

package tasks_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestWaitingTasksAreNotRead(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		a := s.node("a", quick)
		for range 100 {
			records := make([]*state.Task, 1000)
			for i := range records {
				records[i] = dueIn(time.Hour)
			}
			a.add(records...)
		}
		a.start()
		time.Sleep(2 * time.Second)
		read := func(during func()) int64 {
			before := a.keysRead.Load()
			during()
			return a.keysRead.Load() - before
		}
		idle := func() { time.Sleep(time.Minute) }
		if n := read(idle); n != 0 {
			t.Errorf("an idle node has read %d keys", n)
		}
		if n := read(func() { s.change(); idle() }); n == 0 || n > 3 {
			t.Errorf("after a change of the state the node has read %d keys", n)
		}
		if n := read(func() { s.await(a.add(dueIn(time.Minute)), done) }); n > 30 {
			t.Errorf("for one task that became due the node has read %d keys", n)
		}
		if n := s.entries(); n != 100_000 || a.runs.Load() != 1 {
			t.Errorf("%d tasks wait after %d runs", n, a.runs.Load())
		}
	})
}
