package cluster_test

import (
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// hookedMachine calls functions after each batch and after each restore.
type hookedMachine struct {
	*fsm.Machine
	applied, restored func()
}

func (m hookedMachine) ApplyBatch(logs []*raft.Log) []any {
	defer m.applied()
	return m.Machine.ApplyBatch(logs)
}

func (m hookedMachine) Restore(snapshot io.ReadCloser) error {
	defer m.restored()
	return m.Machine.Restore(snapshot)
}

// After a start, raft delivers entries that the state already contains. A snapshot taken meanwhile would contain more
// entries than its index says. If another node received that snapshot and then stopped, its state would be ahead of its log.
func TestStopAfterSnapshotOfRestartedNode(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var c *clustertest.Cluster
		var slow, cut atomic.Bool
		c = clustertest.Start(t, clustertest.Options{
			Adjust: func(_ int, o *cluster.Options) { o.TrailingLogs = 4 },
			Machine: func(i int, m *fsm.Machine) cluster.Machine {
				return hookedMachine{m, func() {
					if slow.Load() {
						time.Sleep(time.Second)
					}
				}, func() {
					if cut.CompareAndSwap(true, false) {
						c.Isolate(i)
					}
				}}
			},
		})
		identified(c)
		leader := c.Leader()
		sender, receiver := (leader+1)%3, (leader+2)%3
		c.StopNode(receiver)
		putMany(t, c.Node(leader), "a", 600)
		mustRead(t, c.Node(sender), "a")
		c.StopNode(sender)
		slow.Store(true)
		c.StartNode(sender)
		c.Await("a commit", func() string {
			if c.Node(sender).CommitIndex() == 0 {
				return "there is none"
			}
			return ""
		})
		if err := c.Node(sender).Snapshot(); err != nil {
			t.Fatal(err)
		}
		slow.Store(false)
		time.Sleep(5 * time.Second)
		if err := c.Node(leader).Transfer(t.Context(), clustertest.ID(sender)); err != nil {
			t.Fatal(err)
		}
		cut.Store(true)
		c.StartNode(receiver)
		time.Sleep(5 * time.Second)
		cut.Store(false)
		c.StopNode(receiver)
		c.Heal(receiver)
		c.StartNode(receiver)
		c.WaitReady()
	})
}
