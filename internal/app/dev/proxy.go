package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
)

const (
	// maxBody is one byte more than a node accepts, so that the node refuses larger bodies.
	maxBody = 64<<20 + 1
	// retryFor is how long the proxy keeps retrying a request until a node responds. retryEvery is the pause after all nodes
	// have failed.
	retryFor, retryEvery = 30 * time.Second, 50 * time.Millisecond
)

var (
	errUnreachable = errors.New("no node can be reached")
	errLost        = errors.New("the node was lost before it responded")
)

// proxy forwards requests to the nodes. If a connection breaks before the response, the proxy repeats the request at the next node, as
// deploy/haproxy does. So clients rarely notice when a node is killed; see undecided for an exception.
type proxy struct {
	nodes     []*node
	transport *http.Transport
	requests  atomic.Uint32
}

func newProxy(nodes []*node) *http.Server {
	p := &proxy{nodes: nodes, transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32}}
	return &http.Server{ReadHeaderTimeout: time.Minute, Handler: &httputil.ReverseProxy{
		Transport: p, Rewrite: rewrite, FlushInterval: -1, ErrorHandler: respondUnavailable, ErrorLog: log.New(io.Discard, "", 0),
	}}
}

// rewrite adds an Idempotency-Key to a mutating request that has none, so that the change is applied only once even if
// the proxy retries it.
func rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.RawQuery = "http", r.In.URL.RawQuery
	if isChange(r.In) && r.In.Header.Get("Idempotency-Key") == "" {
		r.Out.Header.Set("Idempotency-Key", uuid.NewString())
	}
}

func isChange(r *http.Request) bool {
	return r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions
}

// undecided lists the HTTP statuses that leave the outcome unknown if they are the response to a retry. The node that was lost
// during the first attempt may have applied the commit. A client would treat these statuses as a definite failure, and delete the
// files of that commit.
var undecided = []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests, http.StatusServiceUnavailable}

// RoundTrip implements http.RoundTripper.
func (p *proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = io.ReadAll(io.LimitReader(r.Body, maxBody)); err != nil {
			return nil, fmt.Errorf("reading the request: %w", err)
		}
	}
	failure := errUnreachable
	for deadline := time.Now().Add(retryFor); ; {
		for _, n := range p.order() {
			attempt := r.Clone(r.Context())
			attempt.URL.Host, attempt.Body, attempt.ContentLength = n.address, http.NoBody, int64(len(body))
			if len(body) > 0 {
				attempt.Body = io.NopCloser(bytes.NewReader(body))
			}
			res, err := p.transport.RoundTrip(attempt)
			if err == nil {
				if errors.Is(failure, errLost) && isChange(r) && slices.Contains(undecided, res.StatusCode) {
					_ = res.Body.Close() // the response is not used
					return nil, errLost
				}
				return res, nil
			}
			n.isReady.Store(false)
			var dial *net.OpError
			if !errors.As(err, &dial) || dial.Op != "dial" {
				failure = errLost
			}
		}
		select {
		case <-r.Context().Done():
			return nil, r.Context().Err()
		case <-time.After(retryEvery):
		}
		if time.Now().After(deadline) {
			return nil, failure
		}
	}
}

// order returns the nodes in the order in which to try them. Each call starts with the next node in turn. Nodes that are not ready come last.
func (p *proxy) order() []*node {
	var ready, others []*node
	first := int(p.requests.Add(1))
	for i := range p.nodes {
		if n := p.nodes[(first+i)%len(p.nodes)]; n.isReady.Load() {
			ready = append(ready, n)
		} else {
			others = append(others, n)
		}
	}
	return append(ready, others...)
}

// respondUnavailable sends the error for a request to which no node has responded, as deploy/haproxy does. The status is normally
// 503, after which clients retry. It is 500 if a node was lost during the request and may have applied the change.
func respondUnavailable(w http.ResponseWriter, _ *http.Request, err error) {
	status, kind, message := http.StatusServiceUnavailable, "ServiceUnavailableException", "No node of the cluster can be reached; try again"
	if errors.Is(err, errLost) {
		status, kind = http.StatusInternalServerError, "CommitStateUnknownException"
		message = "The node was lost before it responded: the outcome of the request is unknown"
	} else {
		w.Header().Set("Retry-After", "2")
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"error":{"message":%q,"type":%q,"code":%d}}`, message, kind, status)
}

// watch checks every second whether the node is ready.
func (n *node) watch(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		status, name, _ := n.ask(ctx, "/ready")
		n.isReady.Store(status == http.StatusOK && name == n.id)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
