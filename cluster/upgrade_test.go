package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

const (
	older = command.OldestWritten
	newer = older + 1
)

func tooOld(node string) string {
	return fmt.Sprintf("%s knows command versions up to %d: upgrade it", node, older)
}

// binaries holds, for each node, the newest command version that its binary supports.
type binaries []atomic.Uint32

func (p binaries) options() clustertest.Options {
	return clustertest.Options{Nodes: len(p), NewestCommand: func(i int) uint32 { return p[i].Load() }}
}

// replace restarts a node with another binary.
func (p binaries) replace(c *clustertest.Cluster, i int, version uint32) {
	c.StopNode(i)
	p[i].Store(version)
	c.StartNode(i)
	c.WaitReady()
}

// awaitWaits waits until the leader reports why it does not raise the command version.
func awaitWaits(t *testing.T, c *clustertest.Cluster, what string) {
	t.Helper()
	c.Await("the leader to wait for "+what, func() string {
		for i := range c.Len() {
			if n := c.Node(i); n != nil && strings.Contains(warnings(t, n), what) {
				return ""
			}
		}
		return "the leader warns: " + warnings(t, c.Node(c.Leader()))
	})
}

func warnings(t *testing.T, n *cluster.Node) string {
	t.Helper()
	o, err := n.Overview(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(o.Warnings, "; ")
}

func awaitVersion(c *clustertest.Cluster, version uint32) {
	c.Await(fmt.Sprintf("command version %d on all nodes", version), func() string {
		for i := range c.Len() {
			if n := c.Node(i); n != nil && n.Status().CommandVersion != version {
				return fmt.Sprintf("%s has %d", clustertest.ID(i), n.Status().CommandVersion)
			}
		}
		return ""
	})
}

// The command version does not change while any member has the older binary, even if that member is stopped. During this time each
// node can be downgraded. The version is raised after the last node is upgraded.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 3)
		for i := range p {
			p[i].Store(older)
		}
		c := clustertest.Start(t, p.options())
		write := func(key string) {
			t.Helper()
			res, err := c.Node(c.Leader()).Propose(t.Context(), put(key, "1"))
			if err != nil || res.Outcome != command.Applied {
				t.Fatalf("%s: %+v, %v", key, res, err)
			}
		}
		write("a")
		p.replace(c, 0, newer)
		p.replace(c, 0, older)
		p.replace(c, 0, newer)
		p.replace(c, 1, newer)
		p.replace(c, 2, older) // so that another node leads
		awaitWaits(t, c, tooOld("n3"))
		write("b")
		c.StopNode(2)
		// For a stopped node, the leader uses the version that the node last gossiped.
		awaitWaits(t, c, tooOld("n3"))
		awaitVersion(c, older)
		p[2].Store(newer)
		c.StartNode(2)
		c.WaitReady()
		awaitVersion(c, newer)
		write("c")

		// An older binary refuses to start on data with a newer command version. It normally finds that version in the state. If the state is
		// missing or behind, it finds the version in the log.
		for _, want := range []error{fsm.ErrNewerCommands, cluster.ErrTooOld} {
			i := c.Follower()
			c.StopNode(i)
			if errors.Is(want, cluster.ErrTooOld) {
				if err := os.RemoveAll(filepath.Join(c.Dir(i), "state")); err != nil {
					t.Fatal(err)
				}
			}
			p[i].Store(older)
			err := c.TryStartNode(i)
			if !errors.Is(err, want) || !strings.Contains(err.Error(), fmt.Sprint("version ", newer)) || strings.Contains(err.Error(), "\n") {
				t.Errorf("an older program on a newer folder: %v; want %v", err, want)
			}
			p[i].Store(newer)
			c.StartNode(i)
			c.WaitReady()
		}
		awaitVersion(c, newer)
	})
}

// A member is down, and the leader has never seen it. The leader does not raise the command version, because that member's version is unknown.
func TestUpgradeWithAStoppedNode(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 3)
		for i := range p {
			p[i].Store(older)
		}
		c := clustertest.Start(t, p.options())
		for i := range p {
			c.StopNode(i)
			p[i].Store(newer)
		}
		c.StartNode(0)
		c.StartNode(1)
		awaitWaits(t, c, "n3 is down")
		awaitVersion(c, older)
		c.StartNode(2)
		c.WaitReady()
		awaitVersion(c, newer)
	})
}

// A new cluster uses the newest version that all its nodes know.
func TestVersionOfANewCluster(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 3)
		for i, version := range []uint32{newer, newer + 1, newer + 2} {
			p[i].Store(version)
		}
		c := clustertest.Start(t, p.options())
		awaitVersion(c, newer)
	})
}

