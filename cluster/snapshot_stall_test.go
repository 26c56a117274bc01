package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// The leader falls silent in the middle of a snapshot, and its connection stays open. The receiver's vote is needed.
// In some runs, a second attempt of the leader reaches the receiver when that is a candidate already.
func TestElectionAfterAStalledSnapshot(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 4 }})
		identified(c)
		leader := c.Leader()
		receiver, other := (leader+1)%3, (leader+2)%3
		// A hanging disk lets the snapshot's request arrive, and leaves its content in the network.
		c.HangDisk(receiver)
		putMany(t, c.Node(leader), "a", 100)
		if err := c.Node(leader).Snapshot(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		c.Isolate(leader)
		c.HealDisk(receiver)
		c.Await("a new leader", func() string {
			if !c.Node(other).Leads() && !c.Node(receiver).Leads() {
				return "there is none"
			}
			return ""
		})
		if got := mustRead(t, c.Node(other), "a"); got != "100" {
			t.Errorf("read %q, want 100", got)
		}
	})
}
