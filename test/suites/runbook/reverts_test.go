//go:build long_faults

package runbook_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestRunbookOldCopy reverts one node to an old disk image while another node is down. The cluster must warn about the reverted node, and the
// manual's repair must work.
func TestRunbookOldCopy(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		observer, down, old := m.Nodes[0], m.Nodes[1], m.Nodes[2]
		m.stop(old)
		revert := m.copyDisks(old)
		m.start(old)
		m.awaitReady(old)
		m.kill(down)
		m.showProgress(old, observer)
		m.kill(old)
		revert()
		m.start(old)
		m.awaitWarning(observer, "started from an old copy")
		s := m.open(operations, "A node is an old copy")
		s.wantUnfinished()
		s.asRoot(observer, down)
		s.finish()
	})
}

// showProgress makes a new commit. It ensures that the node "to" learns that the node "of" has applied the commit. No other node may be
// running.
func (m *machines) showProgress(of, to *cluster.Node) {
	m.t.Helper()
	m.commit(of, to)
	m.wantLastCommit(of)
	// Restart the node, because nodes exchange their progress when they connect.
	m.stop(of)
	m.start(of)
	m.commit(of, to)
}

// TestRunbookLostChanges reverts a node to an old disk image. That node then forms a quorum with a node that has been down since before the image was
// taken.
func TestRunbookLostChanges(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		holder, old, absent := m.Nodes[0], m.Nodes[1], m.Nodes[2]
		m.kill(absent)
		m.stop(old)
		revert := m.copyDisks(old)
		m.start(old)
		m.commit(holder, old)
		m.wantLastCommit(holder)
		m.stop(holder, old)
		revert()
		m.start(old, absent)
		m.commit(old, absent)
		m.start(holder)
		m.awaitExit(holder, "acknowledged changes")
		m.awaitWarning(old, "acknowledged changes were lost")
		s := m.open(operations, "Acknowledged changes were lost")
		s.wantUnfinished()
		s.asRoot(holder)
		s.asRoot(holder)
		s.finish()
	})
}

// TestRunbookAllMachinesWereReverted reverts all machines to images that were taken at the same time, before a backup.
func TestRunbookAllMachinesWereReverted(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).withBackups().boot()
	m.twice(func() {
		m.backUp()
		m.stop(m.Nodes...)
		revert, inImage := m.copyDisks(m.Nodes...), m.last
		m.start(m.Nodes...)
		m.commit(m.Nodes...)
		m.backUp()
		m.kill(m.Nodes...)
		revert()
		m.last = inImage
		m.start(m.Nodes...)
		m.awaitWarning(m.Nodes[0], "the cluster was reverted")
		s := m.open(operations, "All machines were reverted")
		s.wantUnfinished()
		s.asAdmin()
		s.asAdmin()
		s.finish()
		if status := m.mustRun("floeberg cluster status || true"); strings.Contains(status, "reverted") {
			t.Errorf("the warning stays:\n%s", status)
		}
	})
}

// TestRunbookImagesSecondsApart reverts all machines to images taken at different times. The node with the newest image
// remembers that the others had progressed further.
func TestRunbookImagesSecondsApart(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		first, second, newest := m.Nodes[0], m.Nodes[1], m.Nodes[2]
		m.stop(first, second)
		revertOlder := m.copyDisks(first, second)
		for _, n := range []*cluster.Node{first, second} {
			m.start(n)
			m.showProgress(n, newest)
			m.wantLastCommit(newest)
			m.stop(n)
		}
		m.stop(newest)
		revertOlder()
		m.start(newest)
		m.awaitWarning(newest, "there is no leader")
		m.start(first, second)
		m.awaitWarning(newest, "no leader can be elected")
		m.recoverCluster(m.Nodes)
	})
}

// copyDisks takes images of stopped nodes. The returned function reverts the nodes, which must be stopped again.
func (m *machines) copyDisks(nodes ...*cluster.Node) (revert func()) {
	m.t.Helper()
	for _, n := range nodes {
		m.run("cp", "-a", n.Dir, n.Dir+".image")
	}
	return func() {
		m.t.Helper()
		for _, n := range nodes {
			check(m.t, errors.Join(os.RemoveAll(n.Dir), os.Rename(n.Dir+".image", n.Dir)))
		}
	}
}
