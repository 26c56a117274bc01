package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/damage"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// copyFolder stops a node, copies its directory, and starts the node again. It returns a function that puts the copy back.
func copyFolder(t *testing.T, c *clustertest.Cluster, i int) (putBack func()) {
	t.Helper()
	image := filepath.Join(t.TempDir(), "image")
	c.StopNode(i)
	if err := damage.Copy(c.Dir(i), image); err != nil {
		t.Fatal(err)
	}
	c.StartNode(i)
	awaitReady(c, i)
	return func() {
		t.Helper()
		if err := damage.Copy(image, c.Dir(i)); err != nil {
			t.Fatal(err)
		}
	}
}

func putMany(t *testing.T, n *cluster.Node, name string, count int) {
	t.Helper()
	for i := range count {
		mustPropose(t, n, put(name, fmt.Sprint(i+1)))
	}
}

func awaitAllVote(c *clustertest.Cluster, i int) {
	c.Await("all members to vote", func() string {
		for _, p := range c.Node(i).Status().Peers {
			if !p.Voter {
				return p.ID + " does not"
			}
		}
		return ""
	})
}

func warningsOf(t *testing.T, n *cluster.Node) string {
	t.Helper()
	o, err := n.Overview(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(o.Warnings, "\n")
}

// Node A restarts from an old copy of its data directory. Node B lacks the last changes, but remembers that A was further ahead. A and B elect
// no leader, even after restarts. So nothing is lost when node C, which has the changes, returns.
func TestOldCopyAbstains(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		whole := c.Leader()
		old, observer := (whole+1)%3, (whole+2)%3
		putBack := copyFolder(t, c, old)
		putMany(t, c.Node(whole), "seen", 3)
		time.Sleep(5 * time.Second)
		c.KillNode(observer)
		putMany(t, c.Node(whole), "gold", 5)
		c.KillNodes(whole, old)
		putBack()
		for range 2 {
			c.StartNode(old)
			c.StartNode(observer)
			time.Sleep(5 * time.Second)
			if err := c.Node(old).Ready(); err == nil || !strings.Contains(err.Error(), "old copy") {
				t.Fatalf("the old copy is ready: %v", err)
			}
			if err := c.Node(old).ReadyForReads(); err == nil {
				t.Error("the old copy is ready for stale reads")
			}
			if leader := c.Node(observer).LeaderID(); leader != "" {
				t.Fatalf("%s was elected", leader)
			}
			if text := warningsOf(t, c.Node(observer)); !strings.Contains(text, "old copy") {
				t.Errorf("warnings: %s", text)
			}
			c.KillNodes(old, observer)
		}
		// The node remembers that its data directory is an old copy, even while the peer that detected this is down.
		c.StartNode(old)
		if err := c.Node(old).Ready(); err == nil || !strings.Contains(err.Error(), "old copy") {
			t.Errorf("after a restart: %v", err)
		}
		c.StartAll()
		c.WaitReady()
		if got := mustRead(t, c.Node(old), "gold"); got != "5" {
			t.Errorf("gold is %q, want 5", got)
		}
		awaitAllVote(c, old)
		c.KillNode(whole)
		mustPropose(t, c.Node(old), put("goes on", "1"))
	})
}

// A node is not wrongly suspected of running on an old copy of its data directory. The test covers nodes that have crashed, and a node that
// was replaced by an empty one while a peer was down.
func TestNoFalseOldCopy(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 5})
		identified(c)
		putMany(t, c.Node(0), "a", 5)
		time.Sleep(5 * time.Second)
		c.KillNodes(3, 4)
		if err := damage.Copy(t.TempDir(), c.Dir(4)); err != nil {
			t.Fatal(err)
		}
		c.StartNode(4)
		c.WaitReady()
		awaitAllVote(c, 4)
		for round := range 3 {
			putMany(t, c.Node(0), "a", 5)
			time.Sleep(time.Duration(round) * 1500 * time.Millisecond)
			c.KillNodes(0, 1, 2, 3, 4)
			c.StartAll()
			c.WaitReady()
			time.Sleep(3 * time.Second)
			if text := warningsOf(t, c.Node(0)); text != "" {
				t.Errorf("round %d: %s", round, text)
			}
			for _, p := range c.Node(0).Status().Peers {
				if !p.Voter {
					t.Errorf("round %d: %s has lost its vote", round, p.ID)
				}
			}
		}
	})
}

