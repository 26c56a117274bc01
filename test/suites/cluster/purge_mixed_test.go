//go:build upgrades

package cluster_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// dropHeld creates a table and drops it with a purge. It waits until the purge blocks on reading the table's manifest list.
func (l *purgeLake) dropHeld(c *client.Client, name string) {
	l.t.Helper()
	l.create(c, name)
	l.hold()
	before := l.proxy.Met()
	must.Do(l.t, c, http.StatusNoContent, purgeRequest(c, l.ns, name))
	await.True(l.t, "the purge of "+name+" to begin", func() bool { return l.proxy.Met() > before })
}

// Beside the last release, each version finishes the purges that the other version began.
func TestPurgesInAMixedCluster(t *testing.T) {
	t.Parallel()
	l := newPurgeLake(t)
	s := start(t, cluster.Options{Binary: cluster.LastRelease.MustBinary(t), Warehouse: purgeLakeRoot, S3: l.s3, PurgeAtOnce: true})
	upgrade := func(n *cluster.Node) {
		if n.Running() {
			l.must(n.Term(await.Timeout))
		}
		n.Binary = ""
		l.must(n.Start())
		l.must(s.AwaitReady(within(t, await.Timeout)))
	}
	// stop stops a node, and then unblocks the purges on the other nodes.
	stop := func(n *cluster.Node) {
		l.must(n.Term(await.Timeout))
		l.proxy.Down() // ends the reads that wait
		l.proxy.Set()
		l.proxy.Up(t)
	}
	l.create(s.Client(), "stays")

	upgrade(s.Nodes[0])
	l.dropHeld(s.At(0), "of_this_program")
	stop(s.Nodes[0])
	l.wantPurged(s.But(0))

	upgrade(s.Nodes[0])
	upgrade(s.Nodes[1])
	l.dropFailing(s.At(2), "failed")
	l.dropHeld(s.At(2), "of_the_release")
	stop(s.Nodes[2])
	l.wantPurged(s.But(2))
}
