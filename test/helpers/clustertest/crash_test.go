package clustertest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestMain(m *testing.M) { clustertest.VerifyTestMain(m) }

// A crash leaves the Raft log's journal file on disk, and a clean stop removes it.
func TestKilledNodesKeepTheirFiles(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.KillNodes(0, 1)
		c.StopNode(2)
		for i, want := range []bool{true, true, false} {
			_, err := os.Stat(filepath.Join(c.Dir(i), "raft", "journal"))
			if (err == nil) != want {
				t.Errorf("journal of %s: %v, want one: %t", clustertest.ID(i), err, want)
			}
		}
		c.StartAll()
		c.WaitReady()
	})
}
