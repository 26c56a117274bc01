package clustertest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// Options configure a Cluster.
type Options struct {
	// Nodes is the number of nodes. Default: 3.
	Nodes int
	// Adjust changes a node's options before each start.
	Adjust func(i int, o *cluster.Options)
	// Machine wraps a node's state machine at each start. Optional.
	Machine func(i int, m *fsm.Machine) cluster.Machine
	// NewestCommand is called at each start of a node, and returns the newest command version that the node supports. A
	// result of 0 selects the newest version of this build. Optional.
	NewestCommand func(i int) uint32
	// Logger receives the nodes' logs. Default: standard error if FLOEBERG_TEST_LOG is set,
	// otherwise discarded.
	Logger *slog.Logger
	// Stopped makes Start return before any node is started.
	Stopped bool
	// Network connects the nodes. Pass another cluster's network if the two clusters must reach each other. Default: a new
	// network.
	Network *Network
	// TCP connects the nodes by real sockets on loopback. The test must then run in real time, and can't cut connections.
	TCP bool
}

// Cluster is a cluster for a test. Its methods fail the test on errors.
type Cluster struct {
	// Network connects the nodes. It is nil with Options.TCP.
	Network *Network

	t     testing.TB
	opts  Options
	nodes []*member
}

type member struct {
	dir             string
	cluster, gossip string
	disk            delayedDisk
	crashed         atomic.Bool // true from a crash until the next start

	mu      sync.Mutex
	node    *cluster.Node
	machine *fsm.Machine
	halted  error
}

// Start runs a cluster until the end of the test. It returns when all nodes are ready.
func Start(t testing.TB, opts Options) *Cluster {
	t.Helper()
	if opts.Nodes == 0 {
		opts.Nodes = 3
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
		if os.Getenv("FLOEBERG_TEST_LOG") != "" {
			opts.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
		}
	}
	c := &Cluster{Network: opts.Network, t: t, opts: opts}
	if c.Network == nil && !opts.TCP {
		c.Network = newNetwork()
	}
	for range opts.Nodes {
		c.nodes = append(c.nodes, &member{dir: t.TempDir(), cluster: c.newAddress(), gossip: c.newAddress()})
	}
	t.Cleanup(func() {
		for i := range c.nodes {
			c.stop(i, true)
		}
	})
	if !opts.Stopped {
		c.StartAll()
		c.WaitReady()
	}
	return c
}

func (c *Cluster) newAddress() string {
	if c.opts.TCP {
		return port.Address(c.t)
	}
	return c.Network.newAddress()
}

// ID returns a node's id.
func ID(i int) string { return fmt.Sprintf("n%d", i+1) }

// Len returns the number of nodes, including stopped ones.
func (c *Cluster) Len() int { return len(c.nodes) }

// StartAll starts all stopped nodes.
func (c *Cluster) StartAll() {
	c.t.Helper()
	for i := range c.nodes {
		if !c.Running(i) {
			c.StartNode(i)
		}
	}
}

// StartNode starts or restarts a node.
func (c *Cluster) StartNode(i int) {
	c.t.Helper()
	if err := c.TryStartNode(i); err != nil {
		c.t.Fatalf("start of %s: %v", ID(i), err)
	}
}

