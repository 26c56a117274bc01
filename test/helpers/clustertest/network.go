package clustertest

import (
	"context"
	"fmt"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"
)

const (
	// latency is the time that data takes from one address to another. Without it, a client that
	// sends one request after another would keep virtual time from advancing.
	latency = time.Millisecond
	// backlog is the maximum number of connections, and of packets, that can be queued at an address.
	backlog = 1024
	// firstPort is the port of a network's first address. No socket is opened at these addresses.
	firstPort = 1001
)

// Network connects nodes in memory. It opens no socket, so it works in virtual time.
type Network struct {
	mu        sync.Mutex // also guards the listeners and connections
	addresses int
	listeners map[string]*listener
	conns     map[*conn]struct{}
	cut       map[route]bool
	// rejected has the routes on which dials are refused.
	rejected map[route]bool
	healed   chan struct{} // closed and replaced by Heal
	// delay is added to the latency of the data on connections.
	delay time.Duration
}

// route is a directed pair of addresses: from is the side that dials or sends a packet, and to is its destination.
type route struct{ from, to string }

func newNetwork() *Network {
	return &Network{
		listeners: make(map[string]*listener), conns: make(map[*conn]struct{}),
		cut: make(map[route]bool), rejected: make(map[route]bool), healed: make(chan struct{}),
	}
}

// newAddress returns an address that no other call has returned.
func (n *Network) newAddress() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addresses++
	return fmt.Sprintf("127.0.0.1:%d", firstPort+n.addresses-1)
}

// Cut blocks traffic from one address to another, like a firewall that silently drops packets. The source's packets are
// lost, its dials hang, and the connections that it has already opened carry no data in either direction. The destination
// can still reach the source.
func (n *Network) Cut(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[route{from, to}] = true
}

// Reject is like Cut, but simulates a firewall that responds with TCP resets: open connections end, and dials are refused.
func (n *Network) Reject(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.rejected[route{from, to}] = true
	for c := range n.conns {
		if n.rejected[c.route] {
			c.close()
		}
	}
}

// Reset ends all connections of an address. New ones work.
func (n *Network) Reset(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.closeConns(address)
}

// Delay makes the data on all connections take longer in each direction.
func (n *Network) Delay(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delay = d
}

// Heal ends all cuts and rejections from and to an address. As with TCP, connections then deliver the data that
// was written meanwhile.
func (n *Network) Heal(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	touches := func(r route, _ bool) bool { return r.from == address || r.to == address }
	maps.DeleteFunc(n.cut, touches)
	maps.DeleteFunc(n.rejected, touches)
	close(n.healed)
	n.healed = make(chan struct{})
	for c := range n.conns {
		c.changed.Broadcast()
	}
}

// disconnect closes an address's listener, and that address's end of each connection, as the kernel does for a killed process.
func (n *Network) disconnect(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l := n.listeners[address]; l != nil {
		l.close()
	}
	n.closeConns(address)
}

// closeConns closes all connections at the given address. It closes only the ends that belong to this address. The caller holds n.mu.
func (n *Network) closeConns(address string) {
	for c := range n.conns {
		if c.local == addr(address) {
			c.close()
		}
	}
}

// Dial opens a connection from one address to another. A client that is not a node can pass any name as from.
func (n *Network) Dial(ctx context.Context, from, to string) (net.Conn, error) {
	r := route{from, to}
	err := n.awaitRoute(ctx, r)
	if err == nil {
		var c net.Conn
		if c, err = n.connect(r); err == nil {
			return c, nil
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: addr(to), Err: err}
}

// awaitRoute sleeps for the network's latency. If the route is cut, it then waits until the route is healed.
func (n *Network) awaitRoute(ctx context.Context, r route) error {
	time.Sleep(latency)
	for ctx.Err() == nil {
		n.mu.Lock()
		cut, healed := n.cut[r], n.healed
		n.mu.Unlock()
		if !cut {
			return nil
		}
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (n *Network) connect(r route) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[r.to]
	if l == nil || n.rejected[r] || len(l.conns) == backlog {
		return nil, syscall.ECONNREFUSED
	}
	client, server := n.newConn(r, r.from), n.newConn(r, r.to)
	client.peer, server.peer = server, client
	l.conns <- server
	return client, nil
}

// after waits for d in the background, and then calls f while it holds the network's lock.
func (n *Network) after(d time.Duration, f func()) *time.Timer {
	return time.AfterFunc(d, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		f()
	})
}

// addr is an address in a Network.
type addr string

// Network implements net.Addr.
func (addr) Network() string { return "tcp" }

// String implements net.Addr.
func (a addr) String() string { return string(a) }