// manualOn returns cluster options that set ManualUpgrade on the given nodes.
func (p binaries) manualOn(nodes ...int) clustertest.Options {
	opts := p.options()
	opts.Adjust = func(i int, o *cluster.Options) { o.ManualUpgrade = slices.Contains(nodes, i) }
	return opts
}

func TestNewClusterWithManualUpgrade(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, make(binaries, 3).manualOn(0, 1, 2))
		awaitVersion(c, command.NewestVersion)
	})
}

// One node with ManualUpgrade is enough to keep the command version unchanged. This holds while the node follows, leads or is down, and after
// a crash of all nodes. FinishUpgrade needs a response from all members, and can be repeated.
func TestManualUpgrade(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 3)
		for i := range p {
			p[i].Store(older)
		}
		c := clustertest.Start(t, p.manualOn(2))
		held := func(reason string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			awaitWaits(t, c, reason)
			awaitVersion(c, older)
		}
		refused := func(reason string) {
			t.Helper()
			if _, err := c.Node(0).FinishUpgrade(t.Context()); !errors.Is(err, cluster.ErrRefused) || !strings.Contains(err.Error(), reason) {
				t.Errorf("FinishUpgrade: %v; want a refusal with %q", err, reason)
			}
		}
		const waits = `waits for "floeberg cluster upgrade finish", because --upgrade is manual on n3;`
		p.replace(c, 0, newer)
		refused(tooOld("n2") + "; " + tooOld("n3"))
		p.replace(c, 1, newer)
		p.replace(c, 2, newer)
		for _, leader := range []int{2, 1} {
			if err := c.Node(0).Transfer(t.Context(), clustertest.ID(leader)); err != nil {
				t.Fatal(err)
			}
			held(waits)
		}
		c.KillNode(2)
		held(waits)
		refused("n3 does not respond")
		c.KillNodes(0, 1)
		c.StartNode(0)
		c.StartNode(1)
		held("n3 is down")
		c.StartNode(2)
		c.WaitReady()
		held(waits)

		finish := func(i int) {
			t.Helper()
			if version, err := c.Node(i).FinishUpgrade(t.Context()); err != nil || version != newer {
				t.Fatalf("FinishUpgrade: version %d, %v", version, err)
			}
		}
		awaitProblems(t, c, 0, "upgrade-pending")
		finish(c.Follower())
		if text := warnings(t, c.Node(0)); strings.Contains(text, "command version") {
			t.Errorf("after the upgrade: %s", text)
		}
		c.StopNode(c.Follower())
		finish(c.Leader())
		awaitVersion(c, newer)
	})
}

// A node with ManualUpgrade and an empty disk joins a cluster at any command version that its binary supports.
func TestManualUpgradeWithANewDisk(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, make(binaries, 3).manualOn(0, 1, 2))
		awaitVersion(c, command.NewestVersion)
		i := c.Follower()
		c.StopNode(i)
		if err := os.RemoveAll(c.Dir(i)); err != nil {
			t.Fatal(err)
		}
		c.StartNode(i)
		c.WaitReady()
		awaitVersion(c, command.NewestVersion)
	})
}

// The command version is not raised until nonvoters support it too. A node that does not support the version in use can't join.
func TestUpgradeWithNonvoters(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 2)
		for i := range p {
			p[i].Store(older)
		}
		opts := p.options()
		opts.Stopped = true
		opts.Adjust = quick(1, func(i int, o *cluster.Options) { o.Nonvoter = i == 1 })
		c := clustertest.Start(t, opts)
		c.StartNode(0)
		c.WaitReady()
		c.StartNode(1)
		c.WaitReady()
		p.replace(c, 0, newer)
		awaitWaits(t, c, tooOld("n2"))
		if err := c.Node(0).Remove(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		c.StopNode(1)
		awaitVersion(c, newer)
		for _, name := range []string{"raft", "state"} {
			if err := os.RemoveAll(filepath.Join(c.Dir(1), name)); err != nil {
				t.Fatal(err)
			}
		}
		c.StartNode(1)
		c.Await("the refusal of a program that is too old", func() string {
			err := c.Node(1).Join(within(t, 100*time.Millisecond), []string{c.GossipAddress(0)})
			if err == nil {
				t.Fatal("it was let in")
			}
			if !strings.Contains(err.Error(), fmt.Sprintf("too old: the cluster uses command version %d, and it knows up to %d", newer, older)) {
				return err.Error()
			}
			return ""
		})
		c.StopNode(1)
		p[1].Store(newer)
		c.StartNode(1)
		c.WaitReady()
		awaitVersion(c, newer)
	})
}
