package cluster_test

import (
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// A panic in a node's background work does not end the node, and the work goes on.
func TestBackgroundPanic(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var calls atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) {
			o.Events.LeaderChanged = func() {
				if calls.Add(1) == 1 {
					panic("a defect")
				}
			}
		}})
		c.WaitReady()
		if _, err := c.Node(0).Propose(t.Context(), put("a", "1")); err != nil {
			t.Error(err)
		}
		if calls.Load() != 1 {
			t.Errorf("LeaderChanged was called %d times, want once", calls.Load())
		}
	})
}

// panickingMachine fails in the middle of an entry.
type panickingMachine struct{ cluster.Machine }

func (panickingMachine) ApplyBatch([]*raft.Log) []any { panic("half an entry is applied") }

// A panic in the state machine ends the process: its state may be wrong.
func TestStateMachinePanic(t *testing.T) {
	t.Parallel()
	const env = "FLOEBERG_TEST_PANIC"
	if os.Getenv(env) != "" {
		clustertest.Start(t, clustertest.Options{Nodes: 1, Machine: func(_ int, m *fsm.Machine) cluster.Machine {
			return panickingMachine{m}
		}}).WaitReady()
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestStateMachinePanic$")
	cmd.Env = append(os.Environ(), env+"=1")
	out, err := cmd.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "panic: half an entry is applied") {
		t.Errorf("the process ended with %v:\n%s", err, out)
	}
}
