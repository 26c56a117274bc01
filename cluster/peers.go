package cluster

import (
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/gossip"
)

// peers knows the other nodes and their addresses, from the configuration and from gossip.
type peers struct {
	// self describes this node. Only the fields ID, Cluster, HTTP and Version are set.
	self    Peer
	servers func() ([]raft.Server, error)
	gossip  *gossip.Gossip // nil without gossip
}

// list returns the members, plus the nonmembers that gossip sees.
func (p *peers) list() []Peer {
	var out []Peer
	at := make(map[string]int)
	servers, _ := p.servers() // none once raft has stopped
	for _, s := range servers {
		at[string(s.ID)] = len(out)
		peer := Peer{ID: string(s.ID), Member: true, Voter: isVoter(s), Cluster: string(s.Address)}
		if peer.ID == p.self.ID {
			peer.Seen, peer.HTTP, peer.Version, peer.Gossip = true, p.self.HTTP, p.self.Version, p.gossip.Address()
		}
		out = append(out, peer)
	}
	for _, m := range p.gossip.Members() {
		i, ok := at[m.GetId()]
		if !ok {
			i = len(out)
			out = append(out, Peer{ID: m.GetId(), Cluster: m.GetClusterAddress()})
		}
		out[i].Seen, out[i].HTTP, out[i].Gossip, out[i].Version = true, m.GetHttpAddress(), m.Address, m.GetVersion()
	}
	return out
}

// address returns a node's cluster address, or ErrNoSuchNode.
func (p *peers) address(id string) (string, error) {
	for _, peer := range p.list() {
		if peer.ID == id && peer.Cluster != "" {
			return peer.Cluster, nil
		}
	}
	return "", fmt.Errorf("%w: %s", ErrNoSuchNode, id)
}

// otherAddresses returns the cluster addresses at which other nodes may respond. For a node that is visible in gossip, it
// returns the gossiped address.
func (p *peers) otherAddresses() []string {
	var out []string
	seen := map[string]bool{p.self.Cluster: true}
	for _, peer := range p.list() {
		address := peer.Cluster
		if m, ok := p.gossip.Last(peer.ID); ok && peer.Seen {
			address = m.GetClusterAddress()
		}
		if peer.ID != p.self.ID && !seen[address] {
			seen[address] = true
			out = append(out, address)
		}
	}
	return out
}

// fromEach calls ask for all nodes at the same time and returns the responses in the order of the nodes.
func fromEach[N, A any](nodes []N, ask func(N) A) []A {
	out := make([]A, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() { out[i] = ask(node) })
	}
	wg.Wait()
	return out
}
