package clustertest

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// conn is one end of a connection in a Network. Its buffer has no limit, so a write never blocks. This matters because libraries hold a mutex while
// they write, and virtual time stands still while a goroutine waits for a mutex.
type conn struct {
	network *Network
	route   route
	local   addr
	peer    *conn

	// The network's lock guards the rest.
	changed         *sync.Cond
	incoming        []segment
	closed          bool
	readBy, writeBy time.Time
}

// segment is the data of one write. A segment without data marks the end of the stream.
type segment struct {
	data    []byte
	arrives time.Time
}

// newConn returns an end of a connection. The caller holds n.mu.
func (n *Network) newConn(r route, local string) *conn {
	c := &conn{network: n, route: r, local: addr(local), changed: sync.NewCond(&n.mu)}
	n.conns[c] = struct{}{}
	return c
}

func isPast(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for {
		underWay := len(c.incoming) > 0 && !c.network.cut[c.route]
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case isPast(c.readBy):
			return 0, os.ErrDeadlineExceeded
		case underWay && isPast(c.incoming[0].arrives):
			return c.readSegment(p)
		case underWay && (c.readBy.IsZero() || c.incoming[0].arrives.Before(c.readBy)):
			c.awaitChange(c.incoming[0].arrives)
		default:
			c.awaitChange(c.readBy)
		}
	}
}

func (c *conn) readSegment(p []byte) (int, error) {
	first := &c.incoming[0]
	if first.data == nil {
		return 0, io.EOF
	}
	n := copy(p, first.data)
	if first.data = first.data[n:]; len(first.data) == 0 {
		*first = segment{}
		c.incoming = c.incoming[1:]
	}
	return n, nil
}

// awaitChange waits until the connection changes or the deadline passes. The zero time means no deadline.
func (c *conn) awaitChange(until time.Time) {
	if !until.IsZero() {
		defer c.network.after(time.Until(until), c.changed.Broadcast).Stop()
	}
	c.changed.Wait()
}

// Write implements net.Conn. Data for a closed peer is lost without an error.
func (c *conn) Write(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case isPast(c.writeBy):
		return 0, os.ErrDeadlineExceeded
	case len(p) > 0:
		c.peer.receive(bytes.Clone(p))
	}
	return len(p), nil
}

func (c *conn) receive(data []byte) {
	if !c.closed {
		c.incoming = append(c.incoming, segment{data, time.Now().Add(latency + c.network.delay)})
		c.changed.Broadcast()
	}
}

// Close implements net.Conn.
func (c *conn) Close() error { return c.change(c.close) }

// close closes this end. The caller holds the network's lock.
func (c *conn) close() {
	if !c.closed {
		c.closed, c.incoming = true, nil
		c.peer.receive(nil)
		delete(c.network.conns, c)
		c.changed.Broadcast()
	}
}

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error { return c.change(func() { c.readBy, c.writeBy = t, t }) }

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error { return c.change(func() { c.readBy = t }) }

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error { return c.change(func() { c.writeBy = t }) }

// change calls f with the network's lock, and wakes a waiting Read.
func (c *conn) change(f func()) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	f()
	c.changed.Broadcast()
	return nil
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.peer.local }
