package pipeline_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/internal/base/pipeline"
)

func TestReadsStayWithinTheLimits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		count  int
		size   int64
		rounds []int
	}{
		"small":           {70, 1, []int{32, 32, 6}},
		"large":           {7, 30, []int{3, 3, 1}},
		"above the limit": {2, 101, []int{1, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			requests := make(chan chan struct{}, c.count)
			read := func(_ context.Context, i int) (int, error) {
				response := make(chan struct{})
				requests <- response
				<-response
				return i, nil
			}
			go func() {
				ahead := pipeline.NewReadAhead(t.Context(), c.count, 100, func(int) int64 { return c.size }, read)
				defer ahead.Stop()
				for i := range c.count {
					if got, err := ahead.Get(i); got != i || err != nil {
						t.Errorf("%s: read %d gave %d and %v", name, i, got, err)
					}
				}
			}()
			var rounds []int
			for synctest.Wait(); len(requests) > 0; synctest.Wait() {
				rounds = append(rounds, len(requests))
				for range len(requests) {
					close(<-requests)
				}
			}
			if !slices.Equal(rounds, c.rounds) {
				t.Errorf("%s: the reads of each round trip are %v, want %v", name, rounds, c.rounds)
			}
		})
	}
}

func TestPanicIsAnErrorAndStopEndsTheOtherReads(t *testing.T) {
	t.Parallel()
	var ended atomic.Int64
	read := func(ctx context.Context, i int) (int, error) {
		defer ended.Add(1)
		if i == 0 {
			panic("broken")
		}
		<-ctx.Done()
		return 0, ctx.Err()
	}
	ahead := pipeline.NewReadAhead(t.Context(), 5, 3, func(int) int64 { return 1 }, read)
	if _, err := ahead.Get(0); err == nil || !strings.Contains(err.Error(), "broken") {
		t.Errorf("got %v, want the panic", err)
	}
	ahead.Stop()
	if got := ended.Load(); got != 3 {
		t.Errorf("%d reads have ended, want the 3 that had room", got)
	}
}
