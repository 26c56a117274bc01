package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// Raft's timer would take a second at least. The times are virtual.
func TestStartOfAllVotersNeedsNoTimer(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Stopped: true})
		for round := range 4 {
			began := time.Now()
			c.StartAll()
			leader := c.Node(c.Leader())
			if took := time.Since(began); took > 700*time.Millisecond {
				t.Errorf("start %d had a leader after %v", round, took)
			}
			c.WaitReady()
			mustPropose(t, leader, put("k", fmt.Sprint(round)))
			c.KillNodes(0, 1, 2)
		}
	})
}

func TestRestartedFollowersDeposeNobody(t *testing.T) {
	t.Parallel()
	for _, together := range []int{1, 2} {
		t.Run(fmt.Sprint(together), func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				leader := c.Leader()
				term := c.Node(leader).Status().Term
				for round := range 20 {
					followers := []int{(leader + 1 + round%2) % 3, (leader + 2 - round%2) % 3}
					c.KillNodes(followers[:together]...)
					c.StartAll()
					c.WaitReady()
					mustPropose(t, c.Node(followers[0]), put("k", fmt.Sprint(round)))
					if s := c.Node(leader).Status(); s.Term != term || s.State != "Leader" {
						t.Fatalf("restart %d: the leader of term %d is a %s in term %d", round, term, s.State, s.Term)
					}
				}
			})
		})
	}
}
