package calendar_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/fsm/calendar"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

const (
	hour = 3_600_000
	day  = 24 * hour
	// start is far from 0, so that the clocks can leap back.
	start = 200 * 365 * day
)

// stamp is the beginning of a delay, in replicated time and in the time that has really passed.
type stamp struct{ atMs, realMs uint64 }

// A delay never ends early, no matter how the time leaps. If the time never leaps back, a delay does not end late either: it ends
// as soon as the cluster has run for the length of the delay.
func TestDelaysOutlastLeaps(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var gaps calendar.Gaps
		var stamps []stamp
		now, passed, wentBack, leaps := uint64(start), uint64(0), false, 0
		amounts := rapid.SampledFrom([]uint64{hour, 2 * hour, day, 5 * day, 365 * day})
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			switch by := amounts.Draw(t, "by"); rapid.IntRange(0, 4).Draw(t, "kind") {
			case 0:
				now, passed = now+min(by, 5*day), passed+min(by, 5*day)
			case 1, 2:
				gaps, now, leaps = gaps.Leap(now, now+by, false), now+by, leaps+1
			case 3:
				gaps, now, wentBack = gaps.Leap(now, now-by, false), now-by, true
			default:
				stamps = append(stamps, stamp{now, passed})
			}
			for _, s := range stamps {
				const delay = 7 * day
				over, due := gaps.End(s.atMs, delay) <= now, passed-s.realMs >= delay
				if over && !due || due && !over && !wentBack && leaps < 32 {
					t.Fatalf("a delay from %+v is over: %t, at %d after %d with %v", s, over, now, passed, gaps)
				}
				if before := s.atMs <= gaps.Before(now, delay); before != over {
					t.Fatalf("Before says %t and End %t of %+v at %d with %v", before, over, s, now, gaps)
				}
			}
		}
	})
}

func TestTimeOffCountsAfterADay(t *testing.T) {
	t.Parallel()
	const back = start + 30*day
	gaps := calendar.Gaps{}.Leap(start, back, true)
	for since, want := range map[uint64]uint64{
		start - day:          back + day,
		start - 7*day + hour: back + hour,
		start - 8*day:        start - day,
		back + hour:          back + hour + 7*day,
	} {
		if got := gaps.End(since, 7*day); got != want {
			t.Errorf("a week from %d ends at %d, want %d", since, got, want)
		}
	}
	if len(gaps.At(back+day-1)) != 1 || len(gaps.At(back+day)) != 0 {
		t.Errorf("the gap does not end after a day: %v", gaps)
	}
}

func TestOnlyRecentLeapsAreTakenBack(t *testing.T) {
	t.Parallel()
	gaps := calendar.Gaps{}.Leap(start, start+2*hour, true).Leap(start+2*hour+1, start+5*hour+1, false)
	const now = start + 5*hour + 2
	if later := uint64(now + hour); !gaps.TakenBack(later, later-3*hour) || gaps.TakenBack(later, later-4*hour) {
		t.Error("after an hour the clocks may take back only the leap")
	}
	if !gaps.TakenBack(now, now-5*hour) || gaps.TakenBack(now, now-6*hour) || gaps.TakenBack(now+day, now+day-hour) {
		t.Error("the clocks may take back five hours at first, and nothing after a day")
	}
	if left := gaps.Leap(now, now-5*hour, false); len(left) > 0 {
		t.Errorf("the gaps %v are left", left)
	}
}
