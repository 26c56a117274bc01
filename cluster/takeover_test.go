package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// failOver injects a fault, and then writes and reads through a follower. Both must finish within limit, in virtual time, and
// after exactly one election.
func failOver(t *testing.T, c *clustertest.Cluster, limit time.Duration, fault func(leader int)) {
	t.Helper()
	leader, follower := c.Leader(), c.Node(c.Follower())
	term := follower.Status().Term
	mustPropose(t, follower, put("before", fmt.Sprint(term)))
	began := time.Now()
	var injected sync.WaitGroup
	defer injected.Wait()
	injected.Go(func() { fault(leader) }) // a kill also waits until the node has stopped
	time.Sleep(time.Microsecond)
	mustPropose(t, follower, put("after", "1"))
	if got := mustRead(t, follower, "before"); got != fmt.Sprint(term) {
		t.Errorf("the last write of term %d is lost: read %q", term, got)
	}
	took, elections := time.Since(began), follower.Status().Term-term
	t.Logf("the failover took %v", took)
	if took > limit || elections != 1 {
		t.Errorf("%d elections in %v, want one within %v", elections, took, limit)
	}
}

// The leader crashes several times. After the first crash, elections must cope with idle streams to processes that no longer exist.
func TestTakeoverAfterACrash(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name                 string
		nodes                int
		write, delay, within time.Duration
	}{
		{"three nodes", 3, 0, 0, 50 * time.Millisecond},
		{"five nodes", 5, 0, 0, 100 * time.Millisecond},
		{"slow disks", 3, 100 * time.Millisecond, 0, 2 * time.Second},
		{"distant sites", 3, 0, 34 * time.Millisecond, 1500 * time.Millisecond},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: test.nodes})
				c.Network.Delay(test.delay)
				for range 4 {
					for i := range c.Len() {
						c.SlowDisk(i, test.write)
					}
					time.Sleep(3 * time.Second)
					failOver(t, c, test.within, c.KillNode)
					c.StartAll()
					c.WaitReady()
				}
			})
		})
	}
}

func TestTakeoverAfterSilence(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 5} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: nodes})
				failOver(t, c, 650*time.Millisecond, c.Isolate)
			})
		})
	}
}

// A follower with a short log, or a follower that is stopping, must not replace a crashed leader. In the test, this unfit follower has the
// smallest id, so it would normally take over. The other follower must be elected instead.
func TestTakeoverPassesOverAnUnfitFollower(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(c *clustertest.Cluster, leader, follower int){
		"short log": func(c *clustertest.Cluster, leader, follower int) {
			c.Network.Reject(c.Address(leader), c.Address(follower))
		},
		"stopping": func(c *clustertest.Cluster, _, follower int) { c.Node(follower).HandOver(context.Background()) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				leader, unfit := c.Leader(), c.Follower()
				spoil(c, leader, unfit)
				failOver(t, c, 300*time.Millisecond, c.KillNode)
				if c.Node(unfit).Status().State == "Leader" {
					t.Error("the unfit follower leads")
				}
			})
		})
	}
}

func TestNoElectionWithoutEvidence(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(c *clustertest.Cluster, leader, follower int){
		"stall": func(c *clustertest.Cluster, leader, _ int) {
			c.Isolate(leader)
			time.Sleep(300 * time.Millisecond)
		},
		"stall during slow calls": func(c *clustertest.Cluster, leader, _ int) {
			c.Node(leader).HandleService("slow", func(context.Context, []byte) ([]byte, error) {
				time.Sleep(time.Second)
				return nil, nil
			})
			for i := range c.Len() {
				go func() { _, _ = c.Node(i).AskLeader(context.Background(), "slow", nil) }() // only the wait matters
			}
			time.Sleep(500 * time.Millisecond)
			c.Isolate(leader)
			time.Sleep(300 * time.Millisecond)
		},
		"reset": func(c *clustertest.Cluster, leader, _ int) { c.Network.Reset(c.Address(leader)) },
		"firewall that rejects": func(c *clustertest.Cluster, leader, follower int) {
			c.Network.Reject(c.Address(leader), c.Address(follower))
			c.Network.Reject(c.Address(follower), c.Address(leader))
			time.Sleep(2 * time.Second)
		},
		"firewall that drops": func(c *clustertest.Cluster, leader, follower int) {
			c.Cut(leader, follower)
			c.Cut(follower, leader)
			time.Sleep(2 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				leader, follower := c.Leader(), c.Follower()
				term := c.Node(leader).Status().Term
				for round := range 10 {
					var readers sync.WaitGroup
					for i := range c.Len() * (round % 2) { // each second fault hits an idle cluster
						readers.Go(func() {
							if _, _, err := read(within(t, time.Minute), c.Node(i), cluster.Linearizable, "k"); err != nil {
								t.Error(err)
							}
						})
					}
					fault(c, leader, follower)
					c.Heal(leader)
					readers.Wait()
					time.Sleep(time.Second)
					if s := c.Node(leader).Status(); s.Term != term || s.State != "Leader" {
						t.Fatalf("round %d: the leader of term %d is a %s in term %d", round, term, s.State, s.Term)
					}
				}
			})
		})
	}
}

// A leadership transfer closes the old leader's streams. The followers must not react to the closed streams with a second election.
func TestTransferNeedsOneElection(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 5})
		for range c.Len() {
			leader := c.Leader()
			to, term := (leader+1)%c.Len(), c.Node(leader).Status().Term
			if err := c.Node(leader).Transfer(within(t, 5*time.Second), clustertest.ID(to)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if s := c.Node(to).Status(); s.State != "Leader" || s.Term != term+1 {
				t.Fatalf("after a transfer in term %d, the successor is a %s in term %d", term, s.State, s.Term)
			}
		}
	})
}

func TestDistantNonvoterKeepsItsLeader(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 2, Adjust: func(i int, o *cluster.Options) {
			o.BootstrapExpect, o.Nonvoter = 1, i == 1
			if i == 0 {
				o.Join = nil
			}
		}})
		before := len(c.Node(1).Leaders())
		c.Network.Delay(150 * time.Millisecond)
		for range 50 {
			mustRead(t, c.Node(1), "k")
		}
		if got := c.Node(1).Leaders(); len(got) != before {
			t.Errorf("the nonvoter has lost its leader: %v", got)
		}
	})
}
