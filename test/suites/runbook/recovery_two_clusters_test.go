//go:build long_faults

package runbook_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func TestRunbookTwoClusters(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		recovered, old := m.split()
		m.commit(recovered)
		s := m.open(operations, "Two clusters after a recovery")
		s.wantUnfinished()
		s.asRoot(old...)
		s.asRoot(old...)
		s.finish()
	})
}

func TestRunbookKeepTheOldCluster(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		recovered, old := m.split()
		m.called = old
		s := m.open(operations, "Keep the old cluster after a recovery")
		s.wantUnfinished()
		s.asRoot(recovered)
		s.asAdmin()
		s.asRoot(recovered)
		s.finish()
	})
}

// split recovers a cluster from one node, and then starts the two others with their old data.
func (m *machines) split() (recovered *cluster.Node, old []*cluster.Node) {
	m.t.Helper()
	recovered, old = m.Nodes[0], m.Nodes[1:]
	m.wantLastCommit(recovered)
	m.kill(old...)
	s := m.open(operations, "Most machines are lost")
	s.asRoot(recovered)
	s.asRoot(recovered)
	m.awaitReady(recovered)
	m.start(old...)
	m.awaitWarning(recovered, "another cluster")
	m.awaitWarning(old[0], "takes no changes")
	return recovered, old
}
