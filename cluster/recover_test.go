package cluster_test

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

func openRaftFiles(t *testing.T, dir string) *cluster.RaftFiles {
	t.Helper()
	r, err := cluster.OpenRaftFiles(filepath.Join(dir, "raft"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// identityOf returns the cluster's id from a node's directories.
func identityOf(t *testing.T, dir string) string {
	t.Helper()
	r := openRaftFiles(t, dir)
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, "state")})
	if err != nil {
		t.Fatal(err)
	}
	id, err := r.ClusterID(machine)
	if err := errors.Join(err, r.Close(), machine.Close()); err != nil {
		t.Fatal(err)
	}
	return id
}

// recoverNode creates a new cluster from the data of node i, with the nodes in others as additional voters. It moves the old
// directories to "old".
func recoverNode(t *testing.T, c *clustertest.Cluster, i int, others ...int) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := c.Dir(i)
	r := openRaftFiles(t, dir)
	was, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, "state")})
	must(err)
	needsRestore, err := r.Check(was)
	must(err)
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, "new", "state")})
	must(err)
	var stream io.ReadCloser
	switch applied, _ := was.Applied(); {
	case needsRestore:
		stream, err = r.Snapshot()
	case applied > 0:
		out, in := io.Pipe()
		go func() {
			_, err := was.WriteSnapshot(in)
			_ = in.CloseWithError(err)
		}()
		stream = out
	}
	must(err)
	if stream != nil {
		must(machine.Restore(stream))
	}
	must(r.Replay(t.Context(), machine))
	var servers []cluster.Server
	members := append([]int{i}, others...)
	slices.Sort(members)
	for _, k := range members {
		servers = append(servers, cluster.Server{ID: clustertest.ID(k), Address: c.Address(k), Voter: true})
	}
	must(r.Found(filepath.Join(dir, "new", "raft"), machine, servers))
	must(errors.Join(was.Close(), machine.Close(), r.Close(), os.Mkdir(filepath.Join(dir, "old"), 0o700)))
	for _, name := range []string{"raft", "state"} {
		must(os.Rename(filepath.Join(dir, name), filepath.Join(dir, "old", name)))
		must(os.Rename(filepath.Join(dir, "new", name), filepath.Join(dir, name)))
	}
}

// If a recovered cluster has new, empty voters, these must be able to vote from the start, because the quorum needs them.
func TestRecoverWithEmptyVoters(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		mustPropose(t, c.Node(0), put("a", "1"))
		index := c.Node(c.Leader()).Status().AppliedIndex
		if err := c.Node(1).WaitApplied(t.Context(), index); err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			c.KillNode(i)
		}
		recoverNode(t, c, 1, 0, 2)
		for _, i := range []int{0, 2} {
			if err := os.RemoveAll(c.Dir(i)); err != nil {
				t.Fatal(err)
			}
		}
		c.StartAll()
		sameCluster(t, c)
		mustPropose(t, c.Node(2), put("b", "1"))
		for i := range 3 {
			if got := mustRead(t, c.Node(i), "a"); got != "1" {
				t.Errorf("%s reads %q, want 1", clustertest.ID(i), got)
			}
		}
	})
}

// leaveOneUntold stops all nodes, the leader last. The leader's log then ends with a write that no other node has.
// leaveOneUntold returns the leader.
func leaveOneUntold(t *testing.T, c *clustertest.Cluster, name string) int {
	t.Helper()
	for {
		leader := c.Leader()
		for i := range c.Len() {
			if i != leader {
				c.KillNode(i)
			}
		}
		_, err := c.Node(leader).Propose(within(t, time.Second), put(name, "1"))
		if errors.Is(err, cluster.ErrUnknown) {
			c.KillNode(leader)
			return leader
		}
		// The leader noticed that it was alone before the write arrived, so the write is not in its log. Try again.
		if !errors.Is(err, cluster.ErrUnavailable) {
			t.Fatalf("a proposal without a majority: %v", err)
		}
		c.StartAll()
		c.WaitReady()
	}
}

