//go:build upgrades

package failover

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// startMixed starts a cluster in which only the first node still runs the last release.
func startMixed(t testing.TB) *cluster.Cluster {
	c := cluster.Start(t, cluster.Options{Binary: cluster.LastRelease.MustBinary(t)})
	for _, node := range c.Nodes[1:] {
		must(t, node.Term(time.Minute))
		node.Binary = ""
		must(t, node.Start())
		must(t, c.AwaitReady(trial.Context(t)))
	}
	return c
}
