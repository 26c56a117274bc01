package cluster_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// On data from before the last release, nodes are ready and serve reads, but refuse changes. A member that is lost keeps them from raising
// the version, until an operator removes it.
func TestOldDataIsReadOnly(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		p := make(binaries, 3)
		for i := range p {
			p[i].Store(command.FirstVersion)
		}
		c := clustertest.Start(t, p.options())
		c.KillNodes(0, 1, 2)
		for i := range 2 {
			p[i].Store(command.NewestVersion)
			c.StartNode(i)
		}
		c.WaitReady()
		awaitWaits(t, c, "n3 is down")
		for i := range 2 {
			view, err := c.Node(i).View(t.Context(), cluster.Linearizable, 0)
			if err != nil {
				t.Fatal(err)
			}
			view.Close()
			_, err = c.Node(i).Propose(t.Context(), put("a", "1"))
			if !errors.Is(err, cluster.ErrUpgradeRequired) || !errors.Is(err, cluster.ErrUnavailable) {
				t.Errorf("a change on old data: %v", err)
			}
			if got := c.Node(i).UpgradeProblems(); len(got) != 1 || got[0].Kind.Code != "upgrade-required" {
				t.Errorf("problems: %v", got)
			}
		}

		if err := c.Node(0).Remove(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		awaitVersion(c, command.NewestVersion)
		mustPropose(t, c.Node(1), put("a", "1"))
		if got := c.Node(1).UpgradeProblems(); len(got) != 0 {
			t.Errorf("problems after the upgrade: %v", got)
		}
	})
}

// A new cluster begins at the first command version too. A change that arrives while the cluster forms waits for it.
func TestNewClusterRefusesNoChange(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Stopped: true})
		for i := range c.Len() {
			c.StartNode(i)
			if got := c.Node(i).UpgradeProblems(); len(got) != 0 {
				t.Errorf("problems of a new node: %v", got)
			}
		}
		mustPropose(t, c.Node(0), put("a", "1"))
	})
}
