package cluster

import (
	"context"
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// UpgradeAll stops all nodes that still run, starts all with the binary under test and with args, and waits until they are ready.
func (c *Cluster) UpgradeAll(t testing.TB, args ...string) {
	t.Helper()
	for _, n := range c.Nodes {
		if !n.Running() {
			continue
		}
		if err := n.Term(await.Timeout); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.Nodes {
		n.Binary, n.Args = "", args
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	defer cancel()
	if err := c.AwaitReady(ctx); err != nil {
		t.Fatal(err)
	}
}

// AwaitVersion waits until every node uses a command version.
func (c *Cluster) AwaitVersion(t testing.TB, version uint32) {
	t.Helper()
	for _, n := range c.Nodes {
		await.Success(t, "the command version", func() error { return n.Uses(t.Context(), version) })
	}
}

// Uses returns an error unless the node uses a command version.
func (n *Node) Uses(ctx context.Context, version uint32) error {
	m, err := n.Metrics(ctx)
	if err != nil {
		return err
	}
	if got := m["floeberg_command_version"]; got != float64(version) {
		return fmt.Errorf("%s uses command version %v, not %d", n.ID, got, version)
	}
	return nil
}
