package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// While a node is down, raft pauses for up to ten seconds between attempts to replicate to it. When the node is back, the leader must notice
// at once, without waiting for the end of the pause.
func TestReplicationAfterARestart(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		away := c.Follower()
		c.StopNode(away)
		mustPropose(t, c.Node(c.Leader()), put("a", "1"))
		time.Sleep(15 * time.Second) // Raft's pauses reach their longest
		start := time.Now()
		c.StartNode(away)
		c.WaitReady()
		if got := mustRead(t, c.Node(away), "a"); got != "1" {
			t.Errorf("read %q, want 1", got)
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("ready %v after the start", took)
		}
	})
}

// A leadership transfer chooses a running node as the successor.
func TestTransferWithAStoppedNode(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader := c.Leader()
		away, heir := (leader+1)%3, (leader+2)%3
		c.KillNode(away)
		if err := c.Node(leader).Transfer(within(t, 5*time.Second), clustertest.ID(away)); err == nil {
			t.Error("leadership was handed to a node that is away")
		}
		mustPropose(t, c.Node(leader), put("a", "1")) // and writes go on
		c.Node(leader).HandOver(within(t, 5*time.Second))
		c.Await("the other node to lead", func() string { return strings.TrimPrefix(c.Node(heir).Status().State, "Leader") })
		mustPropose(t, c.Node(leader), put("a", "2"))
	})
}
