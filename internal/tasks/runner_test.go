package tasks_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// working returns a kind whose tasks take the duration d.
func working(d time.Duration) tasks.Kind {
	return kind(func(ctx context.Context, attempt *tasks.Attempt) error {
		attempt.Progress(func(p *state.TaskProgress) { p.FilesDeleted++ })
		backoff.Sleep(ctx, d)
		return ctx.Err()
	})
}

// While a node renews its lease, no other node acquires the task, however long the work takes.
func TestLeaseIsRenewed(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		a, b := s.node("a", working(7*lease)).start(), s.node("b", quick).start()
		id := a.add(dueIn(0))
		time.Sleep(6 * lease)
		if i := s.task(id); i.Status != tasks.Running || i.Node != "a" || i.FilesDeleted != 1 {
			t.Errorf("the task is %+v", i)
		}
		if i := s.await(id, done); i.Failures != 0 || b.runs.Load() != 0 {
			t.Errorf("the task ended as %+v, after %d runs on another node", i, b.runs.Load())
		}
	})
}

// On a disconnected node, Attempt.Guard ends a step 2 s before the lease expires. Another node starts the task only after the lease
// has expired.
func TestGuardEndsAStepBeforeTheLease(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		began := time.Now()
		stopped, taken := make(chan time.Duration, 1), make(chan time.Duration, 1)
		a := s.node("a", kind(func(ctx context.Context, attempt *tasks.Attempt) error {
			err := attempt.Guard(ctx, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
			_ = attempt.Guard(ctx, func(context.Context) error { t.Error("a step runs within the margin"); return nil })
			stopped <- time.Since(began)
			return err
		}))
		id := a.add(dueIn(0))
		a.cutOff.Store(true)
		a.start()
		s.node("b", kind(func(context.Context, *tasks.Attempt) error { taken <- time.Since(began); return nil })).start()
		if stopped, taken := <-stopped, <-taken; stopped != lease-2*time.Second || taken < lease || taken > lease+2*time.Second {
			t.Errorf("the first node stopped after %s, the second began after %s", stopped, taken)
		}
		if i := s.await(id, done); i.Failures != 0 {
			t.Errorf("the task ended as %+v", i)
		}
	})
}

// A task is created with a lease for the node that handles the request, so that node starts it at once. The runner
// writes only one log entry, for the task's end. An idle runner writes nothing.
func TestOwnTaskNeedsOneEntry(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		a, b := s.node("a", quick).start(), s.node("b", quick).start()
		time.Sleep(time.Millisecond) // after the first search
		id := a.add(dueIn(0))
		before := s.log.Index()
		time.Sleep(200 * time.Millisecond)
		if i := s.task(id); !done(i) {
			t.Errorf("the task is %+v", i)
		}
		time.Sleep(10 * time.Minute)
		if entries := s.log.Index() - before; entries != 1 || a.runs.Load() != 1 || b.runs.Load() != 0 || s.entries() != 0 {
			t.Errorf("%d log entries, %d and %d runs, %d entries in the index", entries, a.runs.Load(), b.runs.Load(), s.entries())
		}
	})
}

func TestRestartedNodeDoesNotWaitForItsOwnLease(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		id := s.node("a", quick).add(dueIn(0))
		s.node("a", quick).start()
		time.Sleep(time.Second)
		if i := s.task(id); !done(i) {
			t.Errorf("the task is %+v", i)
		}
	})
}

// All tasks run, four at a time, even if a single search can't return all of them.
func TestSlots(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		var running atomic.Int32
		var full atomic.Bool
		a := s.node("a", kind(func(context.Context, *tasks.Attempt) error {
			defer running.Add(-1)
			switch n := running.Add(1); {
			case n == 4:
				full.Store(true)
			case n > 4:
				t.Errorf("%d tasks run at once", n)
			}
			time.Sleep(100 * time.Millisecond)
			return nil
		})).start()
		for range 600 {
			a.add(dueIn(0))
		}
		time.Sleep(20 * time.Second)
		v, err := s.log.State()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		if counts, err := tasks.Count(v); err != nil || counts[tasks.Done] != 600 || a.runs.Load() != 600 || !full.Load() {
			t.Errorf("the tasks are %v after %d runs, all slots were used: %v; %v", counts, a.runs.Load(), full.Load(), err)
		}
	})
}

// A failing task is retried forever, with a growing backoff.
func TestFailuresBackOff(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		attempts := make(chan time.Time, 1)
		id := s.node("a", kind(func(context.Context, *tasks.Attempt) error {
			attempts <- time.Now().Truncate(time.Millisecond)
			return errors.New("the store is down")
		})).start().add(dueIn(0))
		var retry time.Time
		for failures := 1; failures <= 12; failures++ {
			at := <-attempts
			if at.Before(retry) {
				t.Errorf("attempt %d began %s early", failures, retry.Sub(at))
			}
			i := s.await(id, func(i *tasks.Info) bool { return i.Failures == failures })
			retry = i.RetryAt
			if want := min(5*time.Second<<(failures-1), 10*time.Minute); retry.Sub(at) != want || i.Status != tasks.Waiting || i.LastError != "the store is down" {
				t.Errorf("after %d failures the pause is %s, want %s: %+v", failures, retry.Sub(at), want, i)
			}
		}
		if n := s.entries(); n != 1 {
			t.Errorf("the index has %d entries", n)
		}
	})
}

// A panic in a task fails the task and does not crash the node.
func TestPanicIsAFailure(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		id := s.node("a", kind(func(context.Context, *tasks.Attempt) error { panic("a defect") })).start().add(dueIn(0))
		if i := s.await(id, func(i *tasks.Info) bool { return i.Failures > 0 }); !strings.Contains(i.LastError, "a defect") {
			t.Errorf("the task failed as %+v", i)
		}
	})
}

// Tasks that have ended are shown for a week.
func TestEndedTasksVanish(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		a := s.node("a", quick)
		r, err := a.queue.Start(tasks.Options{Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		ids := []string{a.add(dueIn(0)), a.add(dueIn(time.Hour))}
		s.await(ids[0], done)
		_, err = a.queue.Cancel(t.Context(), ledger.Change{}, ids[1])
		if err = errors.Join(err, r.Stop(t.Context())); err != nil {
			t.Fatal(err)
		}
		s.log.Clock = func() uint64 { return inMs(7*24*time.Hour - time.Minute) }
		s.change()
		for _, id := range ids {
			s.task(id)
		}
		time.Sleep(2 * time.Minute)
		s.change()
		for _, id := range ids {
			if _, err := a.queue.Get(t.Context(), ledger.Read{}, id); ledger.KindOf(err) != ledger.KindNoSuchTask {
				t.Errorf("after a week: %v", err)
			}
		}
	})
}

func TestErrorsOfTheCaller(t *testing.T) {
	t.Parallel()
	queue := tasks.NewQueue(&ledger.Ledger{}, "")
	queue.Register(quick)
	if _, err := queue.Start(tasks.Options{}); err == nil {
		t.Error("a runner starts without a node")
	}
	if err := queue.Add(&ledger.Plan{}, &state.Task{Kind: "other"}); err == nil {
		t.Error("a task of a kind that is not registered was added")
	}
	defer func() {
		if recover() == nil {
			t.Error("two kinds have one name")
		}
	}()
	queue.Register(quick)
}
