package tick_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/base/tick"
)

func TestLoopsWakeOnFullIntervals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for work, want := range map[time.Duration]time.Duration{
			0: time.Second, 300 * time.Millisecond: time.Second, 900 * time.Millisecond: 2 * time.Second,
		} {
			began := <-tick.After(time.Second)
			time.Sleep(work)
			if round := (<-tick.After(time.Second)).Sub(began); round != want {
				t.Errorf("a round with %v of work takes %v, want %v", work, round, want)
			}
		}
	})
}