// TryStartNode starts a node and returns the error, instead of failing the test.
func (c *Cluster) TryStartNode(i int) error {
	m := c.nodes[i]
	logger := c.opts.Logger.With("node", ID(i))
	m.crashed.Store(false)
	halt := func(err error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.halted = err
	}
	halt(nil)
	ofState := fsm.Options{Dir: filepath.Join(m.dir, "state"), FS: fsm.WatchedFS(m.disk.watchState), Logger: logger, Halt: halt}
	if c.opts.NewestCommand != nil {
		ofState.NewestCommand = c.opts.NewestCommand(i)
	}
	machine, err := fsm.Open(ofState)
	if err != nil {
		return err
	}
	opts := cluster.Options{
		ID: ID(i), Dir: filepath.Join(m.dir, "raft"), Version: "test", HTTPAdvertise: "http://" + ID(i),
		Listen: m.cluster, GossipListen: m.gossip, BootstrapExpect: len(c.nodes),
		Disk: &m.disk, Logger: logger, Halt: halt,
	}
	if !c.opts.TCP {
		opts.OpenListener, opts.OpenGossip = c.Network.openListener, c.Network.openGossip
		opts.Dial = func(ctx context.Context, to string) (net.Conn, error) {
			conn, err := c.Network.Dial(ctx, opts.Listen, to)
			if err == nil && m.crashed.Load() {
				return nil, errors.Join(net.ErrClosed, conn.Close())
			}
			return conn, err
		}
	}
	if len(c.nodes) > 1 {
		for _, other := range c.nodes {
			opts.Join = append(opts.Join, other.gossip)
		}
	}
	if c.opts.Adjust != nil {
		c.opts.Adjust(i, &opts)
	}
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	var seen cluster.Machine = machine
	if c.opts.Machine != nil {
		seen = c.opts.Machine(i, machine)
	}
	node, err := cluster.Start(ctx, opts, seen)
	if err != nil {
		return errors.Join(err, machine.Close())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.node, m.machine = node, machine
	return nil
}

// StopNode shuts a node down.
func (c *Cluster) StopNode(i int) {
	c.t.Helper()
	c.stop(i, false)
}

// Cut prevents one node from reaching another, on the cluster port and by gossip; see Network.Cut. The opposite direction
// still works.
func (c *Cluster) Cut(from, to int) {
	c.Network.Cut(c.Address(from), c.Address(to))
	c.Network.Cut(c.GossipAddress(from), c.GossipAddress(to))
}

// Isolate cuts a node off from all others, in both directions.
func (c *Cluster) Isolate(i int) {
	for other := range c.nodes {
		if other != i {
			c.Cut(i, other)
			c.Cut(other, i)
		}
	}
}

// Heal restores all connections from and to a node.
func (c *Cluster) Heal(i int) {
	c.Network.Heal(c.Address(i))
	c.Network.Heal(c.GossipAddress(i))
}

func (c *Cluster) stop(i int, hard bool) {
	m := c.nodes[i]
	m.mu.Lock()
	node, machine := m.node, m.machine
	m.node, m.machine = nil, nil
	m.mu.Unlock()
	if node == nil {
		return
	}
	c.HealDisk(i)
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	if hard {
		if err := node.Abort(); err != nil {
			c.t.Errorf("end of %s: %v", ID(i), err)
		}
	} else if err := node.Shutdown(ctx); err != nil {
		c.t.Errorf("shutdown of %s: %v", ID(i), err)
	}
	if err := machine.Close(); err != nil {
		c.t.Errorf("close of the state of %s: %v", ID(i), err)
	}
}

// Running reports whether a node is running.
func (c *Cluster) Running(i int) bool {
	m := c.nodes[i]
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node != nil
}

// Node returns a running node, or nil.
func (c *Cluster) Node(i int) *cluster.Node {
	m := c.nodes[i]
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node
}

// Machine returns a running node's state machine, or nil.
func (c *Cluster) Machine(i int) *fsm.Machine {
	m := c.nodes[i]
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.machine
}

// Halted returns the fatal error of a node, or nil.
func (c *Cluster) Halted(i int) error {
	m := c.nodes[i]
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.halted
}

// Dir returns a node's directory. The Raft log is in "raft", the state in "state".
func (c *Cluster) Dir(i int) string { return c.nodes[i].dir }

// Address returns a node's cluster address.
func (c *Cluster) Address(i int) string { return c.nodes[i].cluster }

// GossipAddress returns a node's gossip address.
func (c *Cluster) GossipAddress(i int) string { return c.nodes[i].gossip }

// Place sets the cluster address and the gossip address of a stopped node. Two running nodes must not share these
// addresses.
func (c *Cluster) Place(i int, at Place) {
	c.nodes[i].cluster, c.nodes[i].gossip = at.Cluster, at.Gossip
}

// Place is a pair of addresses that only one node can use at a time.
type Place struct{ Cluster, Gossip string }

// Places returns the address pairs of all nodes, followed by one unused pair.
func (c *Cluster) Places() []Place {
	c.t.Helper()
	var out []Place
	for i := range c.nodes {
		out = append(out, Place{c.Address(i), c.GossipAddress(i)})
	}
	return append(out, Place{c.newAddress(), c.newAddress()})
}

// Move changes the cluster address of a stopped node.
func (c *Cluster) Move(i int) {
	c.t.Helper()
	c.nodes[i].cluster = c.newAddress()
}

// Leader waits until a running node is the leader and is ready. It returns that node's index.
func (c *Cluster) Leader() int {
	c.t.Helper()
	leader := -1
	c.Await("a leader", func() string {
		for i := range c.nodes {
			if n := c.Node(i); n != nil && n.Status().State == "Leader" && n.Ready() == nil {
				leader = i
				return ""
			}
		}
		return c.describe()
	})
	return leader
}

// Follower waits for a leader and returns another running node.
func (c *Cluster) Follower() int {
	c.t.Helper()
	leader := c.Leader()
	for i := range c.nodes {
		if i != leader && c.Running(i) {
			return i
		}
	}
	c.t.Fatal("no follower runs")
	return -1
}

// WaitReady waits until all running nodes are ready.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	c.Await("all running nodes to be ready", func() string {
		for i := range c.nodes {
			if n := c.Node(i); n != nil && n.Ready() != nil {
				return c.describe()
			}
		}
		return ""
	})
}

func (c *Cluster) describe() string {
	var b strings.Builder
	for i := range c.nodes {
		n := c.Node(i)
		if n == nil {
			fmt.Fprintf(&b, "%s is stopped; ", ID(i))
			continue
		}
		s := n.Status()
		fmt.Fprintf(&b, "%s: %s, term %d, leader %q, commit %d, applied %d, ready: %v; ",
			s.ID, s.State, s.Term, s.LeaderID, s.CommitIndex, s.AppliedIndex, n.Ready())
	}
	return b.String()
}

// Await calls cond until it returns "". Any other result is a reason, which is printed if the wait fails.
func (c *Cluster) Await(what string, cond func() string) {
	c.t.Helper()
	await.Success(c.t, what, func() error {
		if missing := cond(); missing != "" {
			return errors.New(missing)
		}
		return nil
	})
}
