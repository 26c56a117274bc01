package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

const (
	leapAfter = 20 * time.Second
	month     = 30 * 24 * time.Hour
)

// leaping is a test cluster with adjustable clocks.
type leaping struct {
	*clustertest.Cluster
	t   *testing.T
	off clocks
}

func inLeaping(t *testing.T, test func(*testing.T, *leaping)) {
	t.Helper()
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := &leaping{t: t}
		c.Cluster = clustertest.Start(t, clustertest.Options{Adjust: func(i int, o *cluster.Options) {
			c.off.adjust(i, o)
			o.StatusInterval, o.LeapAfter = time.Second, leapAfter
		}})
		test(t, c)
	})
}

// leap sets the clock offset of the given number of nodes, beginning with node 0.
func (c *leaping) leap(nodes int, off time.Duration) {
	for i := range nodes {
		c.off.set(i, off)
	}
}

// wantAfter waits for d, and then checks replicated time on each node. The parameter want is how far replicated time must be ahead of real
// time. The parameter gaps is how many intervals replicated time must have skipped.
func (c *leaping) wantAfter(d, want time.Duration, gaps int) {
	c.t.Helper()
	<-time.After(d)
	for i := range c.Len() {
		got := ahead(c.t, c.Node(i))
		if has := c.Node(i).Time().Gaps; (got-want).Abs() > 10*time.Second || len(has) != gaps {
			c.t.Fatalf("on %s the time is %v ahead with the gaps %v, want %v and %d", clustertest.ID(i), got, has, want, gaps)
		}
	}
}

func (c *leaping) restart(nodes int) {
	for i := range nodes {
		c.StopNode(i)
	}
	for i := range nodes {
		c.StartNode(i)
	}
	c.WaitReady()
}

func TestTimeFollowsOnlyALeapThatLasts(t *testing.T) {
	inLeaping(t, func(t *testing.T, c *leaping) {
		for range 2 {
			c.leap(2, month)
			c.wantAfter(leapAfter*2/3, 0, 0)
			awaitWarning(t, c.Cluster, "the clocks of most voters are 30d ahead", "if that lasts for 20s")
			c.leap(2, 0)
			c.wantAfter(3*time.Second, 0, 0)
		}
		c.leap(2, month)
		c.wantAfter(leapAfter+3*time.Second, month, 1)
		awaitWarning(t, c.Cluster, "has followed a leap of the clocks by 30d")
		awaitProblems(t, c.Cluster, 0, "time-leaped")
		c.leap(2, 0)
		c.wantAfter(15*time.Second, 0, 0)
		awaitProblems(t, c.Cluster, 0, "-time-leaped")
	})
}

// Nodes restart with wrong clocks. The node that stayed up provides the correct time, whichever node leads next.
func TestStartWithWrongClocksBesideARunningNode(t *testing.T) {
	inLeaping(t, func(_ *testing.T, c *leaping) {
		c.leap(2, 2*time.Hour)
		c.restart(2)
		c.wantAfter(0, 0, 0)
	})
}

func TestStartOfAllNodesTakesTheClocks(t *testing.T) {
	inLeaping(t, func(t *testing.T, c *leaping) {
		c.leap(3, month)
		c.restart(3)
		c.wantAfter(0, month, 1)
		if gap := c.Node(0).Time().Gaps[0]; !gap.Off {
			t.Errorf("the gap %+v never counts", gap)
		}
		c.leap(3, 0)
		c.wantAfter(15*time.Second, 0, 0)
	})
}

func TestTimeGoesBackOnlyOnAnOperatorsWord(t *testing.T) {
	inLeaping(t, func(t *testing.T, c *leaping) {
		c.leap(3, -month)
		c.wantAfter(2*leapAfter, 0, 0)
		awaitWarning(t, c.Cluster, "the cluster's time is 30d", "floeberg cluster time update")
		awaitProblems(t, c.Cluster, 0, "time-wrong")
		if f, err := c.Node(1).Stats(); err != nil || (f.TimeAhead-month).Abs() > time.Minute {
			t.Errorf("the metric is %v, %v", f.TimeAhead, err)
		}
		for range 2 {
			if err := c.Node(1).SetTime(within(t, 10*time.Second)); err != nil {
				t.Fatal(err)
			}
			c.wantAfter(0, -month, 0)
		}
		awaitProblems(t, c.Cluster, 0, "-time-wrong")
		c.restart(3)
		c.wantAfter(0, -month, 0)
	})
}

// After a full stop, one node starts long before the others, and later becomes a follower. Its waiting time is part of
// the cluster's downtime, and must not be added to replicated time twice.
func TestNodeThatStartsEarlyIsNotAhead(t *testing.T) {
	inLeaping(t, func(_ *testing.T, c *leaping) {
		for i := range c.Len() {
			c.StopNode(i)
		}
		c.StartNode(2)
		<-time.After(time.Minute)
		c.Node(2).NowMs()
		c.StartNode(0)
		c.WaitReady()
		c.StartNode(1)
		c.WaitReady()
		c.wantRight(2)
	})
}

// An isolated node's time advances while the other nodes are down. After the node reconnects, its time must not be ahead of replicated time.
func TestNodeThatMissesAStartIsNotAhead(t *testing.T) {
	inLeaping(t, func(_ *testing.T, c *leaping) {
		c.StopNode(0)
		c.StopNode(1)
		for i := range 2 {
			c.Cut(i, 2)
			c.Cut(2, i)
		}
		<-time.After(time.Minute)
		c.Node(2).NowMs()
		c.StartNode(0)
		c.StartNode(1)
		c.Leader()
		for i := range c.Len() {
			c.Heal(i)
		}
		c.WaitReady()
		c.wantRight(2)
	})
}

func (c *leaping) wantRight(node int) {
	c.t.Helper()
	ahead(c.t, c.Node(node))
	if got := time.Until(time.UnixMilli(int64(c.Node(node).NowMs()))); got.Abs() > time.Second {
		c.t.Errorf("the time on %s is %v ahead", clustertest.ID(node), got)
	}
}
