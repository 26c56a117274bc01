package cluster_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

// takeImage copies the directory of a node. It returns a function that puts the copy back.
func takeImage(t *testing.T, c *clustertest.Cluster, i int) (putBack func()) {
	t.Helper()
	image := filepath.Join(t.TempDir(), "image")
	c.CopyDir(i, image)
	return func() {
		t.Helper()
		if err := damage.Copy(image, c.Dir(i)); err != nil {
			t.Fatal(err)
		}
	}
}

// Without a leader, the overview advises which nodes to start and which node to recover from. The test reverts all nodes to disk images that
// were taken seconds apart. Two of the nodes have then lost entries, so there is no quorum.
func TestAdviceWithoutALeader(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		identified(c)
		var images []func()
		for _, i := range []int{2, 0, 1} {
			putMany(t, c.Node(0), "k", 3)
			time.Sleep(5 * time.Second)
			images = append(images, takeImage(t, c, i))
		}
		wantAdvice := func(i int, want string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			o, err := c.Node(i).Overview(t.Context())
			text := strings.Join(o.Warnings, "\n")
			if err != nil || o.Leader != "" || o.FailureTolerance != 0 || !strings.Contains(text, want) || strings.Count(text, "start or reconnect") != strings.Count(want, "start or reconnect") {
				t.Errorf("leader %q, tolerance %d, %v; want %q in:\n%s", o.Leader, o.FailureTolerance, err, want, text)
			}
		}
		c.KillNodes(0, 1, 2)
		for _, putBack := range images {
			putBack()
		}
		c.StartNode(1)
		wantAdvice(1, `start or reconnect n1, n3; if they are permanently lost, stop all nodes, run "floeberg cluster recover" on n2,`)
		c.StartAll()
		for i := range c.Len() {
			wantAdvice(i, `too few voters have all their data: stop all nodes, run "floeberg cluster recover" on n2,`)
		}
	})
}

// After a revert to a disk image, the cluster reuses indexes for different entries, even in the same term. Fingerprints must
// tell these entries apart.
func TestFingerprintsTellHistoriesApart(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 1 }})
		identified(c)
		putMany(t, c.Node(0), "k", 3)
		common := c.Node(0).Fingerprint()
		c.StopNode(0)
		putBack := takeImage(t, c, 0)
		start := func() *cluster.Node {
			time.Sleep(time.Second)
			c.StartNode(0)
			awaitReady(c, 0)
			return c.Node(0)
		}
		putMany(t, start(), "abandoned", 3)
		abandoned := c.Node(0).Fingerprint()
		c.StopNode(0)
		putBack()

		n := start()
		check := func(when string) {
			t.Helper()
			if !n.HasApplied(common) || !n.HasApplied(n.Fingerprint()) || n.HasApplied(abandoned) {
				t.Errorf("%s, the node has the common entry: %t, and the abandoned one: %t", when, n.HasApplied(common), n.HasApplied(abandoned))
			}
		}
		check("behind the abandoned history")
		putMany(t, n, "kept", 10)
		if now := n.Fingerprint(); now.Term != abandoned.Term || now.Index <= abandoned.Index {
			t.Fatalf("%+v has not passed %+v in its term", now, abandoned)
		}
		check("ahead of it")
		// If a leader resumes from a memory image, it stays in the same term. Its new entries then differ only in content from the entries that
		// the revert has discarded.
		resumed := n.Fingerprint()
		if resumed.Content += 2; n.HasApplied(resumed) {
			t.Error("the node has another entry of its own term")
		}
		if err := n.Snapshot(); err != nil {
			t.Fatal(err)
		}
		if entries, err := n.Committed(abandoned.Index, 1, 0); err == nil {
			t.Fatalf("the log still has %v", entries)
		}
		check("after the log was cut")
		c.StopNode(0)
		n = start()
		check("after a restart")
	})
}
