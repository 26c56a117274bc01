package collector_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/internal/app/collector"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

var (
	local  = health.Register(health.Kind{Code: "local", Severity: health.Critical})
	shared = health.Register(health.Kind{Code: "shared", Severity: health.Warning})
)

// group has the collectors of the nodes a, b and c. Node b leads, and the tests ask node a.
type group struct {
	nodes map[string]*collector.Collector
	calls map[string]*atomic.Int32
	// states maps a node's id to its simulated condition, if any: "old", "hung" or "unreachable".
	states map[string]string
}

func newGroup(states map[string]string, checkOfC health.Check) *group {
	g := &group{nodes: map[string]*collector.Collector{}, calls: map[string]*atomic.Int32{}, states: states}
	for _, id := range g.Nodes() {
		opts := collector.Options{
			Node: id, Peers: g, Logger: slog.New(slog.DiscardHandler),
			ClusterChecks:   collector.Checks{"the state": health.Infallible(func() []health.Problem { return shared.Problems("by " + id) })},
			Proxy:           func(context.Context) *management.Proxy { return nil },
			BackupAge:       func() *float64 { return nil },
			Settings:        func() map[string]string { return nil },
			CompareSettings: func([]peers.Reply[map[string]string]) []health.Problem { return nil },
		}
		if id == "c" {
			opts.NodeChecks = collector.Checks{"its disk": checkOfC}
		}
		g.nodes[id] = collector.New(opts)
		g.calls[id] = &atomic.Int32{}
	}
	return g
}

func (g *group) Nodes() []string { return []string{"a", "b", "c"} }

func (g *group) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	g.calls[node].Add(1)
	switch g.states[node] {
	case "":
		return g.nodes[node].Handle(ctx, request)
	case "old":
		return nil, calls.ErrRefused
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// The method want collects a status through node "a", and compares the code and the node of each problem with the expected text. If a problem
// concerns the whole cluster, its message replaces the node in this comparison. In these tests, that message names the node that found the
// problem.
func (g *group) want(t *testing.T, want string) *management.ClusterStatus {
	t.Helper()
	leader := "b"
	status := &management.ClusterStatus{Leader: &leader}
	for _, id := range g.Nodes() {
		status.Members = append(status.Members, management.Member{ID: id, Health: g.states[id]})
	}
	g.nodes["a"].Complete(t.Context(), status, nil)
	var got []string
	for _, p := range status.Problems {
		got = append(got, p.Code+" "+cmp.Or(p.Node, p.Message))
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
	return status
}

func TestEachNodeIsAskedOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		states map[string]string
		want   string
		takes  time.Duration
	}{
		{nil, "local c, shared by b", 0},
		{map[string]string{"c": "unreachable"}, "shared by b", 0},
		{map[string]string{"b": "old"}, "local c, shared by a, checks-missing b", 0},
		{map[string]string{"b": "hung", "c": "hung"}, "check-failed b, check-failed c, shared by a", 3 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(c.states, health.Infallible(func() []health.Problem { return local.Problems("full") }))
			began := time.Now()
			status := g.want(t, c.want)
			if took := time.Since(began); took != c.takes {
				t.Errorf("%v: it takes %s", c.states, took)
			}
			for _, m := range status.Members {
				n := g.calls[m.ID].Load()
				if degraded := strings.Contains(c.want, "local "+m.ID); n > 1 || degraded != (m.DegradedBy == "local") {
					t.Errorf("%v: %d calls to %+v", c.states, n, m)
				}
			}
		})
	}
}

func TestFailingCheckIsAProblem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		next := make(chan func() error, 1)
		g := newGroup(nil, func(context.Context) ([]health.Problem, error) { return nil, (<-next)() })
		const failed = "check-failed c, shared by b"
		const missing = "checks-missing c"
		g.want(t, "shared by b, "+missing)
		time.Sleep(time.Hour)
		g.want(t, failed)
		next <- func() error { return nil }
		synctest.Wait()

		next <- func() error { return errors.New("unreadable") }
		g.want(t, failed)
		next <- func() error { panic("a bug") }
		g.want(t, failed)
		next <- func() error { return nil }
		g.want(t, "shared by b")
	})
}

func TestPublicHasNoDetailsAndDoesNotWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		proceed := make(chan bool, 1)
		defer close(proceed)
		proceed <- true
		c := collector.New(collector.Options{ProbeChecks: []func() []health.Problem{func() []health.Problem {
			<-proceed
			return []health.Problem{local.Problemf("a").WithPublic("full"), local.Problemf("b").WithPublic("full"), shared.Problemf("private")}
		}}})
		for range 2 {
			if got := c.Public(); !slices.Equal(got, []string{"full"}) {
				t.Errorf("got %q", got)
			}
		}
	})
}

func TestThrottleReusesOnlyCostlyResults(t *testing.T) {
	t.Parallel()
	for cost, want := range map[time.Duration]int{time.Millisecond: 60, 100 * time.Millisecond: 3} {
		synctest.Test(t, func(t *testing.T) {
			runs := 0
			check := collector.Throttle(health.Infallible(func() []health.Problem {
				runs++
				time.Sleep(cost)
				return shared.Problems("a")
			}))
			for range 60 {
				if got := healthtest.Lines(t, check); len(got) != 1 {
					t.Errorf("got %q", got)
				}
				time.Sleep(time.Second)
			}
			if runs != want {
				t.Errorf("a check of %s ran %d times in a minute, want %d", cost, runs, want)
			}
		})
	}
}
