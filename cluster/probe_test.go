package cluster_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// readyNodesServe fails the test if a node reports that it is ready, but can't read or write. It returns the ready nodes.
func readyNodesServe(t *testing.T, c *clustertest.Cluster) (ready []int) {
	t.Helper()
	for i := range c.Len() {
		n := c.Node(i)
		if n.Ready() != nil {
			continue
		}
		ready = append(ready, i)
		_, _, failedRead := read(within(t, time.Second), n, cluster.Linearizable, "k")
		_, failedWrite := n.Propose(within(t, time.Second), put("k", n.ID()))
		if err := errors.Join(failedRead, failedWrite); err != nil {
			t.Errorf("%s is ready: %v", n.ID(), err)
		}
	}
	return ready
}

func TestFollowerCannotCallLeader(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader, follower := c.Leader(), c.Follower()
		term := c.Node(leader).Status().Term
		c.Cut(follower, leader)
		time.Sleep(4 * time.Second)
		if ready := readyNodesServe(t, c); len(ready) != 2 {
			t.Errorf("ready: %v", ready)
		}
		for i, want := range map[int]string{leader: "responds to no call", follower: "is the leader, but does not respond to this node"} {
			if got := warnings(t, c.Node(i)); !strings.Contains(got, want) || strings.Contains(got, "there is no leader") {
				t.Errorf("the status on %s must say %q: %s", clustertest.ID(i), want, got)
			}
		}
		time.Sleep(20 * time.Second)
		if now := c.Node(leader).Status().Term; now != term {
			t.Errorf("one follower caused %d elections", now-term)
		}
		awaitProblems(t, c, follower, "leader-unreachable")
		c.Heal(follower)
		c.WaitReady()
		awaitProblems(t, c, follower, "-leader-unreachable")
	})
}

func TestNobodyCanCallLeader(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader := c.Leader()
		c.Cut((leader+1)%3, leader)
		c.Cut((leader+2)%3, leader)
		if _, err := c.Node((leader+1)%3).Propose(within(t, 8*time.Second), put("k", "v")); err != nil {
			t.Fatal(err)
		}
		term := c.Node((leader + 1) % 3).Status().Term
		time.Sleep(30 * time.Second)
		if ready := readyNodesServe(t, c); len(ready) != 2 {
			t.Errorf("ready: %v", ready)
		}
		if now := c.Node(c.Leader()).Status().Term; now != term {
			t.Errorf("%d more elections", now-term)
		}
		// No node can connect to the former leader, but the former leader can still ask the other nodes for the current leader.
		if o, err := c.Node(leader).Overview(t.Context()); err != nil || o.Leader != clustertest.ID(c.Leader()) {
			t.Errorf("the former leader says that %q leads (%v)", o.Leader, err)
		}
	})
}

// A firewall may let existing connections continue, but block new connections. If a node can then read but not write, the node must not report
// that it is ready.
func TestOnlyOpenConnectionsWork(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var closed atomic.Bool
		c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) {
			dial := o.Dial
			o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if closed.Load() {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return dial(ctx, address)
			}
		}})
		time.Sleep(2 * time.Second)
		closed.Store(true)
		time.Sleep(4 * time.Second)
		if ready := readyNodesServe(t, c); len(ready) == 0 {
			t.Error("no node is ready")
		}
		closed.Store(false)
	})
}

// If only the leader can call other nodes, no other node can lead. The leader must then back off from its attempts to transfer leadership.
func TestOnlyLeaderCanCall(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader := c.Leader()
		for from := range 3 {
			for to := range 3 {
				if from != leader && from != to {
					c.Cut(from, to)
				}
			}
		}
		time.Sleep(100 * time.Second)
		term := c.Node(leader).Status().Term
		time.Sleep(40 * time.Second)
		if now := c.Node(leader).Status().Term; now != term {
			t.Errorf("%d more elections", now-term)
		}
		if ready := readyNodesServe(t, c); len(ready) != 1 {
			t.Errorf("ready: %v", ready)
		}
	})
}
