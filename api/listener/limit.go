package listener

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/floeberg/floeberg/api/middleware"
)

// The names of the connection limits, as they appear in the metrics of refused connections.
const (
	limitTotal   = "total"
	limitAddress = "address"
)

// Limits bound the connections that are open at the same time.
type Limits struct {
	// Connections bounds all connections.
	Connections int
	// PerAddress limits the connections of one client address; 0 disables the limit. Connections of trusted proxies don't count.
	PerAddress int
	Proxies    middleware.Proxies
	// Refused is called with the name of the limit when a connection is refused.
	Refused func(limit string)
}

// limitedListener immediately closes a connection that exceeds a limit, so that the client tries another node. If the connection were
// queued instead, the client would just wait.
type limitedListener struct {
	*net.TCPListener
	Limits

	mu        sync.Mutex
	total     int
	byAddress map[netip.Prefix]int
}

func limit(l *net.TCPListener, limits Limits) *limitedListener {
	limits.Connections = reserveFiles(limits.Connections)
	return &limitedListener{TCPListener: l, Limits: limits, byAddress: make(map[netip.Prefix]int)}
}

// reserveFiles lowers the connection limit so that a quarter of the process's file descriptors remain for the state and the Raft
// log. A node stops if it can't open these files.
func reserveFiles(connections int) int {
	if files := maxOpenFiles(); files > 0 {
		return max(1, min(connections, files-files/4))
	}
	return connections
}

// Accept implements net.Listener.
func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.AcceptTCP()
		if err != nil {
			return nil, err
		}
		client := l.client(conn)
		if limit := l.acquire(client); limit != "" {
			l.Refused(limit)
			_ = conn.Close() // nothing was sent
			continue
		}
		return &limitedConn{joiningConn: joiningConn{TCPConn: conn}, release: sync.OnceFunc(func() { l.release(client) })}, nil
	}
}

// client returns the address block whose connection limit applies to conn. It returns an invalid prefix for a trusted proxy, because a
// proxy connects on behalf of many clients.
func (l *limitedListener) client(conn net.Conn) netip.Prefix {
	at, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil || l.Proxies.Trusts(at.Addr()) {
		return netip.Prefix{}
	}
	return middleware.Block(at.Addr())
}

// acquire counts a new connection and returns "". If the connection would exceed a limit, acquire returns that limit's name instead.
func (l *limitedListener) acquire(client netip.Prefix) (limit string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.total >= l.Connections:
		return limitTotal
	case client.IsValid() && l.PerAddress > 0 && l.byAddress[client] >= l.PerAddress:
		return limitAddress
	}
	l.total++
	if client.IsValid() {
		l.byAddress[client]++
	}
	return ""
}

func (l *limitedListener) release(client netip.Prefix) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	if !client.IsValid() {
		return
	}
	if l.byAddress[client]--; l.byAddress[client] == 0 {
		delete(l.byAddress, client)
	}
}

// limitedConn is a connection that counts toward the limits until it is closed.
type limitedConn struct {
	joiningConn
	release func()
	// received is set by the first byte from the client. closedEmpty is set if the client closes the connection before that.
	received, closedEmpty atomic.Bool
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	c.release()
	return c.TCPConn.Close()
}
