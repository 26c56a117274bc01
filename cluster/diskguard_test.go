package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// awaitWithdrawn waits until a node is not ready because its disk hangs.
func awaitWithdrawn(c *clustertest.Cluster, i int) {
	c.Await("the node to withdraw", func() string {
		if s := c.Node(i).Status(); !strings.Contains(s.NotReady, "disk hangs") {
			return fmt.Sprintf("%+v", s)
		}
		return ""
	})
}

// checkDiskNamed checks that a node's overview shows the member id as unhealthy because that member's disk hangs.
func checkDiskNamed(t *testing.T, asked *cluster.Node, id string) {
	t.Helper()
	o, err := asked.Overview(within(t, 5*time.Second))
	named := slices.ContainsFunc(o.Members, func(m cluster.MemberInfo) bool {
		return m.ID == id && m.Health == cluster.HealthUnhealthy && strings.Contains(m.Reason, "disk hangs")
	})
	if err != nil || !named || o.Leader == "" {
		t.Errorf("the overview of %s has no leader or does not name the disk of %s: %+v, %v", asked.ID(), id, o, err)
	}
}

func TestLeadersDiskHangs(t *testing.T) {
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		old, other := c.Leader(), c.Follower()
		mustPropose(t, c.Node(other), put("before", "1"))
		c.HangDisk(old)
		began := time.Now()
		open := make(chan error, 1)
		go func() {
			_, err := c.Node(old).Propose(within(t, time.Minute), put("open", "1", absent("open")))
			open <- err
		}()
		time.Sleep(time.Millisecond) // wait until that entry is being written
		mustPropose(t, c.Node(other), put("forwarded", "1", absent("forwarded")))
		if err := <-open; err != nil {
			t.Errorf("the next leader did not decide the open proposal of the old one: %v", err)
		}
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("writes went on after %s", took)
		}

		began = time.Now()
		_, err := c.Node(old).Propose(within(t, time.Minute), put("refused", "1"))
		if !errors.Is(err, cluster.ErrUnavailable) || !errors.Is(err, cluster.ErrDiskHangs) {
			t.Errorf("a new proposal: %v", err)
		}
		if _, _, err := read(within(t, time.Minute), c.Node(old), cluster.Linearizable, "forwarded"); !errors.Is(err, cluster.ErrDiskHangs) {
			t.Errorf("a read: %v", err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("the refusals took %s", took)
		}
		if f, err := c.Node(old).Stats(); err != nil || f.State != "Follower" || f.DiskHang < 2*time.Second {
			t.Errorf("figures: %+v, %v", f, err)
		}
		checkDiskNamed(t, c.Node(other), clustertest.ID(old))
		checkDiskNamed(t, c.Node(old), clustertest.ID(old))

		term := c.Node(other).Status().Term
		c.HealDisk(old)
		c.WaitReady()
		for name, want := range map[string]string{"before": "1", "open": "1", "forwarded": "1", "refused": ""} {
			if got := mustRead(t, c.Node(old), name); got != want {
				t.Errorf("%s is %q, want %q", name, got, want)
			}
		}
		if now := c.Node(other).Status().Term; now != term {
			t.Errorf("the return of the disk changed the term from %d to %d", term, now)
		}
	})
}

// TestIdleDiskHangs checks that a hanging disk is detected even without writes.
func TestIdleDiskHangs(t *testing.T) {
	for role, pick := range map[string]func(*clustertest.Cluster) int{
		"leader": (*clustertest.Cluster).Leader, "follower": (*clustertest.Cluster).Follower,
	} {
		t.Run(role, func(t *testing.T) {
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				time.Sleep(5 * time.Second) // wait until the first entries are written
				i := pick(c)
				c.HangDisk(i)
				time.Sleep(5 * time.Second)
				if err := c.Node(i).Ready(); err == nil || c.Node(i).Leads() {
					t.Errorf("the node leads or is ready: %+v", c.Node(i).Status())
				}
				checkDiskNamed(t, c.Node((i+1)%3), clustertest.ID(i))
				c.HealDisk(i)
				c.WaitReady()
			})
		})
	}
}

