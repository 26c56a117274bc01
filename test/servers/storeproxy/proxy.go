// Package storeproxy is a proxy in front of an object store that makes the store fail: unreachable, slow, returning
// errors, or carrying out requests without responding. It can also record the requests.
package storeproxy

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/port"
)

// Fault describes the requests that fail, and how.
type Fault struct {
	// Methods selects requests by method; nil selects all.
	Methods []string
	// Path selects requests by path; nil selects all.
	Path *regexp.Regexp
	// Every limits the fault to every nth request that matches Methods and Path; 0 selects all of them.
	Every int

	// If several of the following fields are set, only the first one takes effect.

	// Reset breaks the connection. The store does not get the request.
	Reset bool
	// Status is the status that the proxy responds with. The store does not get the request.
	Status int
	// Lands is a delay after which the proxy sends the request to the store. The proxy never responds, so the client gives up although the store
	// carries out the request.
	Lands time.Duration
	// Delay sends the request to the store after this time.
	Delay time.Duration
}

// about reports whether a request matches the fault's Methods and Path.
func (f Fault) about(r *http.Request) bool {
	return (len(f.Methods) == 0 || slices.Contains(f.Methods, r.Method)) && (f.Path == nil || f.Path.MatchString(r.URL.Path))
}

// Proxy forwards requests to one store unchanged, so that their signatures stay valid.
type Proxy struct {
	// Endpoint is http://127.0.0.1:port. It does not change while the proxy is down.
	Endpoint string

	target    *url.URL
	transport *http.Transport
	address   string
	tokens    tokens

	mu     sync.Mutex
	server *httptest.Server // nil while it is down
	faults []Fault
	seen   []int // for each fault, the number of requests that matched it
	met    int
	late   sync.WaitGroup
	over   context.Context // ends when the proxy is shut down

	recorded *Requests // nil outside of Record
}

// Start runs a proxy in front of a store until the test ends.
func Start(t testing.TB, endpoint string) *Proxy {
	t.Helper()
	target, err := url.Parse(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	over, end := context.WithCancel(context.Background())
	p := &Proxy{target: target, transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 256}, address: port.Address(t), over: over}
	p.Endpoint = "http://" + p.address
	p.Up(t)
	t.Cleanup(func() {
		end()
		p.Down()
		p.late.Wait()
		p.transport.CloseIdleConnections()
	})
	return p
}

// Set replaces the faults.
func (p *Proxy) Set(faults ...Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults, p.seen = faults, make([]int, len(faults))
}

// Met returns how many requests were affected by a fault.
func (p *Proxy) Met() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.met
}

// Settle waits until all requests delayed by Fault.Lands have been sent to the store.
func (p *Proxy) Settle() { p.late.Wait() }

// Down refuses new connections and breaks the open ones.
func (p *Proxy) Down() {
	p.mu.Lock()
	server := p.server
	p.server = nil
	p.mu.Unlock()
	if server == nil {
		return
	}
	server.CloseClientConnections()
	server.Close()
}

// Up accepts connections again.
func (p *Proxy) Up(t testing.TB) {
	t.Helper()
	listener, err := net.Listen("tcp", p.address)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: p, ReadHeaderTimeout: time.Minute}}
	server.Start()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.server = server
}

// fault returns the fault that affects a request.
func (p *Proxy) fault(r *http.Request) Fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, f := range p.faults {
		if !f.about(r) {
			continue
		}
		p.seen[i]++
		if f.Every == 0 || p.seen[i]%f.Every == 0 {
			p.met++
			return f
		}
	}
	return Fault{}
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	// Read the whole body first, for two reasons. The proxy may forward the request after the client's connection has closed. And net/http notices a
	// closed connection only after the body has been read.
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // The client disconnected while it sent the body.
	}
	f := p.fault(r)
	switch {
	case p.tokens.expired(r):
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, "<Error><Code>ExpiredToken</Code><Message>The provided token has expired.</Message></Error>")
	case f.Reset:
		reset(w)
	case f.Status != 0:
		w.WriteHeader(f.Status)
	case f.Lands != 0:
		p.late.Go(func() { p.land(r, body, f.Lands) })
		<-r.Context().Done()
	default:
		if !wait(r.Context(), f.Delay) {
			return
		}
		p.pass(w, r, body, began)
	}
}

// land sends a request to the store without responding to the client.
func (p *Proxy) land(r *http.Request, body []byte, after time.Duration) {
	if !wait(p.over, after) {
		return
	}
	response, err := p.forward(p.over, r, body)
	if err != nil {
		return // No client is waiting for this error.
	}
	_, _ = io.Copy(io.Discard, response.Body)
	_ = response.Body.Close()
}

// pass sends a request to the store, and copies the store's response to the client.
func (p *Proxy) pass(w http.ResponseWriter, r *http.Request, body []byte, began time.Time) {
	response, err := p.forward(r.Context(), r, body)
	if err != nil {
		reset(w)
		return
	}
	defer response.Body.Close()
	p.recordResponse(r, began)
	if err := p.tokens.shorten(r, response); err != nil {
		reset(w)
		return
	}
	for name, values := range response.Header {
		w.Header()[name] = values
	}
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(w, response.Body); err != nil {
		// The response can't be completed.
		panic(http.ErrAbortHandler)
	}
}

// forward sends a request to the store. It keeps the original Host header, so that the request's signature stays valid.
func (p *Proxy) forward(ctx context.Context, r *http.Request, body []byte) (*http.Response, error) {
	out := r.Clone(ctx)
	out.RequestURI = ""
	out.URL.Scheme, out.URL.Host = p.target.Scheme, p.target.Host
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	if len(body) == 0 {
		out.Body = http.NoBody
	}
	out.Header.Del("Connection")
	return p.transport.RoundTrip(out)
}

// reset breaks a connection as a crashing machine does.
func reset(w http.ResponseWriter) {
	conn, _, err := w.(http.Hijacker).Hijack()
	if err != nil {
		return // The connection is already broken.
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
}

// wait sleeps for d and returns true. If ctx ends first, wait returns false.
func wait(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
