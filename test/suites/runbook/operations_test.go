//go:build faults

package runbook_test

import (
	"os"
	"path/filepath"
	"testing"
)

const operations = "operations.md"

func TestRunbookOneNodeIsDown(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		down := m.Nodes[2]
		m.kill(down)
		m.commit(m.Nodes[:2]...)
		m.awaitWarning(m.Nodes[0], "is unreachable")
		s := m.open(operations, "One node is down")
		s.wantUnfinished()
		s.asRoot(down)
		s.finish()
	})
}

func TestRunbookNoMajority(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		down := m.Nodes[1:]
		m.kill(down...)
		m.awaitWarning(m.Nodes[0], "there is no leader")
		s := m.open(operations, "Quorum is lost")
		s.wantUnfinished()
		s.asRoot(down...)
		s.finish()
	})
}

func TestRunbookDamagedData(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	m.twice(func() {
		damaged := m.Nodes[2]
		m.stop(damaged)
		check(t, os.Truncate(filepath.Join(damaged.Dir, "raft/raft.db"), 0))
		m.start(damaged)
		m.awaitExit(damaged, "the raft log has lost data")
		m.commit(m.Nodes[:2]...)
		m.open(operations, "A node has damaged data").asAdmin()
		s := m.open(operations, "Move a node's data aside")
		s.wantUnfinished()
		s.asRoot(damaged)
		s.finish()
	})
}
