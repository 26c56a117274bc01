//go:build faults || long_faults

package faults

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// killSeed is a seed with which killAnybody kills each node at least once, and at some point leaves the cluster without a quorum.
const killSeed = 1

// endings lists the scenarios in which TestKilled stops or kills nodes. The list omits the scenario that kills only the leader.
var endings = []struct {
	name   string
	expect trial.Expectation
	end    func(testing.TB, *cluster.Cluster, *trial.Trial)
}{
	{"rolling restart", trial.NoFailure, rollingRestart},
	{"follower", trial.NoFailure, killFollower},
	{"two at once", trial.Trouble, killTwo},
	{"all at once", trial.Trouble, killAll},
	{"anybody, at any time", trial.Trouble, killAnybody},
	{"leader, asked to stop", trial.NoFailure, termLeader},
}

// TestKilled stops or kills nodes under load. It runs each scenario from the list "endings". Each scenario specifies whether requests may
// fail.
func TestKilled(t *testing.T) {
	parallel(t)
	for _, e := range endings {
		t.Run(e.name, func(t *testing.T) {
			long.Subtests(t, "follower", "two_at_once", "leader,_asked_to_stop")
			t.Parallel()
			c, tr := trial.Start(t, cluster.Options{})
			e.end(t, c, tr)
			tr.Verify(e.expect)
		})
	}
}

func BenchmarkLimitKilled(b *testing.B) {
	for _, e := range endings {
		if e.expect != trial.NoFailure {
			continue
		}
		b.Run(e.name, func(b *testing.B) {
			trial.LimitGaps(b, func(t testing.TB) load.Gaps {
				c, tr := trial.Start(t, cluster.Options{})
				e.end(t, c, tr)
				tr.Verify(e.expect)
				return tr.Gaps()
			})
		})
	}
}

// termLeader stops the leader with SIGTERM, so that it transfers its leadership first.
func termLeader(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	for range 2 {
		must(t, c.AwaitReady(trial.Context(t)))
		leader := c.Nodes[c.MustLeader(t)]
		tr.Inject(func() error { return leader.Term(await.Timeout) })
		tr.AwaitProgress()
		hold(time.Second)
		must(t, leader.Start())
	}
}

// rollingRestart restarts one node after the other, as for an upgrade. Before each restart, it waits until all nodes are ready.
func rollingRestart(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	for _, n := range c.Nodes {
		must(t, c.AwaitReady(trial.Context(t)))
		tr.Inject(func() error { return n.Term(await.Timeout) })
		must(t, n.Start())
		tr.AwaitProgress()
	}
}

func killFollower(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	for range 2 {
		must(t, c.AwaitReady(trial.Context(t)))
		follower := c.Nodes[c.Follower(t)]
		tr.Inject(follower.Kill9)
		tr.AwaitProgress()
		hold(time.Second)
		must(t, follower.Start())
	}
}

func killTwo(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	two := others(c, c.Follower(t))
	tr.Inject(func() error { return kill(c, two...) })
	hold(3 * time.Second)
	restart(t, c, two...)
}

func killAll(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	tr.Inject(func() error { return kill(c, every(c)...) })
	hold(time.Second)
	restart(t, c, every(c)...)
}

// killAnybody kills and starts random nodes without waiting for the cluster to recover. It may kill a node that is still
// starting, and it continues even if the quorum is lost.
func killAnybody(t testing.TB, c *cluster.Cluster, tr *trial.Trial) {
	defer tr.Load.Burst()()
	tr.AwaitProgress()
	random := rand.New(rand.NewPCG(killSeed, killSeed))
	for range 6 {
		if n := c.Nodes[random.IntN(len(c.Nodes))]; n.Running() {
			t.Log("killing", n.ID)
			must(t, n.Kill9())
		}
		hold(time.Duration(random.IntN(1000)) * time.Millisecond)
		if n := c.Nodes[random.IntN(len(c.Nodes))]; !n.Running() {
			t.Log("starting", n.ID)
			must(t, n.Start())
		}
	}
	for _, n := range c.Nodes {
		if !n.Running() {
			must(t, n.Start())
		}
	}
}
