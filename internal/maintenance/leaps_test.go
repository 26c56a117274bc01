package maintenance_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/ledger/timerepair"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

const year = 365 * day

func (l *lake) timeRepair() *timerepair.Repair {
	return &timerepair.Repair{
		Ledger: l.schedule.Ledger, Tables: l.cat.RepairTableTimes, Others: []timerepair.Part{l.queue.RepairTimes, l.schedule.RepairTimes}, Logger: slog.Default(),
	}
}

// wantPast demands that the table is valid, and has no time after the present.
func (l *lake) wantPast() {
	l.t.Helper()
	loaded, _ := l.load()
	t, err := iceberg.ParseTable(slices.Concat(loaded.Metadata...))
	l.check(err)
	times := []int64{t.LastUpdatedMs()}
	for s, err := range t.AllSnapshots() {
		l.check(err)
		times = append(times, s.TimestampMs)
	}
	for _, e := range t.MetadataLog() {
		times = append(times, e.TimestampMs)
	}
	var before int64
	for _, e := range t.SnapshotLog() {
		if e.TimestampMs <= before {
			l.t.Fatalf("the snapshot log is not in order: %v", t.SnapshotLog())
		}
		before = e.TimestampMs
	}
	if now := int64(l.log.NowMs()); max(slices.Max(times), before) > now {
		l.t.Fatalf("at %d the table has the times %v and %v", now, times, t.SnapshotLog())
	}
}

func TestALeapEndsNoDelay(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		old, current := l.overwrite(""), l.overwrite("")
		l.pass(time.Hour)
		orphan := []string{l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)}
		leapAndMaintain := func(after time.Duration) {
			l.pass(after)
			l.log.Leap(l.t, year)
			l.maintain(only(worker.Orphans))
			l.maintain(only(worker.Expire))
		}
		leapAndMaintain(4 * day)
		l.wantSnapshots(old.id, current.id)
		leapAndMaintain(2 * day)
		l.wantSnapshots(current.id)
		leapAndMaintain(4 * day)
		l.wantData(old.files(), current.files(), orphan)
		leapAndMaintain(4 * day)
		l.wantData(current.files())
	})
}

func TestALeapBeginsNoPurge(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: l.root, PurgeDelayMs: uint64(day.Milliseconds())})
		l.overwrite("")
		all := l.files()
		l.drop("t")
		l.pass(day - time.Hour)
		l.log.Leap(t, year)
		l.check(l.cat.History.Trim(t.Context()))
		settle()
		l.wantFiles(all)
		l.pass(time.Hour)
		l.check(l.cat.History.Trim(t.Context()))
		l.awaitDone()
		l.wantFiles(nil)
	})
}

func TestTimesInTheFutureAreRepaired(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		l.overwrite("")
		l.pass(6 * day)
		l.log.Leap(t, year)
		l.overwrite("")
		current := l.overwrite("")
		l.expect(worker.Expire, "expired 1 snapshot")
		l.check(l.runner.Stop(t.Context()))
		task, err := l.schedule.Start(t.Context(), ledger.Change{}, "", maintenance.Request{Identifier: ident("t"), Parts: []worker.Part{worker.Expire}})
		l.check(err)
		l.log.Leap(t, -year)

		for _, want := range []timerepair.Result{{Tables: 1, Others: 2}, {}} {
			if got, err := l.timeRepair().Now(t.Context()); err != nil || got != want {
				t.Fatalf("repaired %+v, want %+v: %v", got, want, err)
			}
		}
		l.wantPast()
		l.start(&node{name: "b", work: l.work})
		settle()
		if got, err := l.queue.Get(t.Context(), ledger.Read{}, task.ID); err != nil || got.Status != tasks.Done {
			t.Fatalf("the task is %+v, %v", got, err)
		}
		for range 2 {
			l.pass(8 * day)
			l.maintain(only(worker.Expire))
		}
		l.wantData(current.files())
	})
}

// The clocks jump ahead, and replicated time has not followed yet. Writers with the same wrong clocks can still commit. The leader
// repairs the writers' tables once the clocks are correct again.
func TestCommitsWhileTheClocksAreAhead(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan struct{})
		go func() { l.timeRepair().KeepRunning(ctx, func() bool { return true }); close(stopped) }()
		defer func() { stop(); <-stopped }()

		l.log.ClocksAhead.Store(day.Milliseconds())
		written := l.log.LeapMs()
		l.commit("t", fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"}}},
			{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1}]`, written,
			l.write(l.location+"/metadata/list.avro", manifesttest.List(1, nil))))
		settle()
		if _, table := l.load(); table.LastUpdatedMs() != int64(written) {
			t.Fatal("the table was repaired, although the clocks may be right")
		}
		l.log.ClocksAhead.Store(0)
		settle()
		l.wantPast()
		<-time.After(2 * time.Minute)
		ended := &command.Transaction{Preconditions: []*command.Precondition{command.KeyAbsent(state.TimeRepairKey())}}
		if _, err := l.schedule.Ledger.Propose(ctx, ended); err != nil {
			t.Errorf("the repair has not ended: %v", err)
		}
	})
}

func TestTablesGetTheTimeOfClocksThatAreBehind(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.log.Leap(t, day)
		l.log.ClocksAhead.Store(-day.Milliseconds())
		l.set("a", "b")
		if _, table := l.load(); table.LastUpdatedMs() != int64(l.log.LeapMs()) {
			t.Errorf("the table was updated at %d, and the clocks show %d", table.LastUpdatedMs(), l.log.LeapMs())
		}
	})
}