// An isolated leader has an uncommitted change. The majority has used the same revision for another change, which
// clients have seen. A recovery from the isolated leader applies the uncommitted change under a new revision.
func TestRecoverWithUncommittedChanges(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3})
		survivor, other := c.Leader(), c.Follower()
		kept := mustPropose(t, c.Node(survivor), put("kept", "1")).Revision
		c.Isolate(survivor)
		if _, err := c.Node(survivor).Propose(within(t, time.Second), put("a", "dropped")); !errors.Is(err, cluster.ErrUnknown) {
			t.Fatalf("a proposal without a majority: %v", err)
		}
		seen := mustPropose(t, c.Node(other), put("a", "seen")).Revision
		for i := range 3 {
			c.StopNode(i)
		}
		recoverNode(t, c, survivor)
		c.StartNode(survivor)
		awaitReady(c, survivor)
		n := c.Node(survivor)
		value, revision, err := read(t.Context(), n, cluster.Linearizable, "a")
		if err != nil || value != "dropped" || revision <= seen {
			t.Errorf("a is %q at revision %d, %v; clients saw another value at %d", value, revision, err, seen)
		}
		if next := mustPropose(t, n, put("a", "next", atRevision("a", revision), atRevision("kept", kept))); next.Revision <= revision {
			t.Errorf("revision %d follows %d", next.Revision, revision)
		}
	})
}

// After the loss of two of three nodes, the remaining node has all acknowledged writes and continues alone. The test recovers
// it in three ways: from its state, from a snapshot and the log, and from the log alone.
func TestRecover(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ snapshot, stateLost bool }{
		"state":                  {false, false},
		"log":                    {false, true},
		"state after a snapshot": {true, false},
		"snapshot and log":       {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				identified(c)
				leader := c.Leader()
				n := c.Node(leader)
				for i := range 20 {
					mustPropose(t, n, put(fmt.Sprint("acknowledged ", i), "1"))
					for j := 0; i == 10 && tc.snapshot && j < c.Len(); j++ {
						if err := c.Node(j).Snapshot(); err != nil {
							t.Fatal(err)
						}
					}
				}
				id := n.ClusterID()
				leader = leaveOneUntold(t, c, "nobody was told")

				mine, theirs := openRaftFiles(t, c.Dir(leader)), openRaftFiles(t, c.Dir((leader+1)%c.Len()))
				facts, other := mine.Facts(), theirs.Facts()
				if err := errors.Join(mine.Close(), theirs.Close()); err != nil {
					t.Fatal(err)
				}
				if facts.LastIndex <= other.LastIndex || facts.LastTerm < other.LastTerm || len(facts.Servers) != 3 || facts.ChangedMs == 0 || (facts.SnapshotIndex > 0) != tc.snapshot {
					t.Errorf("the one that led has %+v, another %+v", facts, other)
				}
				if tc.stateLost {
					if err := os.RemoveAll(filepath.Join(c.Dir(leader), "state")); err != nil {
						t.Fatal(err)
					}
				}
				if got := identityOf(t, c.Dir(leader)); got != id {
					t.Errorf("it is of cluster %q, not %q", got, id)
				}
				recoverNode(t, c, leader)
				c.StartNode(leader)
				c.WaitReady()
				n = c.Node(leader)
				for i := range 20 {
					if v, _, err := read(t.Context(), n, cluster.Linearizable, fmt.Sprint("acknowledged ", i)); v != "1" || err != nil {
						t.Errorf("entry %d: %q, %v", i, v, err)
					}
				}
				if v, _, err := read(t.Context(), n, cluster.Linearizable, "nobody was told"); v != "1" || err != nil {
					t.Errorf("the last entry: %q, %v", v, err)
				}
				// The old majority may still be alive, so the recovered cluster has an id of its own.
				c.Await("the new id", func() string {
					if got := n.ClusterID(); got == id || got == "" {
						return fmt.Sprintf("cluster %s was recovered as %q", id, got)
					}
					return ""
				})
				mustPropose(t, n, put("goes on", "1"))
				if _, _, err := c.Machine(leader).VerifyChecksum(t.Context()); err != nil {
					t.Error(err)
				}
				c.StopNode(leader)
				c.StartNode(leader)
				c.WaitReady()
				if v, _, err := read(t.Context(), c.Node(leader), cluster.Linearizable, "goes on"); v != "1" || err != nil {
					t.Errorf("after another restart: %q, %v", v, err)
				}

				// The data from before the recovery is intact.
				c.StopNode(leader)
				old := openRaftFiles(t, filepath.Join(c.Dir(leader), "old"))
				if again := old.Facts(); again.LastIndex != facts.LastIndex || again.LastTerm != facts.LastTerm {
					t.Errorf("the old log goes to %d, not %d", again.LastIndex, facts.LastIndex)
				}
				if err := old.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestRecoverWithoutData(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		logger := slog.New(slog.DiscardHandler)
		if _, err := cluster.OpenRaftFiles(t.TempDir(), logger); !errors.Is(err, cluster.ErrNoRaftFiles) {
			t.Errorf("an empty folder: %v", err)
		}
		c := clustertest.Start(t, clustertest.Options{Stopped: true})
		c.StartNode(0)
		c.StopNode(0)
		if _, err := cluster.OpenRaftFiles(filepath.Join(c.Dir(0), "raft"), logger); !errors.Is(err, cluster.ErrNoRaftFiles) {
			t.Errorf("a node that was in no cluster: %v", err)
		}
	})
}

