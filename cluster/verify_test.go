package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

func verify(t *testing.T, n *cluster.Node, deep bool) cluster.Verification {
	t.Helper()
	v, err := n.Verify(within(t, 20*time.Second), deep)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func results(v cluster.Verification) map[string]cluster.VerifyResult {
	out := make(map[string]cluster.VerifyResult)
	for _, n := range v.Nodes {
		out[n.ID] = n.Result
	}
	return out
}

// Every node can compare the states, also during writes.
func TestVerify(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		writing := make(chan struct{})
		done := make(chan struct{})
		go func() {
			defer close(done)
			for i := 0; ; i++ {
				select {
				case <-writing:
					return
				default:
				}
				if _, err := c.Node(i%3).Propose(t.Context(), put("a", strings.Repeat("x", i%50))); err != nil {
					t.Error(err)
					return
				}
			}
		}()
		for i := range 3 {
			for _, deep := range []bool{false, true} {
				v := verify(t, c.Node(i), deep)
				if !v.OK() || len(v.Nodes) != 3 || v.Index == 0 || len(v.Checksum) != 16 || v.Deep != deep {
					t.Errorf("asked %s: %+v", clustertest.ID(i), v)
				}
			}
		}
		close(writing)
		<-done
		away := c.Follower()
		c.StopNode(away)
		v := verify(t, c.Node(c.Leader()), true)
		if v.OK() || results(v)[clustertest.ID(away)] != cluster.VerifiedUnreachable || len(v.Different()) != 0 {
			t.Errorf("with a node away: %+v", v)
		}
		// A restarted node knows its checksums only from the index at which it started.
		c.StartNode(away)
		c.WaitReady()
		for i := range 3 {
			if v := verify(t, c.Node(i), false); !v.OK() {
				t.Errorf("asked %s: %+v", clustertest.ID(i), v)
			}
		}
	})
}

func halted(c *clustertest.Cluster, i int) func() string {
	return func() string {
		if c.Halted(i) == nil {
			return clustertest.ID(i) + " goes on"
		}
		return ""
	}
}

// tampered returns a cluster that compares its members' states frequently. One node is stopped, and has a row in its state that the other
// nodes lack. The result named odd is the index of that node.
func tampered(t *testing.T, told bool) (c *clustertest.Cluster, odd int) {
	t.Helper()
	c = clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.VerifyInterval = 50 * time.Millisecond }})
	mustPropose(t, c.Node(0), put("a", "1"))
	odd = c.Follower()
	c.StopNode(odd)
	fsmtest.Tamper(t, filepath.Join(c.Dir(odd), "state"), []byte("\x70odd"), []byte("\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01x"), told)
	return c, odd
}

// A node whose state differs from the majority's is stopped permanently.
func TestNodeWithAWrongState(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c, odd := tampered(t, true)
		c.StartNode(odd)
		c.Await("the odd node to be stopped", halted(c, odd))
		if err := c.Halted(odd); !errors.Is(err, cluster.ErrStopped) || !errors.Is(err, cluster.ErrDiverged) {
			t.Errorf("stopped with %v", err)
		}
		c.StopNode(odd)
		leader := c.Leader()
		for i := range 3 {
			if i != odd && c.Halted(i) != nil {
				t.Errorf("%s was stopped too: %v", clustertest.ID(i), c.Halted(i))
			}
		}
		mustPropose(t, c.Node(leader), put("a", "2"))
		for range 2 {
			err := c.TryStartNode(odd)
			if !errors.Is(err, cluster.ErrStopped) || !strings.Contains(err.Error(), "STOPPED says") || !strings.Contains(err.Error(), "cluster remove") {
				t.Errorf("another start: %v", err)
			}
		}
	})
}

// A leader whose state differs from the majority's stops as well.
func TestLeaderWithAWrongState(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c, odd := tampered(t, true)
		others := (odd + 1) % 3
		c.StopNode(others) // so that the difference is not found before the tampered node leads
		c.StartNode(odd)
		c.Leader()
		c.Await("the odd node to lead", func() string {
			if c.Node(odd).Status().State == "Leader" {
				return ""
			}
			// This may take several attempts, because a transfer fails if the target has not caught up.
			_ = c.Node(3-odd-others).Transfer(within(t, time.Second), clustertest.ID(odd))
			return "not yet"
		})
		c.Await("the difference to be seen", func() string {
			if f, err := c.Node(odd).Stats(); err != nil || f.Different != 2 {
				return "not yet"
			}
			return ""
		})
		awaitProblems(t, c, odd, "states-differ")
		if c.Halted(odd) != nil || c.Halted(3-odd-others) != nil {
			t.Error("one of two was stopped, though nobody knows which is right")
		}
		c.StartNode(others)
		c.Await("the odd node to be stopped", halted(c, odd))
		c.StopNode(odd)
		mustPropose(t, c.Node(others), put("a", "3"))
		awaitProblems(t, c, others, "-states-differ")
	})
}

