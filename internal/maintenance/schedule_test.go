package maintenance_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func (l *lake) setNamespace(parts string) {
	l.t.Helper()
	_, err := l.cat.UpdateNamespaceProperties(l.t.Context(), ledger.Change{}, "", catalog.Namespace{"ns"}, nil, map[string]string{"floeberg.maintenance": parts})
	l.check(err)
}

// live advances the time by some days, and runs the scheduled maintenance meanwhile.
func (l *lake) live(days int) {
	for range 2 * days {
		settle()
		l.pass(day / 2)
	}
	settle()
}

func (l *lake) wantNoRecords(t *testing.T) {
	t.Helper()
	v, err := ledger.New(l.log, ledger.Options{}).Local()
	l.check(err)
	defer v.Close()
	if empty, err := v.Empty(state.KeyRange{Start: state.MaintainedTables().Start, End: state.SpaceRange(state.SpaceUnusedFiles).End}); !empty {
		t.Errorf("records of maintenance are left; %v", err)
	}
}

func TestNothingRunsUntilItIsSwitchedOn(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.twoOldSnapshots()
		l.live(1)
		l.wantNoRecords(t)
		l.set("floeberg.maintenance", "off")
		l.setNamespace("all")
		l.live(1)
		if n := l.runs.Load(); n != 0 {
			t.Errorf("%d runs", n)
		}
	})
}

func TestIdleTableIsCleanedAndLeavesTheSchedule(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.overwrite("")
		current := l.overwrite("")
		l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
		l.setNamespace("expire, orphans")
		l.live(4)
		l.wantSnapshots(1, 2)
		l.live(22)
		l.wantSnapshots(2)
		l.wantData(current.files())
		runs := l.runs.Load()
		if s := l.status(); s.Scheduled != 0 || s.SkippedCount != 0 || len(s.Recent) != 1 || runs > 10 {
			t.Fatalf("after %d runs, the status is %+v", runs, s)
		}
		l.pass(100 * day)
		if settle(); l.runs.Load() != runs {
			t.Error("an idle table had a run")
		}
		l.overwrite("")
		if l.live(1); l.runs.Load() != runs+1 {
			t.Errorf("a commit has caused %d runs", l.runs.Load()-runs)
		}
	})
}

func TestScheduleFollowsRenamesAndDrops(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("expire")
		old, current := l.overwrite(""), l.overwrite("")
		l.live(1)
		_, err := l.cat.RenameTable(t.Context(), ledger.Change{}, "", ident("t"), ident("renamed"))
		l.check(err)
		l.live(5)
		_, err = l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("renamed"), false)
		l.check(err)
		l.live(10)
		l.wantData(old.files(), current.files())

		dropped, err := l.cat.History.FindDropped(t.Context(), "", catalog.TableObject, catalog.Path{"ns", "renamed"}, "", seesAll{})
		l.check(err)
		_, err = l.cat.History.Undrop(t.Context(), ledger.Change{}, "", catalog.Undrop{Kind: catalog.TableObject, Path: catalog.Path{"ns", "renamed"}, Dropped: dropped, As: catalog.Path{"ns", "t"}})
		l.check(err)
		l.live(1)
		l.wantData(current.files())

		_, err = l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident("t"))
		l.check(err)
		l.live(1)
		l.wantNoRecords(t)
	})
}

// An undo restores a table and its namespace in one transaction. The table inherits its maintenance setting from that namespace, and must be
// maintained again afterwards.
func TestScheduleFollowsUndoOfNamespace(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("expire")
		old, current := l.overwrite(""), l.overwrite("")
		l.live(4)
		_, err := l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("t"), false)
		l.check(err)
		_, err = l.cat.DropNamespace(t.Context(), ledger.Change{}, "", catalog.Namespace{"ns"})
		l.check(err)
		l.live(2)
		l.wantData(old.files(), current.files())

		l.check(l.undo(catalog.Undo{Path: catalog.Path{"ns"}, To: "3d"}))
		l.live(10)
		l.wantData(current.files())
	})
}

func TestPausedScheduleHasABacklog(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.configure(maintenance.SettingsChange{Paused: new(true)})
		// Write an invalid value directly into the state. Only an older version of floeberg would store such a value.
		l.log.Put(t, state.NamespaceKey("default", []string{"ns"}), &state.Namespace{Path: []string{"ns"}, Properties: map[string]string{"floeberg.maintenance": "expire,compaction"}})
		l.overwrite("")
		l.live(1)
		if s := l.status(); s.Backlog != 1 || s.Running != 0 || s.Recent != nil {
			t.Fatalf("the status is %+v", s)
		}
		l.configure(maintenance.SettingsChange{Paused: new(false)})
		settle()
		if s := l.status(); s.Scheduled != 0 || s.SkippedCount != 1 || !strings.Contains(s.Skipped[0].Results[0].Message, `not "expire,compaction"`) {
			t.Fatalf("the status is %+v", s)
		}
		l.set("floeberg.maintenance", "expire")
		l.live(1)
		if s := l.status(); s.SkippedCount != 0 {
			t.Fatalf("the status is %+v", s)
		}
	})
}

