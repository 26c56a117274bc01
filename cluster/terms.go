package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/internal/base/background"
)

// A term stream is a connection on which one node asks a peer for the peer's current term. If the peer leads, it can also return a read index.
// Every linearizable read needs such a request, so the messages are a few bytes of fixed size. HTTP/2 would need eight times the CPU time.
const (
	requestBytes  = 8
	responseBytes = 24
)

// termResponse is the response to a request on a term stream.
type termResponse struct {
	term uint64
	// index is the read index. It is 0 if the request was only for the term, or if the node can't confirm that it leads.
	index uint64
	nowMs uint64 // steady time, if there is an index
}

// termStream is the client of a term stream. It sends one request at a time, and reuses its connection until the target
// node changes.
type termStream struct {
	open func(ctx context.Context, id, address string) (net.Conn, error)
	conn net.Conn
	to   string // id@address
}

// ask sends this node's term to another node. The response has the other node's term, and a read index if that node
// leads. Pass term 0 if no read index is needed.
func (s *termStream) ask(ctx context.Context, id, address string, term uint64) (a termResponse, err error) {
	if to := id + "@" + address; s.conn == nil || s.to != to {
		s.close()
		if s.conn, err = s.open(ctx, id, address); err != nil {
			return a, err
		}
		s.to = to
	}
	conn := s.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // fails only if the connection is closed
	var buf [responseBytes]byte
	binary.BigEndian.PutUint64(buf[:], term)
	if _, err = conn.Write(buf[:requestBytes]); err == nil {
		_, err = io.ReadFull(conn, buf[:])
	}
	if !stop() || err != nil {
		s.close() // a late response must not be taken for the response to the next request
	}
	if err != nil {
		return a, fmt.Errorf("question to %s: %w", s.to, err)
	}
	a.term, a.index, a.nowMs = binary.BigEndian.Uint64(buf[:]), binary.BigEndian.Uint64(buf[8:]), binary.BigEndian.Uint64(buf[16:])
	return a, nil
}

func (s *termStream) close() {
	if s.conn != nil {
		_ = s.conn.Close() // a failure to close is harmless
		s.conn = nil
	}
}

// handleTermStreams serves the requests of other nodes until the port is closed.
func (r *readIndexes) handleTermStreams(streams net.Listener) {
	var handlers sync.WaitGroup
	defer handlers.Wait()
	for {
		conn, err := streams.Accept()
		if err != nil {
			return
		}
		handlers.Go(func() {
			defer func() { _ = conn.Close() }() // a failure to close is harmless
			defer background.Recover(r.logger, nil)
			r.handleTermStream(conn)
		})
	}
}

func (r *readIndexes) handleTermStream(conn net.Conn) {
	asker, err := port.ReadName(conn)
	for buf := make([]byte, responseBytes); err == nil; {
		if _, err = io.ReadFull(conn, buf[:requestBytes]); err != nil {
			return
		}
		a := r.handleTerm(r.life.ctx, asker, binary.BigEndian.Uint64(buf))
		binary.BigEndian.PutUint64(buf, a.term)
		binary.BigEndian.PutUint64(buf[8:], a.index)
		binary.BigEndian.PutUint64(buf[16:], a.nowMs)
		_, err = conn.Write(buf)
	}
}

// handleTerm responds to one request on a term stream. term is the asker's term, or 0 if it needs no read index.
func (r *readIndexes) handleTerm(ctx context.Context, asker string, term uint64) termResponse {
	a := termResponse{term: r.consensus.term()}
	if term == 0 {
		return a
	}
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	index, err := r.leaderIndex(ctx, term, asker)
	if err != nil {
		r.logger.Debug("read index not confirmed", "error", err)
		return a
	}
	a.index, a.nowMs = index, r.clock.known()
	return a
}
