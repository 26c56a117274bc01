//go:build integration

package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// idleLimit is the maximum anonymous memory of an idle node.
const idleLimit = 32 << 20

// startWithTables starts three nodes that have 300 tables.
func startWithTables(t testing.TB) *cluster.Cluster {
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	for i := range 300 {
		must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, ns, fmt.Sprintf("t%d", i)))
	}
	return c
}

// TestIdleMemory checks the memory of idle nodes. It counts only anonymous memory (RssAnon). The other resident pages are mapped from the binary's
// file, so the system can share or drop them.
func TestIdleMemory(t *testing.T) {
	t.Parallel()
	for _, n := range startWithTables(t).Nodes {
		process, err := procfs.NewProc(n.PID())
		if err != nil {
			t.Fatal(err)
		}
		// After ten idle seconds, a node releases the memory that it used for startup and requests.
		var status procfs.ProcStatus
		await.Success(t, "an idle node to return memory", func() error {
			if status, err = process.NewStatus(); err == nil && status.RssAnon > idleLimit {
				return fmt.Errorf("it has %d MB", status.RssAnon/1e6)
			}
			return err
		})
		t.Logf("%s has %d MB of its own, and %d MB of files", n.ID, status.RssAnon/1e6, status.RssFile/1e6)
	}
}

// BenchmarkLimitRestart measures the time from the restart of a node with data until the node is ready. It also measures the size of the
// binary.
func BenchmarkLimitRestart(b *testing.B) {
	c := startWithTables(b)
	node := c.Nodes[c.Follower(b)]
	for b.Loop() {
		b.StopTimer()
		if err := node.Term(await.Timeout); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
		began := time.Now()
		if err := node.Start(); err != nil {
			b.Fatal(err)
		}
		await.Success(b, "the node to be ready", func() error { return node.Ready(context.Background()) })
		if took := time.Since(began); took > 5*time.Second {
			b.Errorf("a node with data needs %s to be ready", took)
		}
	}
	path, err := cluster.Binary()
	if err != nil {
		b.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(info.Size())/1e6, "program-MB")
}
