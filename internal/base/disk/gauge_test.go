package disk

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestGaugeDoesNotWaitForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f Gauge[int]
		values := make(chan int)
		check := func(want int, wantErr error, wantTook time.Duration) {
			t.Helper()
			began := time.Now()
			got, err := f.Get(time.Second, func() (int, error) { return <-values, nil })
			if took := time.Since(began); got != want || !errors.Is(err, wantErr) || took != wantTook {
				t.Errorf("got %d, %v after %s; want %d, %v after %s", got, err, took, want, wantErr, wantTook)
			}
		}
		check(0, ErrNoReading, time.Second)
		values <- 1
		synctest.Wait()
		check(1, nil, time.Second)
		check(1, nil, 0) // the previous measurement still hangs
		values <- 2
		synctest.Wait()
		go func() { values <- 3 }()
		check(3, nil, 0)
	})
}
