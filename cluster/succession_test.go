package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// awaitSuccessor waits until each of the given nodes knows a successor cluster.
func awaitSuccessor(c *clustertest.Cluster, nodes ...int) {
	c.Await("a successor", func() string {
		for _, i := range nodes {
			if c.Node(i).Successor() == "" {
				return clustertest.ID(i) + " knows none"
			}
		}
		return ""
	})
}

// keepOldCluster waits until node i knows a successor cluster, and then calls Keep on that node.
func keepOldCluster(t *testing.T, c *clustertest.Cluster, i int) {
	t.Helper()
	awaitSuccessor(c, i)
	if err := c.Node(i).Keep(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// The old quorum returns after a recovery, and must stop accepting changes. The recovered node has no gossip, so the two
// clusters find each other only through calls.
func TestPredecessorStopsTakingChanges(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		const far = 2
		old, recovered := []int{0, 1}, false
		c := clustertest.Start(t, clustertest.Options{Adjust: func(i int, o *cluster.Options) {
			if recovered && i == far {
				o.GossipListen, o.Join, o.BootstrapExpect = "", nil, 1
			}
		}})
		identified(c)
		mustPropose(t, c.Node(0), put("common", "1"))
		mustRead(t, c.Node(far), "common")
		oldID := c.Node(0).ClusterID()
		c.KillNodes(0, 1, far)
		recoverNode(t, c, far)
		recovered = true
		c.StartNode(far)
		awaitReady(c, far)
		newID := c.Node(far).ClusterID()
		if text := warningsOf(t, c.Node(far)); strings.Contains(text, "another cluster") {
			t.Errorf("a warning before the old cluster has returned: %s", text)
		}

		startOld := func() {
			t.Helper()
			for _, i := range old {
				c.StartNode(i)
			}
			for _, i := range old {
				awaitReady(c, i)
			}
		}
		wantRefusals := func() {
			t.Helper()
			for _, i := range old {
				_, err := c.Node(i).Propose(t.Context(), put("home", "1"))
				if !errors.Is(err, cluster.ErrSuperseded) || !errors.Is(err, cluster.ErrUnavailable) {
					t.Fatalf("a change on %s: %v", clustertest.ID(i), err)
				}
				if got := mustRead(t, c.Node(i), "common") + mustRead(t, c.Node(i), "home"); got != "1" {
					t.Errorf("%s reads %q", clustertest.ID(i), got)
				}
				if text := warningsOf(t, c.Node(i)); !strings.Contains(text, newID) || !strings.Contains(text, "floeberg cluster keep") {
					t.Errorf("the warnings of %s: %s", clustertest.ID(i), text)
				}
			}
		}
		startOld()
		wantRefusals()
		mustPropose(t, c.Node(far), put("far", "1"))
		if text := warningsOf(t, c.Node(far)); !strings.Contains(text, "another cluster responds here: cluster "+oldID) {
			t.Errorf("the warnings of the successor: %s", text)
		}
		awaitProblems(t, c, far, "other-cluster")
		awaitProblems(t, c, 0, "cluster-superseded")

		time.Sleep(5 * time.Second)
		c.KillNodes(0, 1, far)
		startOld()
		wantRefusals()

		keepOldCluster(t, c, 1)
		mustPropose(t, c.Node(0), put("home", "1"))
		c.StartNode(far)
		time.Sleep(5 * time.Second)
		mustPropose(t, c.Node(1), put("home", "2"))
		if text := warningsOf(t, c.Node(0)); strings.Contains(text, "takes no changes") {
			t.Errorf("the warnings of the kept cluster: %s", text)
		}

		c.KillNodes(old...)
		time.Sleep(2 * time.Minute)
		awaitProblems(t, c, far, "-other-cluster")
		if hosts := c.Node(far).Predecessors(); len(hosts) > 0 {
			t.Errorf("the successor still warns of %q", hosts)
		}
	})
}

// An unrelated cluster does not make this cluster refuse changes, even if it runs at the address of a member.
func TestUnrelatedClusterIsNoSuccessor(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		c.StopNode(2)
		other := clustertest.Start(t, clustertest.Options{Nodes: 1, Network: c.Network, Stopped: true})
		other.Place(0, c.Places()[2])
		other.StartAll()
		other.WaitReady()
		time.Sleep(5 * time.Second)
		mustPropose(t, c.Node(0), put("k", "1"))
		if successor, hosts := c.Node(0).Successor(), other.Node(0).Predecessors(); successor != "" || len(hosts) > 0 {
			t.Errorf("successor %q, predecessors %q", successor, hosts)
		}
	})
}
