package clustertest

import (
	"errors"
	"os"
	"time"

	"github.com/floeberg/floeberg/test/helpers/damage"
)

// KillNode crashes a node, like kill -9; see KillNodes.
func (c *Cluster) KillNode(i int) {
	c.t.Helper()
	c.KillNodes(i)
}

// KillNodes crashes some nodes at the same time, like kill -9. They neither hand over leadership nor inform other nodes,
// and their files stay as they are: the state is not flushed, and the journal keeps its entries. Stopped nodes are
// skipped.
//
// With Options.TCP the nodes close their files cleanly, because a consistent copy of the files needs all goroutines to be
// blocked, which only virtual time ensures.
func (c *Cluster) KillNodes(nodes ...int) {
	c.t.Helper()
	if c.opts.TCP {
		for _, i := range nodes {
			c.stop(i, true)
		}
		return
	}
	awaitStillness()
	var crashed []int
	for _, i := range nodes {
		if m := c.nodes[i]; c.Running(i) && m.crashed.CompareAndSwap(false, true) {
			if err := os.CopyFS(m.crashDir(), os.DirFS(m.dir)); err != nil {
				c.t.Errorf("crash of %s: %v", ID(i), err)
			}
			crashed = append(crashed, i)
		}
	}
	// Disconnect the nodes, so that they acknowledge no more writes. Such writes would be missing from the copies that were just made.
	for _, i := range crashed {
		c.Network.disconnect(c.Address(i))
	}
	for _, i := range crashed {
		c.stop(i, true)
		m := c.nodes[i]
		if err := errors.Join(os.RemoveAll(m.dir), os.Rename(m.crashDir(), m.dir)); err != nil {
			c.t.Errorf("crash of %s: %v", ID(i), err)
		}
	}
}

// EmptyNode crashes a node if it is running. It then empties the node's data directory, as if the machine had been replaced.
func (c *Cluster) EmptyNode(i int) {
	c.t.Helper()
	c.stop(i, true)
	if err := errors.Join(os.RemoveAll(c.Dir(i)), os.Mkdir(c.Dir(i), 0o700)); err != nil {
		c.t.Errorf("emptying the folder of %s: %v", ID(i), err)
	}
}

// CopyDir replaces a directory with a copy of a node's data directory, like a disk snapshot. If the node is running, the
// test must use virtual time.
func (c *Cluster) CopyDir(i int, to string) {
	c.t.Helper()
	awaitStillness()
	if err := damage.Copy(c.Dir(i), to); err != nil {
		c.t.Errorf("copy of %s: %v", ID(i), err)
	}
}

// awaitStillness waits until all other goroutines are blocked, so that no file changes until the caller blocks again. A sleep achieves this,
// because virtual time advances only when all goroutines are blocked. No other timer fires after just one nanosecond, so only the caller wakes up.
func awaitStillness() { time.Sleep(time.Nanosecond) }

// crashDir returns the directory that receives a copy of the node's files when the node crashes. After the node has closed the original files,
// the copy replaces them.
func (m *member) crashDir() string { return m.dir + ".crash" }
