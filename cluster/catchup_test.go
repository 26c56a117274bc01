package cluster_test

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// stepMachine applies one batch of entries each time it receives from step.
type stepMachine struct {
	*fsm.Machine
	step <-chan struct{}
}

func (s stepMachine) ApplyBatch(logs []*raft.Log) []any {
	<-s.step
	return s.Machine.ApplyBatch(logs)
}

// restoreMachine waits to receive from step before it restores a snapshot.
type restoreMachine struct {
	*fsm.Machine
	step <-chan struct{}
	// given counts the snapshots that the machine has received.
	given *atomic.Int32
}

func (r restoreMachine) Restore(snapshot io.ReadCloser) error {
	r.given.Add(1)
	<-r.step
	return r.Machine.Restore(snapshot)
}

// returned is a cluster with a restarted node that applies nothing yet.
type returned struct {
	*clustertest.Cluster
	node  *cluster.Node
	step  chan struct{}
	looks atomic.Int64 // of that node at its leader
}

func comeBack(t *testing.T, adjust func(o *cluster.Options), meanwhile func(c *clustertest.Cluster),
	machine func(m *fsm.Machine, step <-chan struct{}) cluster.Machine,
) *returned {
	t.Helper()
	r := &returned{step: make(chan struct{})}
	back := -1
	r.Cluster = clustertest.Start(t, clustertest.Options{
		Adjust: func(i int, o *cluster.Options) {
			adjust(o)
			if i == back {
				o.Events.ReadIndex = func(_ time.Duration, err error) {
					if err == nil {
						r.looks.Add(1)
					}
				}
			}
		},
		Machine: func(i int, m *fsm.Machine) cluster.Machine {
			if i != back {
				return m
			}
			return machine(m, r.step)
		},
	})
	back = r.Follower()
	r.StopNode(back) // after a crash, its start would wait for the machine
	meanwhile(r.Cluster)
	r.StartNode(back)
	r.node = r.Node(back)
	return r
}

// goOn lets the node apply everything.
func (r *returned) goOn() {
	select {
	case <-r.step:
	default:
		close(r.step)
	}
}

func (r *returned) awaitNearer(than time.Time) time.Time {
	r.Await("the node to come nearer", func() string {
		if at := r.node.LastProgress(); !at.After(than) {
			return fmt.Sprintf("it was at %v, and is at %v", than, at)
		}
		return ""
	})
	return r.node.LastProgress()
}

// lookAgain waits until the node has asked the leader for its index several more times.
func (r *returned) lookAgain() {
	seen := r.looks.Load()
	r.Await("the node to look at its leader", func() string {
		if n := r.looks.Load() - seen; n < 3 {
			return fmt.Sprint(n, " times")
		}
		return ""
	})
}

// A restarted node reports how far behind it is and when it made progress. It is ready when it has
// caught up.
func TestCatchUp(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		r := comeBack(t, func(*cluster.Options) {}, func(c *clustertest.Cluster) {
			for i := range 300 {
				mustPropose(t, c.Node(c.Leader()), put("a", fmt.Sprint(i)))
			}
		}, func(m *fsm.Machine, step <-chan struct{}) cluster.Machine { return stepMachine{m, step} })
		defer r.goOn()
		at := r.awaitNearer(time.Time{})
		r.lookAgain()
		if got := r.node.LastProgress(); got != at {
			t.Errorf("it came nearer by nothing, at %v and %v", at, got)
		}
		if why := r.node.Status().NotReady; !strings.Contains(why, "catching up") || !strings.Contains(why, "entries behind") {
			t.Errorf("it is not ready because %q", why)
		}
		for range 2 {
			r.step <- struct{}{}
			at = r.awaitNearer(at)
			r.lookAgain()
		}
		if r.node.Ready() == nil {
			t.Error("it is ready, and lacks most of what the others have")
		}
		r.goOn()
		r.WaitReady()
		if got := mustRead(t, r.node, "a"); got != "299" {
			t.Errorf("read %q, want 299", got)
		}
	})
}

// Restoring a snapshot from the leader counts as progress.
func TestCatchUpBySnapshot(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var given atomic.Int32
		r := comeBack(t, func(o *cluster.Options) { o.TrailingLogs = 10 }, func(c *clustertest.Cluster) {
			leader := c.Node(c.Leader())
			for i := range 200 {
				mustPropose(t, leader, put("a", fmt.Sprint(i)))
			}
			if err := leader.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}, func(m *fsm.Machine, step <-chan struct{}) cluster.Machine { return restoreMachine{m, step, &given} })
		defer r.goOn()
		r.Await("the snapshot", func() string {
			if given.Load() == 0 {
				return "none has come"
			}
			return ""
		})
		at := r.awaitNearer(time.Time{})
		for range 3 {
			at = r.awaitNearer(at)
		}
		if r.node.Ready() == nil {
			t.Error("it is ready, and its snapshot is not in place")
		}
		r.goOn()
		r.WaitReady()
		if got := mustRead(t, r.node, "a"); got != "199" {
			t.Errorf("read %q, want 199", got)
		}
	})
}

// A restarted node reports no progress in catching up while the cluster has no leader.
func TestCatchUpWithoutALeader(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		for i := range c.Len() {
			c.KillNode(i)
		}
		c.StartNode(0)
		c.Await("the node to ask for votes", func() string {
			if s := c.Node(0).Status(); s.State != "Candidate" {
				return s.State
			}
			return ""
		})
		if at := c.Node(0).LastProgress(); !at.IsZero() {
			t.Errorf("it came nearer at %v", at)
		}
	})
}
