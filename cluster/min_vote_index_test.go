package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// Node A was removed while it was down, so it still has the old list of voters. Voter B has since lost its disk and rejoined, but has no log
// entry yet. B must not vote for A, because the log would fork.
func TestRemovedNodeGetsNoVoteFromAnEmptiedOne(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Adjust: quick(3, func(int, *cluster.Options) {})})
		leader := c.Leader()
		removed, emptied := (leader+1)%3, (leader+2)%3
		c.KillNode(removed)
		if err := c.Node(leader).Remove(t.Context(), clustertest.ID(removed)); err != nil {
			t.Fatal(err)
		}
		mustPropose(t, c.Node(leader), put("a", "1"))
		c.EmptyNode(emptied)
		c.StartNode(emptied)
		// Wait until the leader has demoted the emptied node. The node has no entries yet, because the leader sends them only
		// after its next heartbeat.
		for before := c.Node(leader).Status().CommitIndex; c.Node(leader).Status().CommitIndex == before; {
			time.Sleep(time.Millisecond)
		}
		time.Sleep(3 * time.Millisecond)
		c.KillNode(leader)
		c.StartNode(removed)
		time.Sleep(10 * time.Second)
		if s := c.Node(removed).Status(); s.LeaderID != "" {
			t.Fatalf("the removed node has a leader: %+v", s)
		}
		c.StartNode(leader)
		c.Await("the value on the emptied node", func() string { return c.Node(emptied).Status().NotReady })
		if got := mustRead(t, c.Node(emptied), "a"); got != "1" {
			t.Errorf("it reads %q, want 1", got)
		}
	})
}
