//go:build faults || long_faults

package faults

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// cutFor is how long a connection is cut: long enough for several elections, and shorter than a node's request timeout, so
// that requests on an isolated node get their response once the network heals.
const cutFor = 4 * time.Second

// meshed is a cluster whose nodes are on separate hosts.
type meshed struct {
	*cluster.Cluster
	network *network.Network
}

// mesh starts a cluster on a network that can fail. Clients run on the nodes' hosts, so that a network fault affects only the connections
// between nodes.
func mesh(t testing.TB, hosts int, co cluster.Options) meshed {
	t.Helper()
	n := network.Start(t, hosts)
	for i := range hosts {
		co.Hosts = append(co.Hosts, n.Host(i))
	}
	return meshed{cluster.Start(t, co), n}
}

// TestPartitions breaks the network between the nodes in different ways, under load through all
// of them.
func TestPartitions(t *testing.T) {
	parallel(t)
	m := mesh(t, 3, cluster.Options{})
	n, down := m.network, network.Link{Down: true}
	for _, cut := range []struct {
		name string
		// progress is true if a majority must accept writes during the partition.
		progress bool
		begin    func(leader, follower int)
	}{
		{"leader_alone", true, func(leader, _ int) { n.Isolate(leader) }},
		{"follower_alone", true, func(_, follower int) { n.Isolate(follower) }},
		{"leader_is_not_heard", true, func(leader, _ int) { n.From(leader, down) }},
		{"leader_does_not_hear", true, func(leader, _ int) { n.To(leader, down) }},
		{"follower_is_not_heard", true, func(_, follower int) { n.From(follower, down) }},
		{"follower_does_not_hear", true, func(_, follower int) { n.To(follower, down) }},
		{"one_wire", true, func(leader, follower int) { n.Between(leader, follower, down) }},
		{"everybody_alone", false, func(_, _ int) { n.Everywhere(down) }},
		{"flapping", false, func(leader, _ int) {
			for range 5 {
				n.Isolate(leader)
				hold(cutFor / 8)
				n.Heal()
				hold(cutFor / 8)
			}
		}},
		{"slow", true, func(_, _ int) { n.Everywhere(network.Link{Delay: 40 * time.Millisecond}) }},
		{"lossy_and_out_of_order", true, func(_, _ int) { n.Everywhere(network.Link{Loss: 0.1, Jitter: 20 * time.Millisecond}) }},
	} {
		t.Run(cut.name, func(t *testing.T) {
			long.Subtests(t, "follower_alone", "leader_does_not_hear", "follower_is_not_heard", "follower_does_not_hear", "flapping", "slow", "everybody_alone")
			defer n.Heal() // for the next subtest, if this one fails
			tr := trial.New(t, m.Cluster, m.Client(), load.Options{Namespace: cut.name})
			for _, i := range every(m.Cluster) {
				tr.Go(m.At(i), trial.Workers/2)
			}
			leader := m.MustLeader(t)
			var began time.Time
			tr.Inject(func() error {
				began = time.Now()
				cut.begin(leader, others(m.Cluster, leader)[0])
				return nil
			})
			if cut.progress {
				tr.AwaitProgress()
			}
			hold(cutFor - time.Since(began))
			n.Heal()
			tr.AwaitProgress()
			tr.Verify(trial.NoFailure)
			t.Log(n)
		})
	}
}
