package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
)

// peers knows the addresses of the other nodes, and calls them.
type peers struct {
	*consensus
	caller *calls.Caller
	gossip *gossip.Gossip // nil without gossip
	// advertise is where others reach this node's cluster port.
	advertise string
	// ownStatus answers the status request for this node.
	ownStatus func(context.Context, *StatusRequest) (*StatusResponse, error)
}

// list returns the members, and the nodes that gossip sees and that are no members.
func (p *peers) list() []Peer {
	var out []Peer
	at := make(map[string]int)
	servers, _ := p.servers() // none once raft has stopped
	for _, s := range servers {
		at[string(s.ID)] = len(out)
		peer := Peer{ID: string(s.ID), Member: true, Voter: isVoter(s), Cluster: string(s.Address)}
		if peer.ID == p.opts.ID {
			peer.Seen, peer.HTTP, peer.Version, peer.Gossip = true, p.opts.HTTPAdvertise, p.opts.Version, p.gossip.Address()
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

// otherAddresses returns the cluster addresses at which other nodes may answer. For
// nodes that gossip sees, that is the address that they gossip.
func (p *peers) otherAddresses() []string {
	var out []string
	seen := map[string]bool{p.advertise: true}
	for _, peer := range p.list() {
		address := peer.Cluster
		if m, ok := p.gossip.Last(peer.ID); ok && peer.Seen {
			address = m.GetClusterAddress()
		}
		if peer.ID != p.opts.ID && !seen[address] {
			seen[address] = true
			out = append(out, address)
		}
	}
	return out
}

// memberTimeout bounds a status request to a member. A slower one counts as down.
const memberTimeout = time.Second

// memberStatus is a member's status, or the error of the request for it.
type memberStatus struct {
	server raft.Server
	status *StatusResponse
	err    error
	clock  reading // the member's clock
}

// statuses asks members for their status, all at the same time. This node may be
// among them.
func (p *peers) statuses(ctx context.Context, servers []raft.Server) []memberStatus {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	majorityMs := p.clock.announce()
	return fromEach(servers, func(s raft.Server) memberStatus {
		status, err := p.statusWith(ctx, string(s.ID), string(s.Address), majorityMs)
		return memberStatus{s, status, err, reading{status.GetClockMs(), time.Now()}}
	})
}

// status asks a member for its status. It fails if another node answers at the address.
func (p *peers) status(ctx context.Context, id, address string) (*StatusResponse, error) {
	return p.statusWith(ctx, id, address, 0)
}

// statusWith is status with majorityMs, the time of most clocks. Only a leader sends it; 0 means that there is none.
func (p *peers) statusWith(ctx context.Context, id, address string, majorityMs uint64) (*StatusResponse, error) {
	req := &StatusRequest{}
	if p.leads() {
		req.LeaderCommit, req.NowMs, req.MajorityMs = p.raft.CommitIndex(), p.clock.known(), majorityMs
	}
	resp, err := calls.Ask(ctx, p.caller, id, address, pathStatus, p.ownStatus, req, &StatusResponse{})
	if err != nil {
		return nil, err
	}
	if resp.GetId() != id {
		return nil, fmt.Errorf("at %s answers %q", address, resp.GetId())
	}
	return resp, nil
}

// unhealthy returns why a member that answers is not fit to vote; "" if it is. A fit
// member has heard from its leader lately and is not far behind.
func (p *peers) unhealthy(s *StatusResponse) string {
	switch {
	case s.GetClusterId() != p.ClusterID():
		return "it has not learned the cluster's id yet"
	case s.GetNotReady() != "":
		return s.GetNotReady()
	}
	return ""
}

// hello asks a node whether it belongs to a cluster, or to bootstrap one with this node. It fails
// if another node answers at the address.
func (p *peers) hello(ctx context.Context, id, address string, founders ...*Founder) (*HelloResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	resp := &HelloResponse{}
	err := p.caller.Call(ctx, address, pathHello, &HelloRequest{Id: p.opts.ID, ClusterId: p.ClusterID(), Founding: founders}, resp)
	if err == nil && resp.GetId() != id {
		err = fmt.Errorf("at %s answers %q and not %q", address, resp.GetId(), id)
	}
	return resp, err
}

// locate returns the first of several addresses at which a node answers. Each gets an equal share of
// the time to the deadline, and one share is left for the caller.
func (p *peers) locate(ctx context.Context, id string, addresses []string) (address string, err error) {
	deadline, _ := ctx.Deadline()
	share := time.Until(deadline) / time.Duration(len(addresses)+1)
	for _, address = range addresses {
		ctx, cancel := context.WithTimeout(ctx, share)
		_, err = p.hello(ctx, id, address)
		cancel()
		if err == nil {
			break
		}
	}
	return address, err
}

// watchClusterID learns the cluster's id as soon as it is in the state.
func (p *peers) watchClusterID(ctx context.Context) {
	for p.ClusterID() == "" {
		index, _ := p.machine.Applied()
		if err := p.learnClusterID(); err != nil {
			p.logger.Error("reading the cluster's id failed", "error", err)
			return
		}
		if p.ClusterID() != "" {
			p.gossip.Refresh()
			return
		}
		if err := p.machine.WaitApplied(ctx, index+1); err != nil {
			return // the node is being shut down
		}
	}
}

// fromEach calls ask for all nodes at the same time and returns the answers in the
// order of the nodes.
func fromEach[N, A any](nodes []N, ask func(N) A) []A {
	out := make([]A, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() { out[i] = ask(node) })
	}
	wg.Wait()
	return out
}
