//go:build upgrades || long_upgrades

package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestOldDataOpensWhole fills three nodes of each release, and brings their data to this version in each way. All tables must have the rows
// of a model. Then commits, undo, undrop, purges and maintenance must work.
func TestOldDataOpensWhole(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	inCI := cluster.LastRelease.Number + "/lost-member"
	for _, release := range cluster.Releases {
		for way, open := range map[string]func(*oldCluster){
			"stop":        (*oldCluster).openAfterStop,
			"kill":        (*oldCluster).openAfterKill,
			"lost-member": (*oldCluster).openWithoutLeader,
			"backup":      (*oldCluster).restoreBackup,
			"archive":     (*oldCluster).restoreArchive,
		} {
			name := release.Number + "/" + way
			t.Run(name, func(t *testing.T) {
				if name != inCI {
					long.Only(t)
				}
				t.Parallel()
				old := startOldCluster(t, release)
				open(old)
				awaitWritable(t, old.cluster)
				old.check()
				old.checkPast()
				old.work()
			})
		}
	}
}

// oldCluster is a cluster that a release has filled.
type oldCluster struct {
	*oldCatalog
	release cluster.Release
	options cluster.Options
	// early is a backup that lacks the later changes.
	early listed
	// repair lets the release's failing purge succeed. Call it when the release has ended.
	repair func()
}

func startOldCluster(t *testing.T, release cluster.Release) *oldCluster {
	o := &oldCluster{release: release, options: cluster.Options{
		Binary: release.MustBinary(t), Warehouse: "file://" + t.TempDir(), PurgeAtOnce: release.DelaysPurges(),
		Args: []string{"--backup-store", "file://" + t.TempDir(), "--log-archive-interval", "1s"},
	}}
	o.oldCatalog = newOldCatalog(t, start(t, o.options), release)
	o.early = backupOfRelease(t, o.cluster.Nodes[0])
	o.change()
	o.repair = o.leavePurge()
	return o
}

func (o *oldCluster) kill() {
	for _, n := range o.cluster.Nodes {
		noErrors(o.t, n.Kill9())
	}
	o.repair()
}

func (o *oldCluster) openAfterStop() {
	o.cluster.UpgradeAll(o.t)
	o.repair()
}

func (o *oldCluster) openAfterKill() {
	o.kill()
	o.cluster.UpgradeAll(o.t)
}

// openWithoutLeader starts all nodes except the former leader, which it then removes.
func (o *oldCluster) openWithoutLeader() {
	s := o.cluster
	leader := s.MustLeader(o.t)
	lost := s.Nodes[leader].ID
	o.kill()
	files := filesBelow(o.t, s.Warehouse())
	s.Nodes = slices.Delete(s.Nodes, leader, leader+1)
	s.UpgradeAll(o.t)
	if o.release.Version < command.OldestWritten {
		o.wantReadOnly(files)
	} else {
		o.overwrite("kept")
	}
	o.check()
	o.checkPast()
	o.run("cluster remove --yes " + lost)
}

// wantReadOnly checks that the nodes refuse changes, and that the warehouse keeps its files although a purge is due.
func (o *oldCluster) wantReadOnly(files []string) {
	for i := range o.cluster.Nodes {
		wantChangesRefused(o.t, o.cluster, i, o.ns, "kept")
	}
	const overdue = time.Second
	awaitTaskThat(o.t, o.cluster.Client(), o.ns, "due", func(last task) bool { return time.Since(last.RetryAt) > overdue })
	if diff := cmp.Diff(files, filesBelow(o.t, o.cluster.Warehouse())); diff != "" {
		o.t.Errorf("the files of the warehouse (-release +now):\n%s", diff)
	}
}

func (o *oldCluster) restoreBackup() {
	o.restore(backupOfRelease(o.t, o.cluster.Nodes[0]).ID)
}

func (o *oldCluster) restoreArchive() {
	archived(o.t, o.cluster, indexNow(o.t, o.cluster.Client(), o.ns))
	o.restore(o.early.ID + " --to-index latest")
}

// restore kills the release, and restores its data into a new cluster.
func (o *oldCluster) restore(what string) {
	o.kill()
	o.options.Binary = ""
	o.cluster = start(o.t, o.options)
	o.run("backup restore --yes --cluster-id " + o.early.ClusterID + " " + what)
	o.run("cluster activate --yes")
}