// A node detects a row that has changed without an update of the checksum. It finds such a row whenever it reads the whole state:
// during a deep verification, and when it writes a snapshot.
func TestDeepVerifyFindsChangedRows(t *testing.T) {
	t.Parallel()
	for name, find := range map[string]func(t *testing.T, c *clustertest.Cluster, odd int){
		"verify": func(t *testing.T, c *clustertest.Cluster, odd int) {
			for range 3 { // comparing checksums alone does not detect the change
				if v := verify(t, c.Node(odd), false); !v.OK() {
					t.Errorf("%+v", v)
				}
			}
			v := verify(t, c.Node(c.Leader()), true)
			if got := results(v)[clustertest.ID(odd)]; got != cluster.VerifiedDamaged || v.OK() {
				t.Errorf("%+v", v)
			}
		},
		"asked itself": func(t *testing.T, c *clustertest.Cluster, odd int) {
			v := verify(t, c.Node(odd), true)
			if got := results(v)[clustertest.ID(odd)]; got != cluster.VerifiedDamaged {
				t.Errorf("%+v", v)
			}
		},
		"snapshot": func(t *testing.T, c *clustertest.Cluster, odd int) {
			res := mustPropose(t, c.Node(odd), put("b", "1"))
			if err := c.Node(odd).WaitApplied(within(t, 20*time.Second), res.Index); err != nil {
				t.Fatal(err)
			}
			if err := c.Node(odd).Snapshot(); err == nil || !strings.Contains(err.Error(), fsm.ErrCorrupt.Error()) {
				t.Errorf("snapshot: %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c, odd := tampered(t, false)
				c.StartNode(odd)
				c.WaitReady()
				find(t, c, odd)
				c.Await("the odd node to stop", halted(c, odd))
				c.StopNode(odd)
				if err := c.TryStartNode(odd); !errors.Is(err, cluster.ErrStopped) {
					t.Errorf("another start: %v", err)
				}
				mustPropose(t, c.Node(c.Leader()), put("a", "2"))
			})
		})
	}
}

// A byte that was flipped on disk is detected although the data is still cached.
func TestDeepVerifyFindsFlippedBytes(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(t *testing.T, dir string){
		"state": func(t *testing.T, dir string) {
			tables, err := filepath.Glob(filepath.Join(dir, "state", "state-*", "*.sst"))
			if err != nil || len(tables) == 0 {
				t.Fatal(tables, err)
			}
			for _, table := range tables {
				file, err := os.OpenFile(table, os.O_RDWR, 0)
				if err != nil {
					t.Fatal(err)
				}
				b := make([]byte, 1)
				_, err = file.ReadAt(b, 10)
				b[0] ^= 0x01
				if err == nil {
					_, err = file.WriteAt(b, 10)
				}
				if err := errors.Join(err, file.Close()); err != nil {
					t.Fatal(err)
				}
			}
		},
		"log": func(t *testing.T, dir string) {
			flipByte(t, filepath.Join(dir, "raft", "raft.db"), "damaged-on-one-node-")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				mustPropose(t, c.Node(0), put("a", "damaged-on-one-node-"+strings.Repeat("x", 300)))
				for i := range 3 {
					mustRead(t, c.Node(i), "a")
					if err := c.Machine(i).Flush(); err != nil {
						t.Fatal(err)
					}
				}
				if v := verify(t, c.Node(0), true); !v.OK() {
					t.Errorf("before: %+v", v)
				}
				i := c.Follower()
				damage(t, c.Dir(i))
				var v cluster.Verification
				c.Await("the damage to be found", func() string {
					// Retry, because an entry that has just moved to the database may still be read from the journal.
					if v = verify(t, c.Node(c.Leader()), true); v.OK() || results(v)[clustertest.ID(i)] != cluster.VerifiedDamaged {
						return fmt.Sprintf("%+v", v)
					}
					return ""
				})
				for _, n := range v.Nodes {
					if n.Result == cluster.VerifiedDamaged && !strings.Contains(n.Why, c.Dir(i)) {
						t.Errorf("it does not name the file: %s", n.Why)
					}
				}
				c.Await("the node to stop", halted(c, i))
				c.StopNode(i)
				if err := c.TryStartNode(i); !errors.Is(err, cluster.ErrStopped) && !errors.Is(err, fsm.ErrCorrupt) {
					t.Errorf("another start: %v", err)
				}
			})
		})
	}
}
