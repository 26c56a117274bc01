package clustertest

import (
	"errors"
	"os"
	"time"
)

// KillNode crashes a node, like kill -9; see KillNodes.
func (c *Cluster) KillNode(i int) {
	c.t.Helper()
	c.KillNodes(i)
}

// KillNodes crashes some nodes at the same moment, like kill -9. They neither hand over leadership nor inform other
// nodes, and their files stay as they are: the state is not flushed, and the journal keeps its entries.
// Stopped nodes are skipped.
//
// With Options.TCP the nodes close their files in order, because real time has no moment at which they all wait.
func (c *Cluster) KillNodes(nodes ...int) {
	c.t.Helper()
	if c.opts.TCP {
		for _, i := range nodes {
			c.stop(i, true)
		}
		return
	}
	// Virtual time advances only when all goroutines wait, and no other timer ends at this odd moment. So no file
	// changes during the copy.
	time.Sleep(time.Nanosecond)
	var crashed []int
	for _, i := range nodes {
		if m := c.nodes[i]; c.Running(i) && m.crashed.CompareAndSwap(false, true) {
			if err := os.CopyFS(m.crashDir(), os.DirFS(m.dir)); err != nil {
				c.t.Errorf("crash of %s: %v", ID(i), err)
			}
			crashed = append(crashed, i)
		}
	}
	// The nodes must not acknowledge anything that their copies lack.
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

// crashDir has the files from the moment of a crash, while the node closes its own.
func (m *member) crashDir() string { return m.dir + ".crash" }
