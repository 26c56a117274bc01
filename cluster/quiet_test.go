package cluster_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// countedDisk has two counters: one for the accesses to the Raft log, and one for the probes of the disk.
type countedDisk struct {
	cluster.DiskWatch
	log, probes *atomic.Int64
}

func (d countedDisk) Do(a disk.Access, do func() error) error {
	if a.Part == disk.DataFolder {
		d.probes.Add(1)
	} else {
		d.log.Add(1)
	}
	return d.DiskWatch.Do(a, do)
}

func TestDiskAccessesOfAQuietCluster(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var log, probes atomic.Int64
		c := clustertest.Start(t, clustertest.Options{Adjust: func(_ int, o *cluster.Options) { o.Disk = countedDisk{o.Disk, &log, &probes} }})
		leader := c.Node(c.Leader())
		write := func(times int) {
			for i := range times {
				mustPropose(t, leader, put("k", fmt.Sprint(i)))
				time.Sleep(time.Second / 2)
			}
		}
		write(10)
		log.Store(0)
		probes.Store(0)
		const writes = 40
		write(writes)
		// For each write, a node stores the entry and updates its file "acknowledged". In these 20 s it also saves the
		// handshake results ten times, and moves the journal's entries to the database twice.
		if limit := int64(3 * (2*writes + 11 + 3)); log.Load() > limit || probes.Load() > 0 {
			t.Errorf("%d accesses to the logs and %d probes, want at most %d and none", log.Load(), probes.Load(), limit)
		}
		time.Sleep(10 * time.Second)
		if got := probes.Load(); got < 3*9 {
			t.Errorf("%d probes in ten idle seconds, want one for each node and second", got)
		}
	})
}
