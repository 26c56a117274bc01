//go:build long_faults

package faults

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestSlowNetwork runs a cluster whose round trips take longer than the default heartbeat timeout.
func TestSlowNetwork(t *testing.T) {
	parallel(t)
	m := mesh(t, 3, cluster.Options{Args: []string{"--raft-heartbeat-timeout", "2s", "--raft-election-timeout", "3s"}})
	tr := trial.New(t, m.Cluster, m.Client(), load.Options{})
	tr.Go(m.Client(), trial.Workers)
	leader := m.MustLeader(t)
	tr.Inject(func() error {
		m.network.Everywhere(network.Link{Delay: 200 * time.Millisecond})
		return nil
	})
	tr.AwaitProgress()
	if now := m.MustLeader(t); now != leader {
		t.Errorf("leadership moved from %s to %s", m.Nodes[leader].ID, m.Nodes[now].ID)
	}
	must(t, m.Nodes[leader].Kill9())
	tr.AwaitProgress()
	m.network.Heal()
	restart(t, m.Cluster, leader)
	tr.Verify(trial.NoFailure)
}