func awaitReady(c *clustertest.Cluster, i int) {
	c.Await(clustertest.ID(i)+" to be ready", func() string {
		if err := c.Node(i).Ready(); err != nil {
			return err.Error()
		}
		return ""
	})
}

// A cluster is recovered from one node while the old quorum is still alive: either the node was only partitioned, or the
// quorum comes back later. In any order of events, neither cluster loses an acknowledged write, and each reports that the
// other exists.
func TestRecoverWhileTheMajorityLives(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		majorityStops, recoveredStops bool // which side stays down until the other has accepted changes
		bothRecovered                 bool
	}{
		"the majority lives":                   {},
		"it comes back":                        {majorityStops: true},
		"it comes back while the node is down": {majorityStops: true, recoveredStops: true},
		"the majority was recovered as well":   {majorityStops: true, bothRecovered: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Nodes: 3})
				identified(c)
				mustPropose(t, c.Node(c.Leader()), put("common", "1"))
				cut := c.Follower()
				one, other := (cut+1)%3, (cut+2)%3
				c.StopNode(cut)
				if tc.majorityStops {
					c.StopNode(one)
					c.StopNode(other)
				} else {
					mustPropose(t, c.Node(one), put("majority", "1"))
				}
				recoverNode(t, c, cut)
				c.StartNode(cut)
				awaitReady(c, cut)
				mustPropose(t, c.Node(cut), put("recovered", "1"))
				if o, err := c.Node(cut).Overview(t.Context()); err != nil || !strings.Contains(strings.Join(o.Warnings, "\n"), "has 1 voter") {
					t.Errorf("warnings after the recovery: %q, %v", o.Warnings, err)
				}
				if tc.recoveredStops {
					c.StopNode(cut)
				}
				if tc.bothRecovered {
					recoverNode(t, c, one)
					c.StartNode(one)
					awaitReady(c, one)
				} else if tc.majorityStops {
					c.StartNode(one)
					c.StartNode(other)
					awaitReady(c, one)
				}
				if !tc.bothRecovered && !tc.recoveredStops {
					keepOldCluster(t, c, one)
				}
				mustPropose(t, c.Node(one), put("majority", "2"))
				if tc.recoveredStops {
					c.StartNode(cut)
					awaitReady(c, cut)
					keepOldCluster(t, c, one)
				}
				for _, side := range []struct {
					node                 int
					own, ownValue, other string
				}{{cut, "recovered", "1", "majority"}, {one, "majority", "2", "recovered"}} {
					c.Await("a warning of the other cluster", func() string {
						o, err := c.Node(side.node).Overview(t.Context())
						if text := strings.Join(o.Warnings, "\n"); !strings.Contains(text, "another cluster responds here") {
							return fmt.Sprint(text, err)
						}
						return ""
					})
					n := c.Node(side.node)
					if got := mustRead(t, n, side.own); got != side.ownValue {
						t.Errorf("%s reads %q of its own side", clustertest.ID(side.node), got)
					}
					if got := mustRead(t, n, side.other); got != "" {
						t.Errorf("%s reads %q of the other side", clustertest.ID(side.node), got)
					}
					mustPropose(t, n, put("goes on", "1"))
				}
			})
		})
	}
}
