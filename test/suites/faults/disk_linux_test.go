//go:build faults || long_faults

package faults

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/disk"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestDisks makes the disk of the leader, and then of a follower, fail in different ways under load. The other nodes go on. A node with a full disk
// keeps running, reports the problem and serves its own state. A node with a damaged disk may exit instead, and must log the reason. Once the disks
// work again, all nodes must reach the same state.
func TestDisks(t *testing.T) {
	parallel(t)
	dir := t.TempDir()
	disks := mountDisks(t, dir)
	c := cluster.Start(t, cluster.Options{Dir: dir})
	nodes := supervise(c, disks)
	for _, bad := range []struct {
		name   string
		faults disk.Faults
		stays  bool // the process must keep running
		ready  bool // the node may remain ready
	}{
		{"full", disk.Faults{Full: true}, true, false},
		{"slow", disk.Faults{Slow: 30 * time.Millisecond}, true, true},
		{"syncs_fail", disk.Faults{SyncFails: true}, false, false},
		{"read_only", disk.Faults{ReadOnly: true}, false, false},
	} {
		for role, pick := range map[string]func(testing.TB) int{"leader": c.MustLeader, "follower": c.Follower} {
			t.Run(bad.name+"_"+role, func(t *testing.T) {
				long.Subtests(t, "full_follower", "slow_leader", "slow_follower", "read_only_follower")
				tr := trial.New(t, c, c.Client(), load.Options{Namespace: bad.name + "_" + role})
				i := pick(t)
				n := c.Nodes[i]
				tr.Go(c.But(i), trial.Workers)
				tr.Inject(func() error { disks[i].Set(bad.faults); return nil })
				hold(time.Second)
				tr.AwaitProgress()
				if bad.stays && !n.Running() {
					t.Errorf("%s exited: %s", n.ID, n.Log(5))
				}
				if !bad.ready {
					must(t, await.Check(trial.Context(t), n.ID+" to notice the bad disk", noticed(n)))
				}
				if n.Running() {
					err := ownCopy(t, c, i, tr.Load)
					if !bad.stays {
						err = nodes.unlessExited(t, i, err)
					}
					if err != nil {
						t.Error(err)
					}
				}
				disks[i].Set(disk.Faults{})
				if bad.stays {
					must(t, c.AwaitReady(trial.Context(t)))
				} else {
					nodes.awaitReady(t)
				}
				must(t, await.Check(trial.Context(t), n.ID+" to accept changes", recovered(n)))
				tr.Verify(trial.NoFailure)
				t.Logf("%d requests to the disk have failed", disks[i].Met())
			})
		}
	}
	t.Run("syncs_fail_during_a_start", func(t *testing.T) {
		tr := trial.New(t, c, c.Client(), load.Options{Namespace: "start"})
		i := c.Follower(t)
		tr.Go(c.But(i), trial.Workers)
		tr.Inject(func() error { nodes.stop(t, i); return nil })
		disks[i].Set(disk.Faults{SyncFails: true})
		nodes.start(t, i)
		await.True(t, "a sync to fail", func() bool { return nodes.diskFailed(i) })
		tr.AwaitProgress()
		// The node may still exit a few seconds after its disk is good again.
		disks[i].Set(disk.Faults{})
		nodes.awaitReady(t)
		tr.Verify(trial.NoFailure)
	})
}

// mountDisks mounts one disk for each node of a cluster. The test can make these disks fail.
func mountDisks(t testing.TB, dir string) []*disk.Disk {
	t.Helper()
	disks := make([]*disk.Disk, 3)
	for i := range disks {
		id := fmt.Sprintf("n%d", i+1) // the node's id in the cluster
		disks[i] = disk.Start(t, filepath.Join(dir, id), filepath.Join(dir, "contents-"+id))
	}
	return disks
}

// noticed returns a check for whether the node has noticed a disk fault. The check passes if the node has exited. It also passes if the node
// reports that it is not ready because it can't write its log.
func noticed(n *cluster.Node) func(context.Context) error {
	return func(ctx context.Context) error {
		if !n.Running() {
			return nil
		}
		status, body, err := n.Get(ctx, "/ready")
		if err == nil && status == http.StatusServiceUnavailable && strings.Contains(body, "log") {
			return nil
		}
		return unexpected(status, body, err)
	}
}

// recovered returns a check that passes once the node accepts changes again. A node refuses changes while it can't write its
// audit log, and retries that write every two seconds.
func recovered(n *cluster.Node) func(context.Context) error {
	return func(ctx context.Context) error {
		status, body, err := n.Get(ctx, "/ready")
		if err == nil && status == http.StatusOK && !strings.Contains(body, "audit log") {
			return nil
		}
		return unexpected(status, body, err)
	}
}

// ownCopy returns an error if a node with a bad disk does not serve a table from its
// own state.
func ownCopy(t *testing.T, c *cluster.Cluster, i int, l *load.Load) error {
	t.Helper()
	own := c.At(i)
	res, err := own.Do(trial.Context(t), client.Request{
		Method: http.MethodGet, Path: own.TablePath(l.Namespace(), l.Tables()[0]),
		Header: http.Header{"Floeberg-Consistency": {"stale"}},
	})
	if err == nil && res.Status != http.StatusOK {
		err = fmt.Errorf("a stale read from the node with the bad disk: %s", res)
	}
	return err
}

// lastWords returns the last error in a node's log.
func lastWords(n *cluster.Node) string {
	var last string
	for line := range strings.Lines(n.Log(200)) {
		if strings.Contains(line, "level=ERROR") || strings.HasPrefix(line, "floeberg:") || strings.HasPrefix(line, "panic") {
			last = line
		}
	}
	return strings.TrimSpace(last)
}
