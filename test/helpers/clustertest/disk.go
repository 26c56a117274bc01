package clustertest

import (
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// HangDisk makes each write to a node's Raft log wait until HealDisk, or until the node is stopped or killed. The node's
// probes of its disk wait too. The state is not affected.
func (c *Cluster) HangDisk(i int) { c.nodes[i].disk.set(forever) }

// SlowDisk is like HangDisk, but delays each write by the given time.
func (c *Cluster) SlowDisk(i int, takes time.Duration) { c.nodes[i].disk.set(takes) }

// HealDisk ends HangDisk and SlowDisk.
func (c *Cluster) HealDisk(i int) { c.nodes[i].disk.set(0) }

// HangAccess begins an access to another part of a node's files, such as its audit log. It hangs until end is called.
func (c *Cluster) HangAccess(i int, a disk.Access) (end func()) {
	ended := make(chan struct{})
	go func() {
		_ = c.nodes[i].disk.Watch.Do(a, func() error { <-ended; return nil }) // Do returns the callback's nil
	}()
	end = sync.OnceFunc(func() { close(ended) })
	c.t.Cleanup(end)
	return end
}

const forever = 1000 * time.Hour

// delayedDisk is a node's watch of its disk, which also delays the accesses.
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

// Do implements cluster.DiskWatch. It leaves out the real sync of a probe, which would cost more than the rest of a
// second of virtual time.
func (d *delayedDisk) Do(a disk.Access, do func() error) error {
	return d.Watch.Do(a, func() error {
		d.wait()
		if a.Part == disk.DataFolder {
			return nil
		}
		return do()
	})
}

// watchState watches an access to the state, as the binary does. It has no delay, because Pebble holds mutexes.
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
