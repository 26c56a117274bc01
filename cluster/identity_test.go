package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// dropNote deletes a note from the Raft stable store of a stopped node. This simulates older binaries, which write no notes.
func dropNote(t *testing.T, c *clustertest.Cluster, i int, name string) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(c.Dir(i), "raft", raftstore.LogFile), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error { return tx.Bucket([]byte("conf")).Delete([]byte("floeberg.note." + name)) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// Two of three nodes crash before they have ever flushed their state. The third node is then recovered as a separate cluster. When the two
// nodes restart, they still know the original cluster's id, and still have the changes that the third node lacks.
func TestMajorityReturnsFromACrashAfterARecovery(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for _, memberVersion := range []string{"this program", "an older program"} {
		t.Run(memberVersion, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				identified(c)
				id := c.Node(0).ClusterID()
				c.StopNode(2)
				for i := range 5 {
					mustPropose(t, c.Node(0), put("majority", fmt.Sprint(i)))
				}
				c.KillNodes(0, 1)
				recoverNode(t, c, 2)
				c.StartNode(2)
				awaitReady(c, 2)
				for i := range 2 {
					if memberVersion == "an older program" {
						dropNote(t, c, i, "cluster-id")
						if err := os.RemoveAll(filepath.Join(c.Dir(i), "raft", "acknowledged")); err != nil {
							t.Fatal(err)
						}
					}
					c.StartNode(i)
					if got := c.Node(i).ClusterID(); got != id {
						t.Errorf("%s starts in cluster %q, want %q", clustertest.ID(i), got, id)
					}
					time.Sleep(3 * time.Second) // give the node time to ask whether it was removed, as it does without a leader
				}
				c.WaitReady()
				if got := mustRead(t, c.Node(1), "majority"); got != "4" {
					t.Errorf("the majority reads %q, want 4", got)
				}
			})
		})
	}
}

func TestStateOfAnotherClusterIsRefused(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var clusters [2]*clustertest.Cluster
		for i := range clusters {
			clusters[i] = clustertest.Start(t, clustertest.Options{Nodes: 1})
			identified(clusters[i])
		}
		clusters[1].StopNode(0)
		c := clusters[0]
		mustPropose(t, c.Node(0), put("a", "1"))
		c.StopNode(0)
		own := filepath.Join(c.Dir(0), "state")
		if err := errors.Join(os.RemoveAll(own), os.Rename(filepath.Join(clusters[1].Dir(0), "state"), own)); err != nil {
			t.Fatal(err)
		}
		if err := c.TryStartNode(0); err == nil || !strings.Contains(err.Error(), "and the state to cluster") {
			t.Errorf("start: %v", err)
		}
	})
}
