package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// The leader is cut off five times while all nodes receive writes. The other nodes continue each time. Every acknowledged write
// remains, and no refused write appears.
func TestLeaderIsCutOff(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for name, cut := range map[string]func(c *clustertest.Cluster, leader int){
		"in both directions": (*clustertest.Cluster).Isolate,
		"it reaches nobody": func(c *clustertest.Cluster, leader int) {
			c.Cut(leader, (leader+1)%3)
			c.Cut(leader, (leader+2)%3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				ctx, stop := context.WithCancel(t.Context())
				var writers sync.WaitGroup
				defer writers.Wait()
				defer stop()
				var written [3]map[string]string
				for i := range written {
					writers.Go(func() { written[i] = writeUntil(ctx, t, c.Node(i), rand.New(rand.NewPCG(seed, uint64(i)))) })
				}
				for round := range 5 {
					time.Sleep(100 * time.Millisecond)
					leader := c.Leader()
					term := c.Node(leader).Status().Term
					cut(c, leader)
					other := c.Node((leader + 1) % 3)
					mustPropose(t, other, put("round", fmt.Sprint(round)))
					if s := other.Status(); s.Term <= term || s.LeaderID == clustertest.ID(leader) {
						t.Fatalf("round %d: %s leads in term %d after the cut in term %d", round, s.LeaderID, s.Term, term)
					}
					c.Heal(leader)
					c.WaitReady()
				}
				stop()
				writers.Wait()
				sumsAgree(t, c)
				for i, values := range written {
					if len(values) < 50 {
						t.Errorf("only %d writes through %s had a known outcome", len(values), clustertest.ID(i))
					}
					for name, want := range values {
						if got := mustRead(t, c.Node((i+1)%3), name); got != want {
							t.Errorf("%s is %q, want %q", name, got, want)
						}
					}
				}
			})
		})
	}
}

// writeUntil writes new keys through a node until the context ends. It returns the value that each key
// must have: "" after a refusal. Keys with an unknown outcome are left out.
func writeUntil(ctx context.Context, t *testing.T, n *cluster.Node, random *rand.Rand) map[string]string {
	values := make(map[string]string)
	for i := 0; ctx.Err() == nil; i++ {
		think(random)
		name := fmt.Sprintf("%s-%d", n.ID(), i)
		limit, cancel := context.WithTimeout(ctx, 300*time.Millisecond) // shorter than an election
		r, err := n.Propose(limit, put(name, "1", absent(name)))
		cancel()
		switch {
		case errors.Is(err, cluster.ErrUnknown):
		case errors.Is(err, cluster.ErrUnavailable), err == nil && r.Outcome == command.Expired:
			values[name] = ""
		case err == nil && r.Outcome == command.Applied:
			values[name] = "1"
		default:
			t.Errorf("%s: %v, %v", name, r.Outcome, err)
		}
	}
	return values
}
