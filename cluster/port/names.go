package port

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

const (
	// lookupWait is how long a dial waits for DNS if the name's last addresses are known.
	lookupWait = 100 * time.Millisecond
	// lookupTimeout bounds a lookup, which goes on after the dial has stopped waiting for it.
	lookupTimeout = 30 * time.Second
	// recheckPause is the pause between the lookups for a connection whose address DNS has not confirmed.
	recheckPause = time.Second
)

// nameDialer dials peers by host name, and remembers the last addresses of each name. So nodes reach each other while DNS is down.
type nameDialer struct {
	// life ends when the port closes.
	life    context.Context
	resolve func(ctx context.Context, host string) ([]netip.Addr, error)
	// connect dials an IP address with a port.
	connect func(ctx context.Context, address string) (net.Conn, error)

	mu sync.Mutex
	// last has the addresses of each name. The one that last accepted a connection is first.
	last map[string][]netip.Addr
}

func newNameDialer(life context.Context) *nameDialer {
	resolve := func(ctx context.Context, host string) ([]netip.Addr, error) {
		return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	}
	return &nameDialer{life: life, resolve: resolve, connect: DialTCP, last: make(map[string][]netip.Addr)}
}

func (d *nameDialer) dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !isName(host) {
		return d.connect(ctx, address)
	}
	errLookup := d.awaitLookup(ctx, host)
	ips := d.addresses(host)
	if len(ips) == 0 {
		return nil, errLookup
	}
	conn, ip, err := d.connectToAny(ctx, ips, port)
	if err != nil && errLookup != nil {
		return nil, fmt.Errorf("%w; the last known address fails too: %w", errLookup, err)
	}
	if err != nil {
		return nil, err
	}
	d.prefer(host, ip)
	if errLookup == nil {
		return conn, nil
	}
	open, cancel := context.WithCancel(d.life)
	unconfirmed := &unconfirmedConn{Conn: conn, stopLookups: cancel}
	go d.closeIfMoved(open, unconfirmed, host, ip)
	return unconfirmed, nil
}

func isName(host string) bool {
	_, err := netip.ParseAddr(host)
	return host != "" && err != nil
}

// awaitLookup starts a lookup and waits for it: for lookupWait at most, if the name's last addresses are known.
func (d *nameDialer) awaitLookup(ctx context.Context, host string) error {
	if len(d.addresses(host)) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, lookupWait)
		defer cancel()
	}
	done := make(chan error, 1)
	go func() { done <- d.lookup(d.life, host) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("lookup %s: no response from DNS: %w", host, ctx.Err())
	}
}

// lookup resolves a name, and remembers its addresses.
func (d *nameDialer) lookup(ctx context.Context, host string) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := d.resolve(ctx, host)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return fmt.Errorf("lookup %s: the name has no address", host)
	}
	ips := make([]netip.Addr, len(found))
	for i, ip := range found {
		ips[i] = ip.Unmap()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if before := d.last[host]; len(before) > 0 {
		moveToFront(ips, before[0])
	}
	d.last[host] = ips
	return nil
}

func (d *nameDialer) addresses(host string) []netip.Addr {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.last[host])
}

func (d *nameDialer) prefer(host string, ip netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	moveToFront(d.last[host], ip)
}

func moveToFront(ips []netip.Addr, ip netip.Addr) {
	if i := slices.Index(ips, ip); i > 0 {
		ips[0], ips[i] = ips[i], ips[0]
	}
}

// connectToAny tries the addresses in order. If all fail, it returns the error of the first.
func (d *nameDialer) connectToAny(ctx context.Context, ips []netip.Addr, port string) (net.Conn, netip.Addr, error) {
	var first error
	for i, ip := range ips {
		attempt, cancel := shareOfDeadline(ctx, len(ips)-i)
		conn, err := d.connect(attempt, net.JoinHostPort(ip.String(), port))
		cancel()
		if err == nil {
			return conn, ip, nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, netip.Addr{}, first
}

// shareOfDeadline divides the remaining time among attempts, so that a silent address leaves time for the others.
func shareOfDeadline(ctx context.Context, attempts int) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/time.Duration(attempts))
}

// closeIfMoved waits until the name resolves again, and closes the connection if the name has lost the address. Another node may have
// got that address, and a pooled connection to it would hide the right node for as long as both run.
func (d *nameDialer) closeIfMoved(ctx context.Context, conn net.Conn, host string, ip netip.Addr) {
	for d.lookup(ctx, host) != nil {
		if !backoff.Sleep(ctx, recheckPause) {
			return
		}
	}
	if !slices.Contains(d.addresses(host), ip) {
		_ = conn.Close() // its user gets an error, and dials again
	}
}

// unconfirmedConn is a connection to the last known address of a name that did not resolve.
type unconfirmedConn struct {
	net.Conn
	stopLookups context.CancelFunc
}

// Close implements net.Conn.
func (c *unconfirmedConn) Close() error {
	c.stopLookups()
	return c.Conn.Close()
}
