//go:build long_upgrades

package cluster_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestNodeByNodeFromAnOlderRelease upgrades one node after the other under load, although the manual says to stop all nodes. Requests may be
// refused, but the upgrade must end by itself and lose nothing. In between, first an old node leads, and then an upgraded one.
func TestNodeByNodeFromAnOlderRelease(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for _, release := range []cluster.Release{cluster.SixthRelease, cluster.EighthRelease} {
		t.Run(release.Number, func(t *testing.T) {
			t.Parallel()
			upgradeNodeByNode(t, release)
		})
	}
}

func upgradeNodeByNode(t *testing.T, release cluster.Release) {
	currentBinary(t) // build it now, so that no node waits for the build
	s := start(t, cluster.Options{Binary: release.MustBinary(t)})
	m := newOldCatalog(t, s, release)
	m.change()
	repair := m.leavePurge()
	tr := trial.New(t, s, s.Client(), load.Options{})
	tr.Go(s.Client(), trial.Workers/2)
	upgrade := func(n *cluster.Node) {
		tr.Inject(func() error { return n.Term(await.Timeout) })
		n.Binary = ""
		noErrors(t, n.Start())
		awaitCluster(t, s)
	}

	for i, leader := range []string{"n3", "n1"} {
		upgrade(s.Nodes[i])
		await.True(t, leader+" to lead", func() bool {
			floeberg(t, s.Nodes[i].URL, "cluster", "transfer", leader)
			return s.Nodes[s.MustLeader(t)].ID == leader
		})
		wantChangesRefused(t, s, i, m.ns, "kept")
		m.check()
	}
	upgrade(s.Nodes[2])
	repair()
	awaitWritable(t, s)
	tr.Verify(trial.Trouble)
	m.check()
	m.checkPast()
	m.work()
}
