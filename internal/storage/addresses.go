package storage

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// keepFailedFor is the age after which an entry may be dropped from failedAddresses. The set would otherwise grow forever,
// because the addresses of a cloud's store change all the time.
const keepFailedFor = time.Hour

// failedAddresses has the addresses, as IP:port, that have failed. New connections avoid them as long as the host name has another
// address. All stores share the set: each check of a warehouse opens its store anew, so a set for each store would start empty
// every time.
var failedAddresses = addressSet{added: make(map[string]time.Time)}

var errAvoided = errors.New("this address has failed before")

type addressSet struct {
	mu    sync.Mutex
	added map[string]time.Time
}

func (s *addressSet) add(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.added, func(_ string, at time.Time) bool { return time.Since(at) > keepFailedFor })
	s.added[address] = time.Now()
}

func (s *addressSet) remove(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.added, address)
}

func (s *addressSet) has(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, found := s.added[address]
	return found
}

// failoverDialer skips failed addresses. A net.Dialer alone always takes the first address that accepts the connection.
type failoverDialer struct{ net.Dialer }

func (d *failoverDialer) dial(ctx context.Context, network, host string) (net.Conn, error) {
	conn, skipped, err := d.dialOthers(ctx, network, host)
	if err != nil && len(skipped) > 0 {
		// No address is left, so those that failed earlier get another chance.
		for _, address := range skipped {
			failedAddresses.remove(address)
		}
		conn, err = d.DialContext(ctx, network, host)
	}
	if err != nil {
		return nil, err
	}
	if b, ok := ctx.Value(budgetKey{}).(*Budget); ok {
		b.address.CompareAndSwap(nil, new(conn.RemoteAddr().String())) // the TLS handshake may hang
	}
	return conn, nil
}

// dialOthers connects to a host, using only addresses that have not failed before. It records each address that it can't connect to.
func (d *failoverDialer) dialOthers(ctx context.Context, network, host string) (_ net.Conn, skipped []string, _ error) {
	var mu sync.Mutex // IPv4 and IPv6 are dialed concurrently
	var tried, avoided []string
	dialer := d.Dialer
	dialer.Control = func(_, address string, _ syscall.RawConn) error {
		mu.Lock()
		defer mu.Unlock()
		if failedAddresses.has(address) {
			avoided = append(avoided, address)
			return errAvoided
		}
		tried = append(tried, address)
		return nil
	}
	conn, err := dialer.DialContext(ctx, network, host)
	if ctx.Err() != nil && err != nil {
		return nil, nil, ctx.Err()
	}
	mu.Lock()
	defer mu.Unlock()
	for _, address := range tried {
		if err == nil && address == conn.RemoteAddr().String() {
			break
		}
		failedAddresses.add(address)
	}
	return conn, avoided, err
}

// addressObserver records the address that an attempt uses. After an address has failed, the observer closes the idle connections. Otherwise
// each retry would take another idle connection to the failed address.
type addressObserver struct {
	http.RoundTripper
	latest atomic.Pointer[string] // the address of the last request
}

// RoundTrip implements http.RoundTripper.
func (o *addressObserver) RoundTrip(r *http.Request) (*http.Response, error) {
	b, ok := r.Context().Value(budgetKey{}).(*Budget)
	if !ok {
		return o.RoundTripper.RoundTrip(r)
	}
	if latest := o.latest.Load(); latest != nil && failedAddresses.has(*latest) && o.latest.CompareAndSwap(latest, nil) {
		o.CloseIdleConnections()
	}
	b.address.Store(nil) // of the attempt's previous request
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		address := info.Conn.RemoteAddr().String()
		b.address.Store(&address)
		o.latest.Store(&address)
	}})
	response, err := o.RoundTripper.RoundTrip(r.WithContext(ctx))
	if err != nil && ctx.Err() == nil {
		b.avoidAddress()
	}
	return response, err
}

// CloseIdleConnections is called by http.Client.
func (o *addressObserver) CloseIdleConnections() {
	(&http.Client{Transport: o.RoundTripper}).CloseIdleConnections()
}

// avoidAddress records that the address of the attempt's connection has failed.
func (b *Budget) avoidAddress() {
	if address := b.address.Load(); address != nil {
		failedAddresses.add(*address)
	}
}