// Node A restarts from an old copy of its data directory, and node B can't detect this. Together they form a quorum that lacks acknowledged
// changes. Node C has those changes. When C returns, it must stop, whichever side has the longer log or the later term. The changes can then
// be recovered from C's directory.
func TestNodeWithLostChangesStops(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		// elections is the number of terms that only the node with the lost changes has seen. later is the number of
		// changes that the other nodes commit afterwards.
		elections, later int
		snapshot, cutOff bool
	}{
		"the leader's log is longer":         {later: 30},
		"the leader's log is shorter":        {},
		"the leader sends a snapshot":        {later: 30, snapshot: true},
		"the term is used again":             {elections: 1, later: 30},
		"the lost side has a later term":     {elections: 3, later: 30},
		"the node was cut off, and not down": {later: 30, cutOff: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 4 }})
				identified(c)
				time.Sleep(3 * time.Second) // wait for the cluster's initial entries
				whole := c.Leader()
				old, behind := (whole+1)%3, (whole+2)%3
				putBack := copyFolder(t, c, old)
				c.StopNode(behind)
				for range tc.elections {
					leader := c.Leader()
					c.KillNode(leader)
					c.StartNode(leader)
				}
				putMany(t, c.Node(whole), "gold", 10)
				mustRead(t, c.Node(whole), "gold")
				if tc.cutOff {
					c.Isolate(whole)
				} else {
					c.KillNode(whole)
				}
				c.KillNode(old)
				putBack()
				c.StartNode(old)
				c.StartNode(behind)
				mustPropose(t, c.Node(old), put("silver", "0"))
				putMany(t, c.Node(old), "silver", tc.later)
				for _, i := range []int{old, behind} {
					if tc.snapshot {
						if err := c.Node(i).Snapshot(); err != nil {
							t.Fatal(err)
						}
					}
				}
				c.Heal(whole)
				c.StartAll()
				checkStopsForLoss(t, c, whole)

				leader := c.Leader()
				c.StopNode(leader)
				c.StartNode(leader)
				awaitReady(c, old)
				awaitReady(c, behind)
				if text := warningsOf(t, c.Node(behind)); !strings.Contains(text, "ACKNOWLEDGED CHANGES WERE LOST: "+clustertest.ID(whole)) {
					t.Errorf("warnings after a restart of the leader: %s", text)
				}
				awaitProblems(t, c, behind, "changes-lost")
				if err := os.Remove(filepath.Join(c.Dir(whole), "raft", raftstore.StoppedFile)); err != nil {
					t.Fatal(err)
				}
				recoverNode(t, c, whole)
				c.StartNode(whole)
				if got := mustRead(t, c.Node(whole), "gold"); got != "10" {
					t.Errorf("gold is %q in the stopped node's folder, want 10", got)
				}
				awaitProblems(t, c, whole, "-changes-lost")
			})
		})
	}
}

// Nodes with two diverged logs meet, and neither side has a quorum. The advice to the operator must neither blame the network
// nor choose a side by its term.
func TestAdviceForTwoHistories(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		time.Sleep(3 * time.Second) // wait for the cluster's initial entries
		whole := c.Leader()
		old, behind := (whole+1)%3, (whole+2)%3
		putBack := copyFolder(t, c, old)
		c.StopNode(behind)
		putMany(t, c.Node(whole), "gold", 10)
		mustRead(t, c.Node(whole), "gold")
		c.KillNodes(whole, old)
		putBack()
		c.StartNode(old)
		c.StartNode(behind)
		putMany(t, c.Node(behind), "silver", 30)
		c.KillNodes(old, behind)
		c.StartNode(behind)
		c.StartNode(whole)
		c.Await("the advice", func() string {
			if text := warningsOf(t, c.Node(behind)); !strings.Contains(text, "the nodes have different ones") {
				return text
			}
			return ""
		})
	})
}

// The only voter restarts from a copy of its directory that was taken before a second node joined. The voter thus no longer lists
// the second node as a member. The second node must not mistake this for a removal: it must stop, because the voter has lost
// entries.
func TestForgottenNodeStops(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ elections, later int }{
		"the leader's log is longer":     {later: 30},
		"the leader's log is shorter":    {},
		"the lost side has a later term": {elections: 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: 2, Stopped: true, Adjust: func(i int, o *cluster.Options) {
					o.BootstrapExpect, o.Nonvoter = 1, i == 1
					if i == 0 {
						o.Join = nil
					}
				}})
				c.StartNode(0)
				awaitReady(c, 0)
				putBack := copyFolder(t, c, 0)
				for range tc.elections {
					c.KillNode(0)
					c.StartNode(0)
					awaitReady(c, 0)
				}
				c.StartNode(1)
				awaitReady(c, 1)
				putMany(t, c.Node(0), "gold", 10)
				mustRead(t, c.Node(1), "gold")
				c.KillNodes(0, 1)
				putBack()
				c.StartNode(0)
				awaitReady(c, 0)
				putMany(t, c.Node(0), "silver", tc.later)
				c.StartNode(1)
				checkStopsForLoss(t, c, 1)
			})
		})
	}
}

// checkStopsForLoss checks that node i stops permanently with ErrLostChanges. The node must serve no read, neither before it stops nor
// afterwards.
func checkStopsForLoss(t *testing.T, c *clustertest.Cluster, i int) {
	t.Helper()
	n := c.Node(i)
	for stopped, tries := false, 0; !stopped; tries++ {
		if tries > 500 {
			t.Fatalf("%s still runs: %+v", clustertest.ID(i), n.Status())
		}
		stopped = c.Halted(i) != nil
		if _, _, err := read(within(t, 20*time.Millisecond), n, cluster.Linearizable, "gold"); err == nil || n.Ready() == nil {
			t.Fatalf("%s serves its own history: read: %v, ready: %v", clustertest.ID(i), err, n.Ready())
		}
	}
	if err := c.Halted(i); !errors.Is(err, cluster.ErrLostChanges) {
		t.Errorf("it stops with %v", err)
	}
	c.StopNode(i)
	err := c.TryStartNode(i)
	if !errors.Is(err, cluster.ErrStopped) || !strings.Contains(err.Error(), "only copy") || strings.Contains(err.Error(), "cluster remove") {
		t.Fatalf("next start: %v", err)
	}
}

// A cluster is recovered while node A of the old cluster still runs. Node B is emptied and joins the recovered cluster. A remembers that B's
// log was further ahead. B must not conclude from this that it runs on an old copy of its data directory.
func TestOldClusterDoesNotMarkRecoveredNodesAsOldCopies(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		putMany(t, c.Node(0), "a", 5)
		time.Sleep(5 * time.Second)
		c.KillNodes(0, 1)
		recoverNode(t, c, 0, 1)
		c.EmptyNode(1)
		c.StartNode(0)
		c.StartNode(1)
		time.Sleep(10 * time.Second)
		c.StopNode(2)
		c.WaitReady()
		if c.Node(0).ClusterID() != c.Node(1).ClusterID() {
			t.Errorf("the emptied node is in cluster %s", c.Node(1).ClusterID())
		}
	})
}
