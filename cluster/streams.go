package cluster

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/transport"
)

// raftStreams provides connections on the cluster port, both for raft's transport and for read index requests.
type raftStreams struct {
	net.Listener // accepts incoming Raft streams
	self         string
	clusterID    func() string
	dial         func(ctx context.Context, address string, header []byte) (net.Conn, error)
	// addresses returns the possible addresses of a node: the configured one, and those that gossip names.
	addresses func(node, configured string) []string
	// locate returns the address at which the node responds.
	locate func(ctx context.Context, node string, addresses []string) (string, error)
	// handshake returns an error if this node must not send Raft messages to the given node. takesPart returns an error
	// if this node must not send Raft messages at all.
	handshake func(ctx context.Context, node, address string) error
	takesPart func() error
	// leadingTerm returns the term in which this node leads; 0 if it does not.
	leadingTerm func() uint64
	// ended gets a message when an accepted stream ends.
	ended <-chan struct{}
}

var _ raft.StreamLayer = (*raftStreams)(nil)

// Dial implements raft.StreamLayer.
func (s *raftStreams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, address := transport.SplitAddress(to)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.open(ctx, port.RaftHeader(s.clusterID(), node), node, address)
}

// openTerms opens a term stream, on which this node asks the given node for its term or for a read index.
func (s *raftStreams) openTerms(ctx context.Context, node, address string) (net.Conn, error) {
	return s.open(ctx, port.TermHeader(s.clusterID(), node, s.self), node, address)
}

// open opens a stream to a node. The configured address may belong to another node by now, so if gossip knows a
// different address, open first finds the address at which the node responds. ctx must have a deadline.
func (s *raftStreams) open(ctx context.Context, header []byte, node, address string) (_ net.Conn, err error) {
	if addresses := s.addresses(node, address); len(addresses) > 1 {
		if address, err = s.locate(ctx, node, addresses); err != nil {
			return nil, err
		}
	}
	conn, err := s.dial(ctx, address, header)
	if err != nil {
		return nil, err
	}
	// Do the handshake after dialing. Otherwise the peer could restart in between, and the stream would reach a process
	// that was never checked.
	checked := s.leadingTerm()
	if err := s.handshake(ctx, node, address); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &checkedConn{Conn: conn, check: func() error {
		// A stream can stay open for several terms. So repeat the handshake whenever this node leads in a new term. The handshake
		// verifies that this node has all of the peer's committed entries.
		if term := s.leadingTerm(); term > checked {
			if err := s.handshake(context.Background(), node, address); err != nil {
				return err
			}
			checked = term
		}
		return s.takesPart()
	}}, nil
}

// checkedConn is a connection that calls check before each write, and fails the write on an error. Only one goroutine
// at a time may write.
type checkedConn struct {
	net.Conn
	check func() error
}

// Write implements net.Conn.
func (c *checkedConn) Write(p []byte) (int, error) {
	if err := c.check(); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// checkedListener wraps each accepted connection in a checkedConn.
type checkedListener struct {
	net.Listener
	check func() error
}

// Accept implements net.Listener.
func (l *checkedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &checkedConn{Conn: conn, check: l.check}, nil
}

// servedListener accepts Raft streams, and wraps each in a servedConn.
type servedListener struct {
	net.Listener
	ended chan<- struct{}
}

// Accept implements net.Listener.
func (l servedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &servedConn{Conn: conn, ended: l.ended}, nil
}

// servedConn is an accepted stream that closes itself if the sender stalls in the middle of a request. Raft receives snapshots in its main
// loop, so a stalled snapshot would block this node from voting. TCP keep-alive does not help, because it does not detect a hanging process or
// disk on the sender.
type servedConn struct {
	net.Conn
	// inRequest is set from the first byte of a request until its response.
	inRequest atomic.Bool
	ended     chan<- struct{}
}

// Read implements net.Conn.
func (c *servedConn) Read(p []byte) (int, error) {
	if c.inRequest.Load() {
		stalled := time.AfterFunc(transport.Timeout, func() { _ = c.Close() }) // the read reports the error
		defer stalled.Stop()
	}
	n, err := c.Conn.Read(p)
	c.inRequest.Store(true)
	return n, err
}

// Write implements net.Conn.
func (c *servedConn) Write(p []byte) (int, error) {
	c.inRequest.Store(false)
	return c.Conn.Write(p)
}

// Close implements net.Conn. Raft closes a stream after it has handled the last request.
func (c *servedConn) Close() error {
	wake.One(c.ended)
	return c.Conn.Close()
}
