package port

import (
	"net"
	"sync"
)

// nodeAddr is an advertised address.
type nodeAddr string

// Network implements net.Addr.
func (nodeAddr) Network() string { return "tcp" }

// String implements net.Addr.
func (a nodeAddr) String() string { return string(a) }

// Listener is the net.Listener of one kind of stream.
type Listener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newListener(addr net.Addr) *Listener {
	return &Listener{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *Listener) offer(conn net.Conn) bool {
	select {
	case l.conns <- conn:
		return true
	case <-l.closed:
		return false
	}
}

func (l *Listener) shut() { l.once.Do(func() { close(l.closed) }) }

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *Listener) Close() error {
	l.shut()
	return nil
}

// Addr implements net.Listener. It returns the advertised address, which raft sends to the
// other nodes.
func (l *Listener) Addr() net.Addr { return l.addr }

// Closed returns a channel that is closed when the listener is closed.
func (l *Listener) Closed() <-chan struct{} { return l.closed }
