package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func putKey(name, value string) *command.Transaction {
	return &command.Transaction{Writes: []*command.Write{command.PutValue(state.APIKeyKey([]byte(name)), []byte(value))}}
}

// keyOn returns the record of an API key as authentication sees it.
func keyOn(t *testing.T, n *cluster.Node, name string) (string, error) {
	t.Helper()
	view, err := n.PermissionsView()
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	value, _, err := view.Get(state.APIKeyKey([]byte(name)))
	return string(value.Data), err
}

// After a crash, a node must not serve older data than before the crash. This holds even without a quorum, and even if the node has lost the
// files of its state machine.
func TestCrashDoesNotGoBack(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		for i := range 150 {
			mustPropose(t, c.Node(0), put("a", fmt.Sprint(i)))
			if i == 20 {
				if err := c.Node(1).Snapshot(); err != nil {
					t.Fatal(err)
				}
			}
		}
		for i := range 3 {
			mustRead(t, c.Node(i), "a")
		}
		c.KillNodes(0, 1, 2)
		if err := os.RemoveAll(filepath.Join(c.Dir(1), "state")); err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			c.StartNode(i)
			if got, _, err := read(t.Context(), c.Node(i), cluster.Stale, "a"); got != "149" || err != nil {
				t.Errorf("%s reads %q, %v; want 149", clustertest.ID(i), got, err)
			}
			c.KillNode(i)
		}
	})
}

// A power cut can lose the newest commit index. The node then refuses to read the records that the last entries may
// have changed, even after further restarts, until there is a leader.
func TestPowerCutDoesNotGoBack(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustPropose(t, c.Node(0), putKey("operator", "valid"))
		mustPropose(t, c.Node(0), putKey("leaked", "valid"))
		mustRead(t, c.Node(0), "a")
		marks := filepath.Join(c.Dir(0), "raft", "acknowledged")
		synced, err := os.ReadFile(marks)
		if err != nil {
			t.Fatal(err)
		}
		mustPropose(t, c.Node(0), putKey("leaked", "revoked"))
		mustRead(t, c.Node(0), "a")
		c.KillNodes(0, 1, 2)
		if err := os.WriteFile(marks, synced, 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			c.StartNode(0)
			if _, _, err := read(t.Context(), c.Node(0), cluster.Stale, "a"); !errors.Is(err, cluster.ErrUnsettled) {
				t.Errorf("a stale read: %v", err)
			}
			if got, err := keyOn(t, c.Node(0), "leaked"); !errors.Is(err, cluster.ErrUnsettled) {
				t.Errorf("the revoked key is %q, %v", got, err)
			}
			if got, err := keyOn(t, c.Node(0), "operator"); got != "valid" || err != nil {
				t.Errorf("the operator's key is %q, %v", got, err)
			}
			c.StopNode(0)
		}
		c.StartAll()
		c.WaitReady()
		if got, err := keyOn(t, c.Node(0), "leaked"); got != "revoked" || err != nil || c.Node(0).ReadyForReads() != nil {
			t.Errorf("with a leader the key is %q, %v; stale reads: %v", got, err, c.Node(0).ReadyForReads())
		}
	})
}

// After a clean stop, a node knows that it never applied the tail of its log, so it can serve stale reads. After a
// crash, those entries are in doubt until a new leader commits or discards them.
func TestEntriesThatWereNeverCommitted(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		leader := c.Leader()
		mustPropose(t, c.Node(leader), put("a", "1"))
		c.Isolate(leader)
		if _, err := c.Node(leader).Propose(within(t, 5*time.Second), put("a", "2")); !errors.Is(err, cluster.ErrUnknown) {
			t.Fatalf("a write without a majority: %v", err)
		}
		c.StopNode(leader)
		c.StartNode(leader)
		if got, _, err := read(t.Context(), c.Node(leader), cluster.Stale, "a"); got != "1" || err != nil {
			t.Errorf("after a clean stop: %q, %v", got, err)
		}
		c.KillNode(leader)
		c.StartNode(leader)
		if err := c.Node(leader).ReadyForReads(); !errors.Is(err, cluster.ErrUnsettled) {
			t.Errorf("after a crash: %v", err)
		}
		c.Heal(leader)
		c.WaitReady()
		if got, _, err := read(t.Context(), c.Node(leader), cluster.Stale, "a"); got != "1" || err != nil {
			t.Errorf("with a new leader: %q, %v", got, err)
		}
	})
}

// A node without data does not show an empty catalog.
func TestNoStaleReadsWithoutData(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Stopped: true})
		c.StartNode(0)
		if _, _, err := read(t.Context(), c.Node(0), cluster.Stale, "a"); !errors.Is(err, cluster.ErrUnsettled) {
			t.Error(err)
		}
	})
}

// A single node that has lost Raft's whole directory must not begin an empty cluster, even if the cluster was created
// only recently.
func TestYoungNodeWithoutItsRaftFolder(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 1})
		identified(c)
		mustPropose(t, c.Node(0), put("k", "v"))
		c.KillNode(0)
		if err := os.RemoveAll(filepath.Join(c.Dir(0), "raft")); err != nil {
			t.Fatal(err)
		}
		if err := c.TryStartNode(0); !errors.Is(err, cluster.ErrLogLost) {
			t.Errorf("got %v", err)
		}
	})
}
