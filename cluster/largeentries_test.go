//go:build !race

package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// A node that was down catches up on many large log entries, and then serves their values.
func TestLargeEntries(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		late := c.Follower()
		c.StopNode(late)
		value := func(i int) string { return string(bytes.Repeat([]byte{byte('a' + i)}, 3<<20)) }
		const entries = 12
		for i := range entries {
			mustPropose(t, c.Node(c.Leader()), put(fmt.Sprint("large", i), value(i)))
		}
		c.StartNode(late)
		c.WaitReady()
		for i := range entries {
			got, _, err := read(t.Context(), c.Node(late), cluster.Linearizable, fmt.Sprint("large", i))
			if err != nil || got != value(i) {
				t.Errorf("entry %d: %d bytes, %v", i, len(got), err)
			}
		}
	})
}

// The log is truncated by size, long before it has TrailingLogs entries. The newest entries are kept, and not every truncation needs a snapshot.
func TestLogIsCutBySize(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var snapshots atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) {
			o.GossipListen, o.LogBytes = "", 8<<20
			o.Events.SnapshotTaken = func(time.Duration, int64) { snapshots.Add(1) }
		}})
		n := c.Node(0)
		value := strings.Repeat("x", 20<<10)
		const entries = 1000
		for i := range entries {
			mustPropose(t, n, put(fmt.Sprint(i%10), value))
			time.Sleep(10 * time.Millisecond) // the node checks the size of its log meanwhile
		}
		c.Await("a cut", func() string {
			if _, err := n.Committed(1, 1, 1); !errors.Is(err, cluster.ErrLogCut) {
				return fmt.Sprintf("entry 1: %v", err)
			}
			return ""
		})
		// The last 100 entries take 2 MB, so they are within the 4 MB that a truncation keeps.
		if _, err := n.Committed(n.CommitIndex()-100, 1, 1); err != nil {
			t.Errorf("the end of the log: %v", err)
		}
		if got := snapshots.Load(); got == 0 || got > 20 {
			t.Errorf("%d snapshots for 20 MB", got)
		}
	})
}

// A few large entries trigger a snapshot, because a node reads all entries since the last snapshot at startup.
func TestFewLargeEntriesCauseASnapshot(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var snapshots atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Adjust: func(_ int, o *cluster.Options) {
			o.GossipListen, o.LogBytes, o.SnapshotInterval = "", 32<<20, time.Second
			o.Events.SnapshotTaken = func(time.Duration, int64) { snapshots.Add(1) }
		}})
		for range 10 {
			mustPropose(t, c.Node(0), put("key", strings.Repeat("x", 300<<10)))
		}
		c.Await("a snapshot", func() string {
			if snapshots.Load() == 0 {
				return "none yet"
			}
			return ""
		})
		if _, err := c.Node(0).Committed(1, 1, 1); err != nil {
			t.Errorf("the log was cut, although other nodes may need it: %v", err)
		}
	})
}
