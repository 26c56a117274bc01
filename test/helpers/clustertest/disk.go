package clustertest

import (
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// HangDisk makes each write to a node's Raft log wait until HealDisk, or until the node is stopped or killed. The node's disk probes wait too. Access
// to the state database is not affected.
func (c *Cluster) HangDisk(i int) { c.nodes[i].disk.set(forever) }

// SlowDisk is like HangDisk, but delays each write by the given time.
func (c *Cluster) SlowDisk(i int, takes time.Duration) { c.nodes[i].disk.set(takes) }

// HealDisk ends HangDisk and SlowDisk.
func (c *Cluster) HealDisk(i int) { c.nodes[i].disk.set(0) }

// HangAccess simulates a disk access outside of a node's Raft log, for example to its audit log. The access hangs until
// end is called.
func (c *Cluster) HangAccess(i int, a disk.Access) (end func()) {
	ended := make(chan struct{})
	go func() {
		_ = c.nodes[i].disk.Watch.Do(a, func() error { <-ended; return nil }) // the callback never fails
	}()
	end = sync.OnceFunc(func() { close(ended) })
	c.t.Cleanup(end)
	return end
}

const forever = 1000 * time.Hour

// delayedDisk wraps a node's disk.Watch, and can delay the disk accesses.
type delayedDisk struct {
	disk.Watch

	mu      sync.Mutex
	takes   time.Duration
	changed chan struct{}
}

func (d *delayedDisk) set(takes time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.changed != nil {
		close(d.changed)
	}
	d.takes, d.changed = takes, make(chan struct{})
}

// Do implements cluster.DiskWatch. A node periodically probes its disk with a sync, and Do skips that sync. One real sync would take longer
// than simulating a whole second of the cluster's other work.
func (d *delayedDisk) Do(a disk.Access, do func() error) error {
	return d.Watch.Do(a, func() error {
		d.wait()
		if a.Part == disk.DataFolder {
			return nil
		}
		return do()
	})
}

// watchState reports an access to the state database to the cluster.DiskWatch, as the real binary does. It injects no delay, because Pebble holds
// mutexes during the access, and virtual time stops while a goroutine waits for a mutex.
func (d *delayedDisk) watchState(bytes int64, timeout time.Duration, do func() error) error {
	return d.Watch.Do(disk.Access{Part: disk.State, Bytes: bytes, Timeout: timeout}, do)
}

func (d *delayedDisk) wait() {
	for began := time.Now(); ; {
		d.mu.Lock()
		left, changed := d.takes-time.Since(began), d.changed
		d.mu.Unlock()
		if left <= 0 {
			return
		}
		select {
		case <-time.After(left):
		case <-changed:
		}
	}
}