func TestSwitchingOffEndsAScheduledRun(t *testing.T) {
	t.Parallel()
	for _, parts := range []string{"off", "orphans"} {
		inLake(t, func(t *testing.T, l *lake) {
			l.withoutDelay()
			old, current := l.twoOldSnapshots()
			l.once(func(c *worker.Call) bool { return c.Op == worker.OpExpire }, func() error { l.setNamespace(parts); return nil })
			l.keepScheduling()
			l.setNamespace("expire,orphans")
			l.live(1)
			l.wantSnapshots(old.id, current.id)
			if s := l.status(); l.runs.Load() == 0 || s.SkippedCount != 0 {
				t.Errorf("with %s, the status is %+v", parts, s)
			}
		})
	}
}

func TestRunIsRepeatedAfterAShortPause(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		_, current := l.twoOldSnapshots()
		l.once(func(c *worker.Call) bool { return c.Op == worker.OpExpire }, func() error {
			l.configure(maintenance.SettingsChange{Paused: new(true)})
			l.once(func(c *worker.Call) bool { return c.Op == worker.OpResult }, func() error { l.configure(maintenance.SettingsChange{Paused: new(false)}); return nil })
			return nil
		})
		l.keepScheduling()
		l.setNamespace("expire")
		for range 4 {
			settle()
			l.pass(time.Hour)
		}
		l.wantSnapshots(current.id)
	})
}

// A run during a pause is skipped, and the status shows the pause as the reason. After maintenance resumes, that reason must disappear. Orphan
// removal is not due, so no new result of that part would replace the reason soon.
func TestPauseLeavesNoReasonBehind(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("expire,orphans")
		l.overwrite("")
		l.live(1)
		l.check(l.runner.Stop(t.Context()))
		l.overwrite("")
		l.live(1)
		l.configure(maintenance.SettingsChange{Paused: new(true)})
		l.start(l.node)
		settle()
		if s := l.status(); s.SkippedCount != 1 {
			t.Fatalf("during the pause, the status is %+v", s)
		}
		l.configure(maintenance.SettingsChange{Paused: new(false)})
		l.live(1)
		if s := l.status(); s.SkippedCount != 0 {
			t.Errorf("the status is %+v", s)
		}
	})
}

func TestRunWithoutAWorkerIsBacklog(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l := &lake{site: s, location: s.create("t", nil), node: &node{name: "a"}}
		s.start(l.node)
		l.keepScheduling()
		l.setNamespace("all")
		l.overwrite("")
		l.live(1)
		backlog, err := l.schedule.Backlog(t.Context())
		if s := l.status(); s.Backlog != 1 || s.Running != 0 || backlog != 1 || err != nil {
			t.Errorf("the status is %+v, and the metric %d: %v", s, backlog, err)
		}
	})
}

func TestSkippedTableIsRarelyTried(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		_, current := l.twoOldSnapshots()
		l.check(os.Remove(path(current.manifest)))
		l.keepScheduling()
		l.setNamespace("expire")
		for range 20 {
			settle()
			l.pass(time.Hour)
		}
		if runs, s := l.runs.Load(), l.status(); runs != 1 || s.SkippedCount != 1 {
			t.Errorf("after %d runs, the status is %+v", runs, s)
		}
	})
}

func TestBusyTableLevelsOff(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.configure(maintenance.SettingsChange{Interval: 10 * time.Second, DeleteDelay: new(10 * time.Second)})
		l.set("floeberg.maintenance", "expire")
		l.set("history.expire.max-snapshot-age-ms", "10000")
		l.set("write.metadata.previous-versions-max", "5")
		for commits, tick := 0, time.Tick(time.Second); commits < 200; commits++ {
			<-tick
			l.overwrite("")
			if n := len(l.files()); n > 4*50 {
				t.Fatalf("%d files after %d commits", n, commits)
			}
		}
	})
}

func TestRemoteWorker(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l := &lake{site: s, location: s.create("t", nil), node: &node{name: "a"}}
		s.start(l.node)
		l.withoutDelay()
		_, current := l.twoOldSnapshots()
		// start starts a remote worker, and returns a function that disconnects it from the node.
		start := func() (cut func()) {
			ctx, stop := context.WithCancel(context.Background())
			stopped := make(chan struct{})
			remote := worker.Remote{Work: l.work, Logger: slog.New(slog.DiscardHandler), Exchange: func(call context.Context, m *worker.Message) (*worker.Response, error) {
				if ctx.Err() != nil {
					return nil, ctx.Err()
				}
				response, err := l.node.workers.Exchange(call, m)
				if err == nil && response.Reply != nil && strings.Contains(fmt.Sprint(response.Reply.Order), "secret") {
					t.Error("the worker has got the node's credentials")
				}
				return response, err
			}}
			go func() { remote.Serve(ctx); close(stopped) }()
			t.Cleanup(func() { stop(); <-stopped })
			return stop
		}
		cut := start()
		l.once(atStep("searching"), func() error { cut(); return nil })
		l.expect(worker.Expire, "expire failed", "silent")
		start()
		l.expect(worker.Expire, "expire done", "deleted 3 files")
		l.wantData(current.files())
	})
}
