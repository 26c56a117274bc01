package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/cluster/calls"
)

// Service is a request handler that a component outside this package provides. Requests can come from any node, including this one. An error
// means that the call failed. If the component refuses a request, the handler must report the refusal in the response, not as an error.
type Service func(ctx context.Context, request []byte) (response []byte, err error)

// HandleService registers the handler of a service. Until then, this node refuses the service's requests.
func (n *Node) HandleService(name string, handle Service) { n.services.Store(name, handle) }

// AskService sends a request to a service of a node, which may be this one. It does not retry, because a failed request
// may still have been delivered. It needs no leader, and so does not return ErrUnavailable.
func (n *Node) AskService(ctx context.Context, node, service string, request []byte) ([]byte, error) {
	in := &ServiceRequest{Service: service, Body: request, TimeoutMs: calls.RemainingMs(ctx)}
	if node == n.opts.ID {
		out, err := n.handleService(ctx, in)
		return out.GetBody(), err
	}
	address, err := n.peers.address(node)
	if err != nil {
		return nil, err
	}
	out := &ServiceResponse{}
	if err := n.caller.Call(ctx, address, pathService, in, out); err != nil {
		return nil, err
	}
	return out.GetBody(), nil
}

// AskLeader sends a request to a service of the leader, without retries. As with Propose, ErrUnavailable means that the
// request was not delivered and never will be, and ErrUnknown means that it may have been delivered. The call is
// canceled if the leader changes.
func (n *Node) AskLeader(ctx context.Context, service string, request []byte) ([]byte, error) {
	id, address := n.consensus.leader()
	if id == "" || id == n.opts.ID {
		return nil, fmt.Errorf("%w: no other node is known to lead", ErrUnavailable)
	}
	ctx, end := n.caller.WhileLeading(ctx, id)
	defer end()
	out := &ServiceResponse{}
	err := n.caller.Call(ctx, address, pathService, &ServiceRequest{Service: service, Body: request, TimeoutMs: calls.RemainingMs(ctx)}, out)
	switch {
	case errors.Is(err, calls.ErrNotDialled):
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrUnknown, err)
	}
	return out.GetBody(), nil
}

func (n *Node) handleService(ctx context.Context, in *ServiceRequest) (*ServiceResponse, error) {
	result, ok := n.services.Load(in.GetService())
	if !ok {
		return nil, fmt.Errorf("this node has no service %q, or is starting", in.GetService())
	}
	ctx, cancel := calls.Within(ctx, in.GetTimeoutMs())
	defer cancel()
	body, err := result.(Service)(ctx, in.GetBody())
	if err != nil {
		return nil, err
	}
	return &ServiceResponse{Body: body}, nil
}

// ServicePeers is a client for one service that can call any node.
type ServicePeers struct {
	Node    *Node
	Service string
	// MembersOnly excludes nodes that gossip sees but that are not members.
	MembersOnly bool
}

// Nodes returns the ids of the nodes.
func (p ServicePeers) Nodes() []string {
	var out []string
	for _, peer := range p.Node.Status().Peers {
		if peer.Member || !p.MembersOnly {
			out = append(out, peer.ID)
		}
	}
	return out
}

// Ask sends a request to the service of a node.
func (p ServicePeers) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return p.Node.AskService(ctx, node, p.Service, request)
}
