package clustertest

import (
	"bytes"
	"context"
	"net"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

// listener receives the connections and packets for an address.
type listener struct {
	network *Network
	address string
	conns   chan net.Conn
	packets chan *memberlist.Packet
	closed  chan struct{}
}

func (n *Network) listen(address string) (*listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[address] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: addr(address), Err: syscall.EADDRINUSE}
	}
	l := &listener{
		network: n, address: address, closed: make(chan struct{}),
		conns: make(chan net.Conn, backlog), packets: make(chan *memberlist.Packet, backlog),
	}
	n.listeners[address] = l
	return l, nil
}

func (n *Network) openListener(address string) (net.Listener, error) { return n.listen(address) }

func (n *Network) openGossip(address string) (memberlist.Transport, error) {
	l, err := n.listen(address)
	return gossipTransport{l}, err
}

// isOpen reports whether the listener still has its address. The caller holds the network's lock.
func (l *listener) isOpen() bool { return l.network.listeners[l.address] == l }

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return addr(l.address) }

// Close implements net.Listener. It also closes the connections that were not accepted.
func (l *listener) Close() error {
	l.network.mu.Lock()
	l.close()
	l.network.mu.Unlock()
	for {
		select {
		case c := <-l.conns:
			_ = c.Close() // it never fails
		default:
			return nil
		}
	}
}

// close gives the address up. The caller holds the network's lock.
func (l *listener) close() {
	if l.isOpen() {
		delete(l.network.listeners, l.address)
		close(l.closed)
	}
}

// gossipTransport gives memberlist the connections and packets of a listener.
type gossipTransport struct{ *listener }

// FinalAdvertiseAddr implements memberlist.Transport.
func (gossipTransport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	return net.ParseIP(ip), port, nil
}

// WriteTo implements memberlist.Transport. As with UDP, a packet that can't be delivered is lost
// without an error.
func (g gossipTransport) WriteTo(data []byte, to string) (time.Time, error) {
	n := g.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if g.isOpen() && !n.cut[route{g.address, to}] {
		data = bytes.Clone(data)
		n.after(latency, func() {
			if l := n.listeners[to]; l != nil && len(l.packets) < backlog {
				l.packets <- &memberlist.Packet{Buf: data, From: g.Addr(), Timestamp: time.Now()}
			}
		})
	}
	return time.Now(), nil
}

// PacketCh implements memberlist.Transport.
func (g gossipTransport) PacketCh() <-chan *memberlist.Packet { return g.packets }

// DialTimeout implements memberlist.Transport.
func (g gossipTransport) DialTimeout(to string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return g.network.Dial(ctx, g.address, to)
}

// StreamCh implements memberlist.Transport.
func (g gossipTransport) StreamCh() <-chan net.Conn { return g.conns }

// Shutdown implements memberlist.Transport.
func (g gossipTransport) Shutdown() error { return g.Close() }
