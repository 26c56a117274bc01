package cluster_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// clocks holds the offset of each node's clock from real time.
type clocks [3]atomic.Int64

func (c *clocks) set(i int, off time.Duration) { c[i].Store(int64(off)) }

// adjust gives node i its clock. It also makes the first node win the first election, by giving the other nodes a longer heartbeat timeout.
func (c *clocks) adjust(i int, o *cluster.Options) {
	o.Wall = func() time.Time { return time.Now().Add(time.Duration(c[i].Load())) }
	o.StatusInterval = 20 * time.Millisecond
	if i > 0 {
		o.HeartbeatTimeout = 2 * time.Second
	}
}

// ahead writes through a node and returns how far replicated time is ahead of real time.
func ahead(t *testing.T, n *cluster.Node) time.Duration {
	t.Helper()
	mustPropose(t, n, put("a", "1"))
	view, err := n.View(within(t, 10*time.Second), cluster.Linearizable, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	return time.Until(time.UnixMilli(int64(view.TimeMs)))
}

// awaitWarning waits until the status of the cluster has a warning with all texts.
func awaitWarning(t *testing.T, c *clustertest.Cluster, texts ...string) {
	t.Helper()
	c.Await(fmt.Sprintf("a warning with %q", texts), func() string {
		o, err := c.Node(0).Overview(t.Context())
		if err != nil {
			return err.Error()
		}
		if slices.ContainsFunc(o.Warnings, func(w string) bool {
			return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(w, text) })
		}) {
			return ""
		}
		return fmt.Sprintf("%q", o.Warnings)
	})
}

// Replicated time stays correct while the leader has a wrong clock. The node with that clock leads at the start, after a leadership
// transfer, and after a restart of all nodes. Its clock also jumps while it leads.
func TestWrongClock(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		const wrong = 0
		var off clocks
		var log output.Buffer
		off.set(wrong, 10*time.Minute)
		c := clustertest.Start(t, clustertest.Options{Adjust: off.adjust, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		check := func(when string) {
			t.Helper()
			for i := range c.Len() {
				if got := ahead(t, c.Node(i)); got.Abs() > time.Second {
					t.Errorf("%s: replicated time is %v ahead", when, got)
				}
				if got := time.Until(time.UnixMilli(int64(c.Node(i).NowMs()))); got.Abs() > time.Second {
					t.Errorf("%s: the estimate of %s is %v ahead", when, clustertest.ID(i), got)
				}
			}
		}
		check("new cluster")
		awaitWarning(t, c, clustertest.ID(wrong)+": ", "by 10m0s", "NTP")
		for _, i := range []int{1, wrong} {
			if err := c.Node(c.Leader()).Transfer(within(t, 10*time.Second), clustertest.ID(i)); err != nil {
				t.Fatal(err)
			}
			check(clustertest.ID(i) + " leads")
		}
		off.set(wrong, time.Hour)
		check("jump ahead")
		off.set(wrong, -24*time.Hour)
		check("jump back")
		awaitWarning(t, c, clustertest.ID(wrong)+": ", "by -24h0m0s", "NTP")
		if lines := strings.Count(log.String(), "NTP"); lines != 1 {
			t.Errorf("%d lines of the log warn of one wrong clock", lines)
		}

		if f, err := c.Node(wrong).Stats(); err != nil || (f.ClockDifference+24*time.Hour).Abs() > time.Second {
			t.Errorf("the clock of %s is a day behind; the metric is %v, %v", clustertest.ID(wrong), f.ClockDifference, err)
		}

		off.set(wrong, 10*time.Minute)
		for i := range c.Len() {
			c.StopNode(i)
		}
		c.StartAll()
		c.WaitReady()
		check("restart of all nodes")
		awaitProblems(t, c, 0, "clock-wrong")
		off.set(wrong, 0)
		awaitProblems(t, c, 0, "-clock-wrong")
	})
}

// A single node has only its own clock. If that clock runs ahead and is then corrected, replicated time stays ahead. The
// status warns about this until the clock has caught up.
func TestClockOfSingleNode(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var off clocks
		off.set(0, time.Hour)
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: off.adjust})
		if got := ahead(t, c.Node(0)); (got - time.Hour).Abs() > time.Second {
			t.Errorf("replicated time is %v ahead, the node's clock an hour", got)
		}
		off.set(0, 0)
		awaitWarning(t, c, "the cluster's time is", "ahead", "floeberg cluster time update")
		if got := ahead(t, c.Node(0)); (got - time.Hour).Abs() > time.Minute {
			t.Errorf("replicated time went back: it is %v ahead", got)
		}
		off.set(0, time.Hour)
		c.Await("the end of the warning", func() string {
			if o, err := c.Node(0).Overview(t.Context()); err != nil || len(o.Warnings) > 0 {
				return fmt.Sprint(o.Warnings, err)
			}
			return ""
		})
	})
}
