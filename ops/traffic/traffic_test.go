package traffic_test

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/ops/traffic"
)

// nodes are the services of a cluster's nodes, by id.
type nodes map[string]func(context.Context, []byte) ([]byte, error)

func (n nodes) Nodes() []string { return slices.Sorted(maps.Keys(n)) }

func (n nodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return n[node](ctx, request)
}

// start starts a node, and returns the counter of its requests.
func (n nodes) start(t *testing.T, id string) *atomic.Uint64 {
	t.Helper()
	var requests atomic.Uint64
	h := traffic.NewHistory(func() traffic.Counts { return traffic.Counts{Requests: requests.Load()} })
	go h.Run(t.Context())
	n[id] = h.Handle
	return &requests
}

func pass(d time.Duration) {
	<-time.After(d) // waits in the test's virtual time
	synctest.Wait()
}

func TestHistoriesAreAddedUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		all := nodes{
			"old":    func(context.Context, []byte) ([]byte, error) { return nil, errors.New("no such service") },
			"paused": func(ctx context.Context, _ []byte) ([]byte, error) { <-ctx.Done(); return nil, ctx.Err() },
		}
		first := all.start(t, "n1")
		first.Add(5)
		pass(2 * traffic.Step)
		first.Add(1)
		all.start(t, "n2").Add(20)
		got := traffic.Gather(t.Context(), all)
		var sums [][2]int
		for _, sum := range got.Intervals {
			sums = append(sums, [2]int{int(sum.Requests), sum.Nodes})
		}
		if diff := cmp.Diff([][2]int{{5, 1}, {0, 1}, {21, 2}}, sums); diff != "" {
			t.Errorf("requests and nodes: %s", diff)
		}
		if diff := cmp.Diff([]traffic.MissingNode{{"old", "no such service"}, {"paused", "context deadline exceeded"}}, got.Missing); diff != "" {
			t.Error(diff)
		}

		pass(traffic.Span)
		early, _ := all["n1"](t.Context(), nil)
		pass(3 * traffic.Span)
		if late, _ := all["n1"](t.Context(), nil); len(late) > len(early) {
			t.Errorf("the history has grown from %d to %d bytes", len(early), len(late))
		}
		if got := traffic.Gather(t.Context(), all).Intervals; len(got) != 241 || got[0].Requests != 0 || got[0].Nodes != 2 {
			t.Errorf("%d intervals, the first is %+v", len(got), got[0])
		}
	})
}

func TestQuantile(t *testing.T) {
	t.Parallel()
	if got := new(traffic.Counts).Quantile(.5); got != nil {
		t.Errorf("%v seconds without a request", *got)
	}
	// 50 requests took up to 0.5 ms, 40 took 5 to 10 ms, and 10 took more than 30 s.
	counts := traffic.Counts{Requests: 100, Within: [...]uint64{50, 50, 50, 50, 90, 90, 90, 90, 90, 90, 90, 90, 90, 90, 90}}
	for share, want := range map[float64]float64{.25: .00025, .5: .0005, .7: .0075, .99: 30} {
		if got := *counts.Quantile(share); math.Abs(got-want) > 1e-9 {
			t.Errorf("quantile %v is %v, want %v", share, got, want)
		}
	}
}
