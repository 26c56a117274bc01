package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// Three of four voters are running. The voter with the longest log was just promoted. Another voter has missed that promotion,
// but must still vote for the promoted node.
func TestVoterThatMissedAPromotionElectsTheNewVoter(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 4, Adjust: quick(4, func(int, *cluster.Options) {})})
		leader := c.Leader()
		behind, promoted, third := (leader+1)%4, (leader+2)%4, (leader+3)%4
		if err := c.Node(leader).Demote(t.Context(), clustertest.ID(promoted)); err != nil {
			t.Fatal(err)
		}
		if err := c.Node(behind).CatchUp(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.KillNode(behind)
		if err := c.Node(leader).Promote(t.Context(), clustertest.ID(promoted)); err != nil {
			t.Fatal(err)
		}
		mustPropose(t, c.Node(leader), put("a", "1"))
		c.KillNode(third)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.Node(leader).Propose(ctx, put("b", "1")); err == nil {
			t.Fatal("two of four voters have committed a change")
		}
		c.KillNode(leader)
		c.StartNode(behind)
		c.StartNode(third)
		c.Await("a leader of the three", func() string { return c.Node(behind).Status().NotReady })
		if got := mustRead(t, c.Node(behind), "a"); got != "1" {
			t.Errorf("it reads %q, want 1", got)
		}
	})
}
