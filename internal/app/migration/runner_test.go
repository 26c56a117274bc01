package migration_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/app/migration"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// node runs migrations on a real state machine, in virtual time.
type node struct {
	*migration.Runner
	t    *testing.T
	log  *fsmtest.Log
	term atomic.Uint64
	// runs counts the runs of a step that always succeeds. checks counts how often a step has woken.
	runs, checks atomic.Int64
}

// start starts a follower with the given steps, and after them the step that counts its runs.
func start(t *testing.T, log *fsmtest.Log, steps ...migration.Step) *node {
	n := &node{t: t, log: log}
	n.Runner = migration.New(migration.Options{
		Steps:      append(steps, migration.Step{Name: "counted records", Run: func(context.Context) error { n.runs.Add(1); return nil }}),
		Machine:    log.Machine(),
		LeaderTerm: func() uint64 { n.checks.Add(1); return n.term.Load() },
		Logger:     slog.New(slog.DiscardHandler),
	})
	var running sync.WaitGroup
	running.Go(func() { n.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return n
}

// lead makes the node the leader of a term, or a follower if term is 0. Like each election, it writes a log entry.
func (n *node) lead(term uint64) {
	n.term.Store(term)
	n.change()
}

func (n *node) change() { n.log.PutBytes(n.t, state.WarehousesChangedKey(), nil) }

func (n *node) wantRuns(when string, want int64) {
	n.t.Helper()
	time.Sleep(time.Minute)
	if got := n.runs.Load(); got != want {
		n.t.Errorf("%s: %d runs, want %d", when, got, want)
	}
}

func (n *node) propose(tx *command.Transaction) {
	n.t.Helper()
	if res, err := n.log.Propose(n.t.Context(), tx); err != nil || res.Outcome != command.Applied {
		n.t.Fatalf("%+v, %v", res, err)
	}
}

func TestEachLeaderRunsTheStepsOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := fsmtest.NewLog(t)
		a, b := start(t, log), start(t, log)
		a.lead(1)
		a.wantRuns("the leader", 1)
		b.wantRuns("the follower", 0)
		a.change()
		a.wantRuns("after an ordinary change", 1)

		before := a.checks.Load() + b.checks.Load()
		time.Sleep(time.Hour)
		if checks := a.checks.Load() + b.checks.Load() - before; checks != 0 {
			t.Errorf("idle nodes have woken %d times", checks)
		}

		a.lead(0)
		b.lead(2)
		a.wantRuns("the former leader", 1)
		b.wantRuns("the new leader", 1)
		b.lead(3)
		b.wantRuns("after a reelection", 2)
	})
}

func TestStepsRunAfterTheRaise(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, fsmtest.NewLogAt(t, command.OldestWritten-1))
		n.lead(1)
		n.wantRuns("before the raise", 0)
		n.log.RaiseVersion(t)
		n.wantRuns("after the raise", 1)
	})
}

func TestStepsRunAfterARestoreAndARevert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, fsmtest.NewLog(t))
		n.lead(1)
		n.wantRuns("after the election", 1)

		older := fsmtest.NewLogAt(t, command.FirstVersion)
		older.PutBytes(t, state.WarehousesChangedKey(), nil)
		var backup bytes.Buffer
		if _, err := older.Machine().WriteSnapshot(&backup); err != nil {
			t.Fatal(err)
		}
		n.log.PutBytes(t, state.RestorePieceKey(0), backup.Bytes())
		n.wantRuns("before the restore", 1)
		pieces, writes := state.RestorePieces(), []*command.Write{command.PutValue(state.RestoreKey(), nil)}
		n.propose(&command.Transaction{Restore: command.RestoreFrom(pieces.Start, pieces.End), Writes: writes})
		n.wantRuns("after the restore", 2)

		n.propose(&command.Transaction{SkipRevisions: true, Writes: writes})
		n.wantRuns("after the revert", 3)
	})
}

func TestFailingStepStopsNoOther(t *testing.T) {
	t.Parallel()
	for name, failure := range map[string]func() error{
		"error": func() error { return errors.New("the store is down") },
		"panic": func() error { panic("the store is down") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var fixed atomic.Bool
				var successes atomic.Int64
				n := start(t, fsmtest.NewLog(t),
					migration.Step{Name: "slow records", Run: func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }},
					migration.Step{Name: "broken records", Run: func(context.Context) error {
						if !fixed.Load() {
							return failure()
						}
						successes.Add(1)
						return nil
					}})
				n.lead(1)
				n.wantRuns("beside the failing step", 1)
				problems := n.Problems()
				if len(problems) != 1 || !regexp.MustCompile("broken records.*the store is down").MatchString(problems[0].Message) {
					t.Errorf("the problems are %v", problems)
				}

				n.lead(0)
				n.wantRuns("as a follower", 1)
				if len(n.Problems()) != 0 {
					t.Errorf("a follower reports %v", n.Problems())
				}

				n.lead(2)
				n.wantRuns("after the next election", 2)
				fixed.Store(true)
				n.wantRuns("after the retry", 2)
				if successes.Load() != 1 || len(n.Problems()) != 0 {
					t.Errorf("%d successes after the fix, and the problems %v", successes.Load(), n.Problems())
				}
			})
		})
	}
}

func TestPendingStepRunsAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var pending atomic.Bool
		n := start(t, fsmtest.NewLog(t), migration.Step{
			Name: "returning records", Run: func(context.Context) error { pending.Store(false); return nil },
			Pending: func(*state.View) bool { return pending.Load() },
		})
		n.lead(1)
		n.wantRuns("after the election", 1)
		pending.Store(true)
		n.change()
		n.wantRuns("the other step", 1)
		if pending.Load() {
			t.Error("the pending step has not run again")
		}
	})
}
