package cluster_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// heldMachine applies no entries while its gate is closed, like a node with a slow disk.
type heldMachine struct {
	*fsm.Machine
	gate chan struct{} // closed while it has a value
}

func (h *heldMachine) ApplyBatch(logs []*raft.Log) []any {
	h.gate <- struct{}{}
	defer func() { <-h.gate }()
	return h.Machine.ApplyBatch(logs)
}

// A read on a follower waits until the follower has applied everything that was committed before
// the read.
func TestReadWaitsForApply(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		gate := make(chan struct{}, 1)
		const follower = 2 // without a vote, so that it never has to lead
		c := clustertest.Start(t, clustertest.Options{
			Adjust: quick(2, func(i int, o *cluster.Options) { o.Nonvoter = i == follower }),
			Machine: func(i int, m *fsm.Machine) cluster.Machine {
				if i == follower {
					return &heldMachine{m, gate}
				}
				return m
			},
		})
		n, leader := c.Node(follower), c.Node(c.Leader())
		mustPropose(t, leader, put("a", "1"))
		mustRead(t, n, "a")

		gate <- struct{}{}
		mustPropose(t, leader, put("a", "2"))
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		got, _, err := read(ctx, n, cluster.Linearizable, "a")
		stale, _, staleErr := read(t.Context(), n, cluster.Stale, "a")
		<-gate
		if !errors.Is(err, cluster.ErrUnavailable) {
			t.Errorf("linearizable read before the entry is applied: %q, %v, want ErrUnavailable", got, err)
		}
		if staleErr != nil || stale != "1" {
			t.Errorf("stale read before the entry is applied: %q, %v", stale, staleErr)
		}
		if got := mustRead(t, n, "a"); got != "2" {
			t.Errorf("read %q, written was 2", got)
		}
	})
}
