package fsm_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/goleak"

	"github.com/floeberg/floeberg/fsm"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Each waiter wakes when its index is applied, regardless of the order in which the waiters arrived.
func TestWaitApplied(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	if err := m.WaitApplied(t.Context(), 0); err != nil {
		t.Error(err)
	}
	var done sync.WaitGroup
	for i := range uint64(200) {
		index := i*37%200 + 1
		done.Go(func() {
			if err := m.WaitApplied(t.Context(), index); err != nil {
				t.Error(err)
			}
			v, err := m.View()
			if err != nil {
				t.Error(err)
				return
			}
			defer v.Close()
			if v.Index < index {
				t.Errorf("woken for %d, the view is at %d", index, v.Index)
			}
		})
	}
	for index := uint64(1); index <= 200; index++ {
		applyTransaction(t, m, index, 1, transaction(index, put("a", "1")))
	}
	done.Wait()
}

func TestWaitEnds(t *testing.T) {
	t.Parallel()
	m, err := fsm.Open(options(vfs.NewMem(), nil))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if err := m.WaitApplied(ctx, 5); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("out of time: %v", err)
	}
	waiting := make(chan error)
	go func() { waiting <- m.WaitApplied(t.Context(), 5) }()
	closeMachine(t, m)
	if err := <-waiting; !errors.Is(err, fsm.ErrClosed) {
		t.Errorf("closed while waiting: %v", err)
	}
	if err := m.WaitApplied(t.Context(), 5); !errors.Is(err, fsm.ErrClosed) {
		t.Errorf("closed before waiting: %v", err)
	}
	if _, err := m.View(); !errors.Is(err, fsm.ErrClosed) {
		t.Errorf("view: %v", err)
	}
	if err := m.Flush(); !errors.Is(err, fsm.ErrClosed) {
		t.Errorf("flush: %v", err)
	}
	if err, _ := m.Apply(entryLog(t, 1, openTerm(1))).(error); !errors.Is(err, fsm.ErrClosed) {
		t.Errorf("apply: %v", err)
	}
	if err := m.Close(); err != nil {
		t.Errorf("closing again: %v", err)
	}
}

// Each view shows one consistent state, and outlives restores and Close.
func TestViewsAmongWritesAndRestores(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	snapshotOf := func(index uint64) []byte {
		other := open(t, vfs.NewMem())
		applyTransaction(t, other, index, index, transaction(index, put("a", "1"), put("b", "1")))
		return dump(t, other)
	}
	stop := make(chan struct{})
	var done sync.WaitGroup
	for range 4 {
		done.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				v, err := m.View()
				if err != nil {
					t.Error(err)
					return
				}
				got := viewContents(t, v)
				if got["a"] != got["b"] {
					t.Errorf("half a transaction: %v", got)
				}
				// The view's index and time must match its values: transaction n is entry n, applied at n ms.
				if v.Index != v.TimeMs {
					t.Errorf("index %d, time %d", v.Index, v.TimeMs)
				}
				v.Close()
			}
		})
	}
	for round := range uint64(5) {
		for index := 100*round + 1; index < 100*round+60; index++ {
			applyTransaction(t, m, index, index, transaction(index, put("a", "x"), put("b", "x")))
		}
		if err := restore(m, snapshotOf(100*round+90)); err != nil {
			t.Fatal(err)
		}
	}
	close(stop)
	done.Wait()

	last, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	if err := restore(m, snapshotOf(1_000)); err != nil {
		t.Fatal(err)
	}
	closeMachine(t, m)
	if got := viewContents(t, last); got["a"] != "1@1" {
		t.Errorf("a view of a closed machine: %v", got)
	}
	last.Close()
}
