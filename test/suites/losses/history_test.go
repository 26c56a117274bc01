//go:build integration

package losses

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

// history describes the events that a cluster goes through before a file is damaged.
type history struct {
	name string
	// snapshots makes the nodes flush their states and truncate their logs.
	snapshots bool
	// election causes an election after the copies in recording.oldDir were made. These copies then lack the newest term and vote.
	election bool
	// stopped makes the nodes shut down cleanly. Otherwise they crash, with the last commits only in their journals.
	stopped bool
	// powerCut makes all nodes also lose their last writes to unsyncedFile.
	powerCut bool

	// These fields select the cases that run without -all-losses. If fixedLog is set, the first column of the test matrix gets every kind of damage
	// to the Raft log's files. If fixedSample is set, a sample of cases is spread over all columns. The sample covers each file and each kind of
	// damage.
	fixedLog, fixedSample bool
}

var histories = []history{
	{name: "young"},
	{name: "reelected", election: true, fixedLog: true},
	{name: "old", snapshots: true, election: true, fixedLog: true, fixedSample: true},
	{name: "stopped", snapshots: true, stopped: true, fixedSample: true},
	{name: "power_cut", powerCut: true, fixedLog: true},
}

// unsyncedFile is the only file that a node does not sync before it responds to a write.
const unsyncedFile = "raft/acknowledged"

// recording holds the nodes' data directories at the end of a history. Each test case begins with a copy of these directories.
type recording struct {
	history
	root string
	// These fields are node indexes. The fields "leader" and "follower" identify the nodes that had these roles at the end of the history. The
	// field "third" identifies the other follower, which is the only node that can lack commits.
	leader, follower, third int
	acknowledged            commits
	// shown is the result of each node's last stale read.
	shown [3]commits
	// shownByCopy holds the result of each node's last stale read before the copies in oldDir were made.
	shownByCopy [3]commits
	end         time.Time
}

func (r *recording) dir(i int) string { return filepath.Join(r.root, clustertest.ID(i)) }

// oldDir is a copy of a node's directory from the middle of the history.
func (r *recording) oldDir(i int) string { return r.dir(i) + ".old" }

// syncedDir is a copy of a node's directory from just before the last commits.
func (r *recording) syncedDir(i int) string { return r.dir(i) + ".synced" }

func newCluster(t *testing.T, logger *slog.Logger) *clustertest.Cluster {
	return clustertest.Start(t, clustertest.Options{Stopped: true, Logger: logger, Adjust: func(_ int, o *cluster.Options) {
		o.TrailingLogs, o.StabilizeAfter, o.StatusInterval = 4, 250*time.Millisecond, 250*time.Millisecond
	}})
}

// record runs a cluster through the history and saves the nodes' data directories. If lagging is set, the third node crashes early.
func (h history) record(t *testing.T, lagging bool) *recording {
	r := &recording{history: h, root: t.TempDir()}
	clustertest.Run(t, func(t *testing.T) {
		c := newCluster(t, nil)
		c.StartAll()
		c.WaitReady()
		r.leader = c.Leader()
		r.follower, r.third = (r.leader+1)%3, (r.leader+2)%3

		r.write(t, c, h.snapshots)
		if lagging {
			c.KillNode(r.third)
		}
		r.write(t, c, false)
		r.copyFolders(t, c, r.oldDir)
		r.shownByCopy = r.shown
		if h.election {
			must(t, c.Node(r.leader).Transfer(t.Context(), clustertest.ID(r.follower)))
			r.leader, r.follower = r.follower, r.leader
		}
		r.write(t, c, h.snapshots)
		r.write(t, c, false)
		time.Sleep(10100 * time.Millisecond) // the entries move out of the journal
		r.copyFolders(t, c, r.syncedDir)
		r.write(t, c, false)
		if h.stopped {
			for _, i := range []int{r.third, r.follower, r.leader} {
				c.StopNode(i)
			}
		}
		c.KillNodes(0, 1, 2)
		r.copyFolders(t, c, r.dir)
		for i := 0; h.powerCut && i < c.Len(); i++ {
			must(t, damage.Loss{Path: unsyncedFile, Kind: damage.Older}.Apply(r.dir(i), r.syncedDir(i)))
		}
		r.end = time.Now()
	})
	if t.Failed() {
		t.FailNow()
	}
	return r
}

// write makes some commits, reads them on all running nodes, and then optionally takes snapshots.
func (r *recording) write(t *testing.T, c *clustertest.Cluster, snapshots bool) {
	for range 8 {
		name := fmt.Sprint("before-", len(r.acknowledged))
		must(t, commit(c.Node(r.leader), name))
		r.acknowledged = append(r.acknowledged, name)
	}
	for i := range c.Len() {
		if !c.Running(i) {
			continue
		}
		must(t, c.Node(i).CatchUp(t.Context()))
		var err error
		r.shown[i], err = r.acknowledged.read(c.Node(i), cluster.Stale)
		must(t, err)
		if snapshots {
			must(t, c.Node(i).Snapshot())
		}
	}
}

func (r *recording) copyFolders(t *testing.T, c *clustertest.Cluster, to func(int) string) {
	time.Sleep(time.Nanosecond) // returns when all nodes wait, so no file changes during the copy
	for i := range c.Len() {
		must(t, damage.Copy(c.Dir(i), to(i)))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
