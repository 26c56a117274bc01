package fsm_test

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

const leapMs = 7_200_000

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func setTime(n uint64, offsetMs int64) *command.Transaction {
	tx := transaction(n)
	tx.SetTime = &command.SetTime{OffsetMs: offsetMs}
	return tx
}

// leapedMachine returns a machine that has applied a change at steady time 1,000, a clock leap at 2,000, and another change at
// 3,000. The value "short" expires at 9,000.
func leapedMachine(t *testing.T) *fsm.Machine {
	t.Helper()
	m := open(t, vfs.NewMem())
	apply(t, m, 1, raise(500, command.SetTimeVersion))
	applyTransaction(t, m, 2, 1_000, transaction(1, putUntil("short", "1", 9_000), event("before")))
	applyTransaction(t, m, 3, 2_000, setTime(2, leapMs))
	applyTransaction(t, m, 4, 3_000, transaction(3, put("a", "1"), event("ahead")))
	return m
}

func wantTimeline(t *testing.T, m *fsm.Machine, want ...uint64) {
	t.Helper()
	v, err := m.View()
	succeed(t, err)
	defer v.Close()
	var got []uint64
	succeed(t, v.Timeline(0, func(e *state.TimelineEntry) bool { got = append(got, e.TimeMs); return true }))
	if !slices.Equal(got, want) {
		t.Errorf("the timeline has the times %v, want %v", got, want)
	}
	verify(t, m)
}

func TestTimeLeapsAndGoesBack(t *testing.T) {
	t.Parallel()
	m := leapedMachine(t)
	wantTimeline(t, m, 1_000, 3_000+leapMs)
	if _, live := contents(t, m)["short"]; !live || m.TimeMs() != 3_000+leapMs {
		t.Errorf("at %d the value is live: %t", m.TimeMs(), live)
	}
	other := open(t, vfs.NewMem())
	succeed(t, restore(other, dump(t, m)))
	if got := other.Calendar(); got.OffsetMs != leapMs || len(got.Gaps) != 1 || got.Gaps[0].FromMs != 2_000 {
		t.Errorf("a snapshot has the calendar %+v", got)
	}

	applyTransaction(t, m, 5, 4_000, setTime(4, 0))
	applyTransaction(t, m, 6, 5_000, transaction(5, put("a", "2"), event("after")))
	wantTimeline(t, m, 1_000, 3_000, 5_000)
	if got := m.Calendar(); got.OffsetMs != 0 || len(got.Gaps) > 0 {
		t.Errorf("the calendar is %+v", got)
	}
}

// A restore does not change the new cluster's time, even if the backup's time was ahead. A restored value expires at the
// same replicated time as before.
func TestRestoreKeepsTheTime(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	apply(t, m, 1, raise(4_000, command.SetTimeVersion))
	applyTransaction(t, m, 2, 4_000, writeStream(100, dump(t, leapedMachine(t))))
	applyTransaction(t, m, 3, 4_000, restoreTransaction(101))
	wantTimeline(t, m, 1_000, 4_000, 4_000)
	for i, now := range []uint64{8_999 + leapMs, 9_000 + leapMs} {
		apply(t, m, uint64(4+i), openTerm(now))
		if _, live := contents(t, m)["short"]; live != (i == 0) {
			t.Errorf("at %d the value is live: %t", now, live)
		}
	}
	verify(t, m)
}
