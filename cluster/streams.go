package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/transport"
)

// Raft streams and term streams begin with a header: the hash of the cluster's id, zeros
// if the sender does not know it yet, and the length and id of the target node. Their
// messages have neither, and addresses get reused: without the header, a node could
// take messages for another one. In a term stream, the id of the sender follows.

var (
	errOtherNode   = errors.New("the stream is for another node")
	errNotAdmitted = errors.New("this node has no state and was not added yet")
)

// streamHeader returns the beginning of a stream to a node.
func streamHeader(kind byte, clusterID, node string) []byte {
	hash := clusterHash(clusterID)
	if hash == nil {
		hash = make([]byte, clusterHashSize)
	}
	return appendName(append([]byte{kind}, hash...), node)
}

func appendName(header []byte, node string) []byte {
	return append(append(header, byte(len(node))), node...)
}

// readStreamHeader reads the header after the stream's first byte.
func readStreamHeader(r io.Reader) (hash []byte, node string, err error) {
	hash = make([]byte, clusterHashSize)
	if _, err := io.ReadFull(r, hash); err != nil {
		return nil, "", err
	}
	node, err = readName(r)
	return hash, node, err
}

func readName(r io.Reader) (node string, err error) {
	id := make([]byte, 1)
	if _, err = io.ReadFull(r, id); err == nil {
		id = make([]byte, id[0])
		_, err = io.ReadFull(r, id)
	}
	return string(id), err
}

// accepts returns an error if this node must not accept a stream with the header.
func (j *joining) accepts(hash []byte, node string) error {
	own := clusterHash(j.ClusterID())
	known := string(hash) != string(make([]byte, clusterHashSize))
	switch {
	case node != j.opts.ID:
		return fmt.Errorf("%w: %q", errOtherNode, node)
	case own != nil && known && string(hash) != string(own):
		return errOtherCluster
	case own == nil && known && j.alone():
		// This node bootstraps a cluster of its own, which has no id yet.
		return errOtherCluster
	case !j.admitted.Load():
		return errNotAdmitted
	}
	return nil
}

// raftStreams gives raft's transport its connections on the cluster port.
type raftStreams struct {
	*lane
	*peers
	port *port
	// addresses returns the possible addresses of a node: the configured one, and those that gossip names.
	addresses func(node, configured string) []string
}

var _ raft.StreamLayer = (*raftStreams)(nil)

// Dial implements raft.StreamLayer.
func (s *raftStreams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, address := transport.SplitAddress(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.open(ctx, streamHeader(streamRaft, s.ClusterID(), node), node, address)
}

// open opens a stream to a node. The address in the configuration may belong to another node by
// now. So if gossip knows another one, open asks who answers there. The context has a deadline.
func (s *raftStreams) open(ctx context.Context, header []byte, node, address string) (_ net.Conn, err error) {
	if addresses := s.addresses(node, address); len(addresses) > 1 {
		if address, err = s.locate(ctx, node, addresses); err != nil {
			return nil, err
		}
	}
	return s.port.dial(ctx, address, header)
}
