package clitest

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/port"
)

// StartNodeProcess starts a cluster of one node in a child process, with further flags of serve, and waits until it is
// ready.
func StartNodeProcess(t *testing.T, flags ...string) (*Node, *Process) {
	t.Helper()
	at := port.Address(t)
	n := &Node{URL: "http://" + at, Root: t.TempDir(), Key: AdminKey}
	node := Launch(t, append([]string{"serve", "--data-dir", t.TempDir(), "--warehouse", "file://" + n.Root,
		"--http-listen", at, "--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0"}, flags...)...)
	n.AwaitReady(t)
	return n, node
}

// RestartableNode is a node with a fixed data directory and fixed ports, which a test can start several times.
type RestartableNode struct {
	*Node
	// Dir is the data directory.
	Dir string
	// Args is the command line of the node, beginning with "serve".
	Args []string
}

// NewRestartableNode reserves the ports for a node with the data directory dir. It does not start the node.
func NewRestartableNode(t *testing.T, dir string) *RestartableNode {
	t.Helper()
	at := port.Address(t)
	return &RestartableNode{Node: &Node{URL: "http://" + at, Key: AdminKey}, Dir: dir, Args: []string{
		"serve", "--node-id", "n1", "--data-dir", dir, "--http-listen", at, "--cluster-listen", port.Address(t), "--gossip-listen", "127.0.0.1:0",
	}}
}

// Start starts the node in a child process, with further flags of serve, and waits until it is ready.
func (n *RestartableNode) Start(t *testing.T, flags ...string) *Process {
	t.Helper()
	p := Launch(t, append(n.Args, flags...)...)
	n.AwaitReady(t)
	return p
}
