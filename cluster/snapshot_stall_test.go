package cluster_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// An election must succeed after the leader stalls in the middle of sending a snapshot. The leader's connection stays open, and the election
// needs the vote of the snapshot's receiver. In some runs, the leader sends the snapshot again after the receiver has become a candidate.
func TestElectionAfterAStalledSnapshot(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 4 }})
		identified(c)
		leader := c.Leader()
		receiver, other := (leader+1)%3, (leader+2)%3
		// With a hanging disk, the receiver accepts the snapshot request but does not read the snapshot's data from the connection.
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
