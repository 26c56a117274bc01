package backoff_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

func TestPausesDoubleUpToTheLongest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 13*time.Second)
		defer cancel()
		pauses := backoff.Pauses{First: time.Second, Longest: 3 * time.Second}
		began := time.Now()
		var ends []float64
		for pauses.Wait(ctx) {
			ends = append(ends, time.Since(began).Seconds())
		}
		if want := []float64{1, 3, 6, 9, 12}; !slices.Equal(ends, want) || time.Since(began) != 13*time.Second {
			t.Errorf("pauses ended after %v s and %s, want %v s and with the context", ends, time.Since(began), want)
		}
		if pauses.Reset(); pauses.Next() != time.Second {
			t.Error("the series did not begin again")
		}
	})
}
