package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster/transport"
	"github.com/floeberg/floeberg/internal/base/trace"
)

const (
	// maxCallBytes bounds a node-to-node message: the largest transaction and some room.
	maxCallBytes = 80 << 20
	// dialTimeout bounds a new connection with its handshake.
	dialTimeout = 2 * time.Second
	// pingAfter is how long a connection may be silent before it gets a ping, and
	// pingTimeout how long the answer may take.
	pingAfter   = time.Second
	pingTimeout = time.Second

	headerCluster = "Floeberg-Cluster"
	contentType   = "application/x-protobuf"
)

// The node-to-node calls. Old and new programs share these paths.
const (
	pathBelonging  = "/cluster/v1/belonging"
	pathHello      = "/cluster/v1/hello"
	pathKeyring    = "/cluster/v1/keyring"
	pathMembership = "/cluster/v1/membership"
	pathOverview   = "/cluster/v1/overview"
	pathPropose    = "/cluster/v1/propose"
	pathReadIndex  = "/cluster/v1/read-index"
	pathStatus     = "/cluster/v1/status"
	pathVerify     = "/cluster/v1/verify"
	pathCondemn    = "/cluster/v1/condemn"
)

func callProtocols() *http.Protocols {
	p := new(http.Protocols)
	// The cluster port does TLS for all streams, below HTTP.
	p.SetUnencryptedHTTP2(true)
	return p
}

// caller makes calls to other nodes. It keeps one connection to each.
type caller struct {
	transport *http.Transport
	clusterID func() string

	mu       sync.Mutex
	toLeader map[*leaderCall]struct{}
}

// leaderCall is a call that makes sense only while its target leads.
type leaderCall struct {
	target string
	cancel context.CancelCauseFunc
}

var errLeaderMoved = errors.New("another node leads now")

func newCaller(p *port, clusterID func() string) *caller {
	return &caller{
		clusterID: clusterID,
		toLeader:  make(map[*leaderCall]struct{}),
		transport: &http.Transport{
			Protocols: callProtocols(),
			HTTP2:     &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout, WriteByteTimeout: transport.Timeout},
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				ctx, cancel := context.WithTimeout(ctx, dialTimeout)
				defer cancel()
				conn, err := p.dial(ctx, address, []byte{streamCall})
				if err != nil {
					return nil, fmt.Errorf("%w: %w", errNotDialled, err)
				}
				return conn, nil
			},
		},
	}
}

// call makes one call. After errNotDialled, the request has certainly not reached the
// other node. After any other error it may have.
func (c *caller) call(ctx context.Context, address, path string, in, out proto.Message) error {
	body, err := proto.Marshal(in)
	if err != nil {
		return fmt.Errorf("%w: %w", errNotDialled, err)
	}
	target := url.URL{Scheme: "http", Host: address, Path: path}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("%w: %w", errNotDialled, err)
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
		return fmt.Errorf("answer from %s: %w", address, err)
	}
	switch resp.StatusCode {
	case http.StatusOK:
		if err := proto.Unmarshal(data, out); err != nil {
			return fmt.Errorf("answer from %s: %w", address, err)
		}
		return nil
	case http.StatusMisdirectedRequest:
		return fmt.Errorf("%w: %s: %w", errNotDialled, address, errOtherCluster)
	default:
		return fmt.Errorf("answer from %s: %s: %s", address, resp.Status, bytes.TrimSpace(data))
	}
}

// whileLeading returns a context that also ends when a node other than target becomes
// the leader. Otherwise callers would wait for a leader that is paused.
func (c *caller) whileLeading(ctx context.Context, target string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	call := &leaderCall{target: target, cancel: cancel}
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

// leaderIs cancels the calls that went to a former leader.
func (c *caller) leaderIs(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for call := range c.toLeader {
		if call.target != id {
			call.cancel(errLeaderMoved)
		}
	}
}

func (c *caller) close() { c.transport.CloseIdleConnections() }
