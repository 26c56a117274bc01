package parallel_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/base/parallel"
)

func TestResultsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		seconds, began := []int{5, 1, 1, 3, 1}, time.Now()
		got, err := parallel.Map(t.Context(), parallel.AtOnce(2), seconds, func(_ context.Context, n int) (int, error) {
			<-time.After(time.Duration(n) * time.Second)
			return n, nil
		})
		if err != nil || !slices.Equal(got, seconds) || time.Since(began) != 6*time.Second {
			t.Errorf("got %v and %v after %s", got, err, time.Since(began))
		}
	})
}

func TestLoopsShareALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		limit, end := parallel.AtOnce(4), make(chan struct{})
		var running atomic.Int64
		var loops sync.WaitGroup
		for range 3 {
			loops.Go(func() {
				_ = parallel.Each(t.Context(), limit, make([]int, 10), func(context.Context, int, int) error { running.Add(1); <-end; return nil })
			})
		}
		synctest.Wait()
		if n := running.Load(); n != 3+3 {
			t.Errorf("%d calls run, want one of each caller and three more", n)
		}
		close(end)
		loops.Wait()
		if n := running.Load(); n != 30 {
			t.Errorf("%d calls in all", n)
		}
	})
}

func TestFirstErrorEndsTheLoop(t *testing.T) {
	t.Parallel()
	for want, fail := range map[string]func() error{
		"refused":       func() error { return errors.New("refused") },
		"panic: broken": func() error { panic("broken") },
	} {
		synctest.Test(t, func(t *testing.T) {
			var ended atomic.Int64
			err := parallel.Each(t.Context(), parallel.AtOnce(3), make([]int, 10), func(ctx context.Context, i, _ int) error {
				defer ended.Add(1)
				if i == 2 {
					return fail()
				}
				<-ctx.Done()
				return ctx.Err()
			})
			if err == nil || !strings.Contains(err.Error(), want) || ended.Load() != 3 {
				t.Errorf("got %v after %d calls, want %q after 3", err, ended.Load(), want)
			}
		})
	}
}

func TestAllGoesOnAfterErrors(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	errs := []error{nil, errors.New("first"), nil, errors.New("second"), nil}
	err := parallel.All(t.Context(), parallel.AtOnce(2), errs, func(ctx context.Context, err error) error {
		calls.Add(1)
		return cmp.Or(ctx.Err(), err)
	})
	if !errors.Is(err, errs[1]) || calls.Load() != 5 {
		t.Errorf("got %v after %d calls", err, calls.Load())
	}
}
