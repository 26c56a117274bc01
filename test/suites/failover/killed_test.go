package failover

import (
	"flag"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

var kills = flag.Int("kills", 8, "how often the leader is killed")

// TestLeaderKilled kills the leader again and again while clients commit, load, create and drop
// through all nodes. A client retries with the next node and the same Idempotency-Key, and only
// if a connection is refused or breaks. No request may fail, and a consumer of the feed gets each change once.
func TestLeaderKilled(t *testing.T) {
	parallel(t)
	killLeader(t)
}

func BenchmarkLimitLeaderKilled(b *testing.B) { trial.LimitGaps(b, killLeader) }

func killLeader(t testing.TB) load.Gaps {
	c, tr := trial.Start(t, cluster.Options{})
	verifyFeed := tr.Follow()
	killLeaders(t, c, tr, *kills)
	tr.Verify(trial.NoFailure)
	verifyFeed()
	if tr.Load.Report().Repeated == 0 {
		t.Error("no kill interrupted a change")
	}
	return tr.Gaps()
}

// killLeaders kills and restarts one leader after the other.
func killLeaders(t testing.TB, c *cluster.Cluster, tr *trial.Trial, count int) {
	for range count {
		// Wait for the previously killed node, so that the cluster keeps its quorum after the next kill.
		must(t, c.AwaitReady(trial.Context(t)))
		victim := c.Nodes[c.MustLeader(t)]
		tr.Inject(victim.Kill9)
		tr.AwaitProgress()
		must(t, victim.Start())
	}
}
