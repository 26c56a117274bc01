package cluster

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/transport"
)

// raftStreams gives raft's transport and the reads their connections on the cluster port.
type raftStreams struct {
	net.Listener // of Raft streams
	self         string
	clusterID    func() string
	dial         func(ctx context.Context, address string, header []byte) (net.Conn, error)
	// addresses returns the possible addresses of a node: the configured one, and those that gossip names.
	addresses func(node, configured string) []string
	// locate returns the one at which the node answers.
	locate func(ctx context.Context, node string, addresses []string) (string, error)
}

var _ raft.StreamLayer = (*raftStreams)(nil)

// Dial implements raft.StreamLayer.
func (s *raftStreams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, address := transport.SplitAddress(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.open(ctx, port.RaftHeader(s.clusterID(), node), node, address)
}

// openTerms opens a term stream to a node.
func (s *raftStreams) openTerms(ctx context.Context, node, address string) (net.Conn, error) {
	return s.open(ctx, port.TermHeader(s.clusterID(), node, s.self), node, address)
}

// open opens a stream to a node. The address in the configuration may belong to another node by
// now. So if gossip knows another one, open asks who answers there. The context has a deadline.
func (s *raftStreams) open(ctx context.Context, header []byte, node, address string) (_ net.Conn, err error) {
	if addresses := s.addresses(node, address); len(addresses) > 1 {
		if address, err = s.locate(ctx, node, addresses); err != nil {
			return nil, err
		}
	}
	return s.dial(ctx, address, header)
}