// TestDiskReturnsDuringWithdrawal ends a hang at various times around the election. The cluster must get a leader.
func TestDiskReturnsDuringWithdrawal(t *testing.T) {
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		for _, after := range []time.Duration{0, 100, 400, 700} {
			i := c.Leader()
			c.HangDisk(i)
			awaitWithdrawn(c, i)
			time.Sleep(after * time.Millisecond)
			c.HealDisk(i)
			c.WaitReady()
			mustPropose(t, c.Node(i), put("a", "1"))
		}
	})
}

// A node whose audit log hangs is not elected, even though its Raft log works and raft would let it lead.
func TestNodeWithHangingFileIsNotElected(t *testing.T) {
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 5})
		bad := c.Leader()
		end := c.HangAccess(bad, disk.Access{Part: disk.AuditLog})
		awaitWithdrawn(c, bad)
		for range 6 {
			leader := c.Leader()
			term := c.Node(leader).Status().Term
			c.Isolate(leader)
			c.Await("another leader", func() string {
				if c.Node(bad).Status().State == "Leader" {
					t.Fatal("the node whose disk hangs was elected")
				}
				for i := range c.Len() {
					if s := c.Node(i).Status(); s.State == "Leader" && s.Term > term {
						return ""
					}
				}
				return "there is none"
			})
			c.Heal(leader)
			time.Sleep(time.Second) // wait until the old leader learns of the new one
		}
		end()
		c.WaitReady()
	})
}

func TestSlowDisksCauseNoElection(t *testing.T) {
	long.UnderRace(t)
	for _, takes := range [][3]time.Duration{{3, 3, 3}, {10, 3, 5}} {
		t.Run(fmt.Sprintf("%d", takes), func(t *testing.T) {
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				leader := c.Leader()
				n := c.Node(leader)
				term, began := n.Status().Term, time.Now()
				for k, seconds := range takes {
					c.SlowDisk((leader+k)%3, seconds*time.Second)
				}
				c.HangAccess(leader, disk.Access{Part: disk.RaftLog, Timeout: 5 * time.Second}) // a write with many syncs
				for k := range 3 {
					if _, err := n.Propose(within(t, time.Minute), put("a", fmt.Sprint(k))); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(40*time.Second - time.Since(began))
				checkDiskNamed(t, n, n.ID())
				if s := n.Status(); s.Term != term || s.State != "Leader" || s.NotReady != "" {
					t.Errorf("the leader of term %d: %+v", term, s)
				}
			})
		})
	}
}

// A leader whose disk hangs remains the leader if no other node can take over. It still reports a long hang.
func TestLeaderStaysIfNobodyCanReplaceIt(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: nodes})
				i := c.Leader()
				if nodes > 1 {
					c.KillNode(c.Follower())
				}
				term := c.Node(i).Status().Term
				c.HangDisk(i)
				awaitWithdrawn(c, i)
				if _, err := c.Node(i).Propose(within(t, time.Second), put("a", "1")); !errors.Is(err, cluster.ErrDiskHangs) {
					t.Errorf("a proposal: %v", err)
				}
				c.HealDisk(i)
				c.WaitReady()
				mustPropose(t, c.Node(i), put("a", "2"))
				if s := c.Node(i).Status(); s.Term != term || s.State != "Leader" {
					t.Errorf("the leader of term %d: %+v", term, s)
				}
			})
		})
	}
}

func TestLargeWriteIsNoHang(t *testing.T) {
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		i := c.Leader()
		c.HangAccess(i, disk.Access{Part: disk.RaftLog, Bytes: 60 << 20})
		c.HangAccess(i, disk.Access{Part: disk.AuditLog})
		time.Sleep(7 * time.Second)
		if s := c.Node(i).Status(); s.State != "Leader" || s.NotReady != "" {
			t.Errorf("during the write: %+v", s)
		}
		awaitWithdrawn(c, i)
	})
}

func TestHandOverWhileDiskHangs(t *testing.T) {
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		old, other := c.Leader(), c.Follower()
		c.HangDisk(old)
		began := time.Now()
		done := make(chan error, 1)
		go func() {
			_, err := c.Node(other).Propose(within(t, time.Minute), put("a", "1"))
			done <- err
		}()
		time.Sleep(100 * time.Millisecond) // wait until raft waits for the disk
		c.Node(old).HandOver(within(t, time.Minute))
		if err := <-done; err != nil || time.Since(began) > 5*time.Second {
			t.Errorf("the handover and a write took %s: %v", time.Since(began), err)
		}
	})
}
