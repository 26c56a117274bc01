package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/transport"
)

var (
	errOtherNode   = errors.New("the stream is for another node")
	errNotAdmitted = errors.New("this node has no state and was not added yet")
)

// accepts returns an error if this node must not accept a stream with the header.
func (j *joining) accepts(hash []byte, node string) error {
	own := port.ClusterHash(j.ClusterID())
	known := hash != nil
	switch {
	case node != j.opts.ID:
		return fmt.Errorf("%w: %q", errOtherNode, node)
	case own != nil && known && string(hash) != string(own):
		return port.ErrOtherCluster
	case own == nil && known && j.alone():
		// This node bootstraps a cluster of its own, which has no id yet.
		return port.ErrOtherCluster
	case !j.admitted.Load():
		return errNotAdmitted
	}
	return nil
}

// raftStreams gives raft's transport its connections on the cluster port.
type raftStreams struct {
	*port.Listener
	*peers
	port *port.Port
	// addresses returns the possible addresses of a node: the configured one, and those that gossip names.
	addresses func(node, configured string) []string
}

var _ raft.StreamLayer = (*raftStreams)(nil)

// Dial implements raft.StreamLayer.
func (s *raftStreams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, address := transport.SplitAddress(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.open(ctx, port.RaftHeader(s.ClusterID(), node), node, address)
}

// open opens a stream to a node. The address in the configuration may belong to another node by
// now. So if gossip knows another one, open asks who answers there. The context has a deadline.
func (s *raftStreams) open(ctx context.Context, header []byte, node, address string) (_ net.Conn, err error) {
	if addresses := s.addresses(node, address); len(addresses) > 1 {
		if address, err = s.locate(ctx, node, addresses); err != nil {
			return nil, err
		}
	}
	return s.port.Dial(ctx, address, header)
}
