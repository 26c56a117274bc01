package cluster_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// laggingMachine applies entries after a delay.
type laggingMachine struct {
	*fsm.Machine
	delay *atomic.Int64
}

func (m laggingMachine) ApplyBatch(logs []*raft.Log) []any {
	time.Sleep(time.Duration(m.delay.Load()))
	return m.Machine.ApplyBatch(logs)
}

// While a replica follows the leader, it reports a small age for its state. The reported age is never smaller than the real age.
func TestAgeOfAReplica(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		const replica = 1
		var delays [2]atomic.Int64
		c := clustertest.Start(t, clustertest.Options{
			Nodes:   2,
			Adjust:  quick(1, func(i int, o *cluster.Options) { o.Nonvoter = i == replica }),
			Machine: func(i int, m *fsm.Machine) cluster.Machine { return laggingMachine{m, &delays[i]} },
		})
		wantAge := func(when string, least, most time.Duration) {
			t.Helper()
			n := c.Node(replica)
			if age, err := time.Since(n.CurrentAt()), n.ReadyForReads(); age < least || age > most || err != nil {
				t.Errorf("%s: the age is %s, want %s to %s; %v", when, age, least, most, err)
			}
		}
		time.Sleep(10 * time.Second)
		wantAge("idle", 0, 2*time.Second)

		delays[replica].Store(int64(5 * time.Second))
		mustPropose(t, c.Node(0), put("a", "1"))
		time.Sleep(4 * time.Second)
		wantAge("with an entry that is not applied", 4*time.Second, 6*time.Second)
		delays[replica].Store(0)
		time.Sleep(4 * time.Second)
		wantAge("caught up", 0, 2*time.Second)

		c.Isolate(replica)
		time.Sleep(10 * time.Second)
		wantAge("cut off", 10*time.Second, 12*time.Second)

		c.StopNode(replica)
		c.StartNode(replica)
		time.Sleep(3 * time.Second)
		if n := c.Node(replica); !n.CurrentAt().IsZero() || n.ReadyForReads() != nil {
			t.Errorf("restarted without a leader: proven at %s; %v", n.CurrentAt(), n.ReadyForReads())
		}
		c.Heal(replica)
		c.WaitReady()
		time.Sleep(2 * time.Second)
		wantAge("back", 0, 2*time.Second)

		if err := c.Node(0).Remove(t.Context(), clustertest.ID(replica)); err != nil {
			t.Fatal(err)
		}
		c.Await("the removed node to refuse reads", func() string {
			if !errors.Is(c.Node(replica).ReadyForReads(), cluster.ErrNotReady) {
				return "ready for reads"
			}
			return ""
		})
	})
}
