// Package calls carries requests and responses between nodes: protobuf over HTTP/2 on the cluster port.
package calls

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/trace"
)

const (
	// maxCallBytes limits the size of a node-to-node message. It fits the largest transaction plus overhead.
	maxCallBytes = 80 << 20
	// writeTimeout is how long a write may make no progress before the connection is closed.
	writeTimeout = 3 * time.Second
	// DialTimeout bounds a new connection with its handshake.
	DialTimeout = 2 * time.Second
	// pingAfter is how long a connection may be silent before it gets a ping. pingTimeout is how long the response may take.
	// pingAfter is just above the one-second interval of the nodes' periodic calls, so a ping is rarely needed.
	pingAfter   = 1100 * time.Millisecond
	pingTimeout = time.Second

	headerCluster = "Floeberg-Cluster"
	// headerSuccessor is a response header. If cluster B was recovered from cluster A, B refuses the calls of A's nodes and
	// sends B's id in this header.
	headerSuccessor = "Floeberg-Successor"
	contentType     = "application/x-protobuf"
)

func callProtocols() *http.Protocols {
	p := new(http.Protocols)
	// The cluster port does TLS for all streams, below HTTP.
	p.SetUnencryptedHTTP2(true)
	return p
}

// ErrNotDialled is returned when a request has certainly not reached the other node.
var ErrNotDialled = errors.New("no connection")

// ErrRefused is returned when the other node has responded with an error, for example because that node lacks the called service.
var ErrRefused = errors.New("503 Service Unavailable")

// Caller makes calls to other nodes. It keeps one connection to each.
type Caller struct {
	// MetSuccessor is called if another node reports that its own cluster is the successor of this node's cluster. A successor is the result of
	// recovering a cluster. Set the field before the first call.
	MetSuccessor func(clusterID, address string)

	self      string
	logger    *slog.Logger
	transport *http.Transport
	clusterID func() string

	mu       sync.Mutex
	toLeader map[*leaderCall]struct{}
}

// leaderCall is a call that makes sense only while its target leads.
type leaderCall struct {
	target string
	// began is the call's start time. It is set only if the leader should respond to the call at once; see WhileLeadingTimed.
	began  time.Time
	cancel context.CancelCauseFunc
}

var errLeaderMoved = errors.New("another node is the leader now")

// NewCaller returns a Caller for the local node. The parameter self holds the node's id. clusterID returns "" until the node knows its
// cluster.
func NewCaller(self string, p *port.Port, clusterID func() string, logger *slog.Logger) *Caller {
	return &Caller{
		self:      self,
		logger:    logger,
		clusterID: clusterID,
		toLeader:  make(map[*leaderCall]struct{}),
		transport: &http.Transport{
			Protocols: callProtocols(),
			HTTP2:     &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout, WriteByteTimeout: writeTimeout},
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				ctx, cancel := context.WithTimeout(ctx, DialTimeout)
				defer cancel()
				conn, err := p.Dial(ctx, address, port.CallHeader())
				if err != nil {
					return nil, fmt.Errorf("%w: %w", ErrNotDialled, err)
				}
				return conn, nil
			},
		},
	}
}

// Call makes one call. After ErrNotDialled, the request has certainly not reached the
// other node. After any other error it may have.
func (c *Caller) Call(ctx context.Context, address, path string, in, out proto.Message) error {
	body, err := proto.Marshal(in)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotDialled, err)
	}
	target := url.URL{Scheme: "http", Host: address, Path: path}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotDialled, err)
	}
	req.Header.Set("Content-Type", contentType)
	if id := c.clusterID(); id != "" {
		req.Header.Set(headerCluster, id)
	}
	wait := trace.Begin(ctx, trace.NodeCall)
	defer wait.End()
	if parent := wait.Span.Header(); parent != "" {
		req.Header.Set(trace.ParentHeader, parent)
	}
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return fmt.Errorf("call to %s: %w", address, err)
	}
	defer func() { _ = resp.Body.Close() }() // the body is read by then
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxCallBytes))
	if err != nil {
		return fmt.Errorf("response from %s: %w", address, err)
	}
	switch resp.StatusCode {
	case http.StatusOK:
		if err := proto.Unmarshal(data, out); err != nil {
			return fmt.Errorf("response from %s: %w", address, err)
		}
		return nil
	case http.StatusServiceUnavailable:
		return fmt.Errorf("response from %s: %w: %s", address, ErrRefused, bytes.TrimSpace(data))
	case http.StatusMisdirectedRequest:
		if id := resp.Header.Get(headerSuccessor); id != "" && c.MetSuccessor != nil {
			c.MetSuccessor(id, address)
		}
		return fmt.Errorf("%w: %s: %w", ErrNotDialled, address, port.ErrOtherCluster)
	default:
		return fmt.Errorf("response from %s: %s: %s", address, resp.Status, bytes.TrimSpace(data))
	}
}

// Ask sends req to the node with the given id and returns the response. If id is the local node, Ask calls handle directly and
// does not use resp.
func Ask[Q, A proto.Message](ctx context.Context, c *Caller, id, address, path string,
	handle func(context.Context, Q) (A, error), req Q, resp A,
) (_ A, err error) {
	defer background.Recover(c.logger, &err)
	if id == c.self {
		return handle(ctx, req)
	}
	return resp, c.Call(ctx, address, path, req, resp)
}

// WhileLeading returns a context that is also canceled when a node other than target becomes the leader. Otherwise
// callers would keep waiting for a former leader whose process is paused.
func (c *Caller) WhileLeading(ctx context.Context, target string) (context.Context, func()) {
	return c.register(ctx, &leaderCall{target: target})
}

// WhileLeadingTimed is like WhileLeading, but also records the call's start time for LongestWait. Use it for calls to
// which a healthy leader responds at once.
func (c *Caller) WhileLeadingTimed(ctx context.Context, target string) (context.Context, func()) {
	return c.register(ctx, &leaderCall{target: target, began: time.Now()})
}

func (c *Caller) register(ctx context.Context, call *leaderCall) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	call.cancel = cancel
	c.mu.Lock()
	c.toLeader[call] = struct{}{}
	c.mu.Unlock()
	return ctx, func() {
		c.mu.Lock()
		delete(c.toLeader, call)
		c.mu.Unlock()
		cancel(nil)
	}
}

// LongestWait returns how long the oldest pending WhileLeadingTimed call to target has been waiting; 0 if there is
// none.
func (c *Caller) LongestWait(target string) (longest time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for call := range c.toLeader {
		if call.target == target && !call.began.IsZero() {
			longest = max(longest, time.Since(call.began))
		}
	}
	return longest
}

// LeaderIs takes the id of the current leader, and cancels the calls that are still waiting for a former leader.
func (c *Caller) LeaderIs(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for call := range c.toLeader {
		if call.target != id {
			call.cancel(errLeaderMoved)
		}
	}
}

// Close closes the idle connections.
func (c *Caller) Close() { c.transport.CloseIdleConnections() }
