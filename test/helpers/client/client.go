// Package client is a small Iceberg REST client for tests. The client returns every response as the server sent it. It retries only if a connection
// is refused or breaks, and then sends the same request with the same Idempotency-Key to the next node.
package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
)

// Options are the settings of a client.
type Options struct {
	// URLs are the addresses of the nodes. The client uses them round-robin.
	URLs []string
	// Token is sent as a bearer token. If it is "", the client sends none.
	Token string
	// Warehouse is the path prefix. The default is "default".
	Warehouse string
	// HTTP sends the requests. If it is nil, the client makes connections of its own.
	HTTP *http.Client
	// Dial opens the connections if HTTP is nil. By default, the client dials the address directly.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Client sends requests to a set of nodes. It is safe for concurrent use.
type Client struct {
	options Options
	next    atomic.Uint64
}

// New returns a client with these options.
func New(o Options) *Client {
	if o.Warehouse == "" {
		o.Warehouse = "default"
	}
	if o.Dial == nil {
		o.Dial = (&net.Dialer{Timeout: 2 * time.Second}).DialContext
	}
	if o.HTTP == nil {
		o.HTTP = &http.Client{Transport: &http.Transport{
			DialContext:         o.Dial,
			MaxIdleConnsPerHost: 128,
			IdleConnTimeout:     30 * time.Second,
		}}
	}
	return &Client{options: o}
}

// With returns a copy of the client with changed options. The copy uses the same nodes and connections.
func (c *Client) With(change func(*Options)) *Client {
	o := c.options
	change(&o)
	return New(o)
}

// Request is an HTTP request.
type Request struct {
	Method string
	// Path is sent unchanged, so that tests can send any encoding. It begins with a slash and may
	// contain a query.
	Path string
	// Body is sent as JSON; []byte and string are sent unchanged.
	Body any
	// Header has additional headers to send.
	Header http.Header
	// Key is the Idempotency-Key. If it is "", the client generates a key for each write request.
	Key string
}

func (r Request) changes() bool { return r.Method != http.MethodGet && r.Method != http.MethodHead }

// NoKey is the Request.Key of a request without an Idempotency-Key.
const NoKey = "none"

// Response is a response with any status.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
	// URL is the node that responded. Attempts counts the nodes that were asked.
	URL      string
	Attempts int
	// Unsure is true if an earlier attempt was sent and its connection then broke. The node that received that attempt may still carry out the
	// request.
	Unsure bool
}

// Error is the body of an Iceberg error.
type Error struct {
	Message string `json:"message"`
	Type    string `json:"type"`
	Code    int    `json:"code"`
}

// Error parses the body as an Iceberg error. It returns the zero value if the body is not one.
func (r *Response) Error() Error {
	var body struct {
		Error Error `json:"error"`
	}
	if json.Unmarshal(r.Body, &body) != nil {
		return Error{}
	}
	return body.Error
}

// String formats the response for test output.
func (r *Response) String() string {
	body := string(r.Body)
	if len(body) > 300 {
		body = body[:300] + "…"
	}
	return fmt.Sprintf("%d %s (from %s)", r.Status, strings.TrimSpace(body), r.URL)
}

// Decode parses the body as JSON.
func (r *Response) Decode(into any) error {
	if err := json.Unmarshal(r.Body, into); err != nil {
		return fmt.Errorf("reading %s: %w", r, err)
	}
	return nil
}

// SameBody reports whether two responses have the same bytes or the same JSON value.
func (r *Response) SameBody(other *Response) bool {
	var a, b any
	return bytes.Equal(r.Body, other.Body) || r.Decode(&a) == nil && other.Decode(&b) == nil && reflect.DeepEqual(a, b)
}

// Do sends a request to the nodes in round-robin order. If a connection is refused or breaks, Do tries the next node, until a node responds or ctx
// ends. A write without an Idempotency-Key is not sent again once a node may have received it.
func (c *Client) Do(ctx context.Context, r Request) (*Response, error) {
	return c.DoAt(ctx, int(c.next.Add(1)), r)
}

// DoAt is like Do, but begins with node i (modulo the number of nodes).
func (c *Client) DoAt(ctx context.Context, i int, r Request) (*Response, error) {
	body, err := encode(r.Body)
	if err != nil {
		return nil, err
	}
	if r.Key == "" && r.changes() {
		r.Key = uuid.NewString()
	}
	var last error
	unsure := false
	for attempt := 1; ; attempt++ {
		url := c.options.URLs[i%len(c.options.URLs)]
		res, sent, err := c.once(ctx, url, r, body)
		if err == nil {
			res.Attempts, res.Unsure = attempt, unsure
			return res, nil
		}
		if ctx.Err() != nil {
			if last == nil {
				last = err
			}
			return nil, fmt.Errorf("%s %s: gave up after %d attempts: %w", r.Method, r.Path, attempt, last)
		}
		if r.changes() && r.Key == NoKey && sent {
			return nil, fmt.Errorf("%s %s: %w", r.Method, r.Path, err)
		}
		last, unsure = err, unsure || sent
		i++
		// After every node has failed once, pause before the next round.
		if attempt%len(c.options.URLs) == 0 {
			select {
			case <-ctx.Done():
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
}

// once sends a request to one node. If there is no response, the result sent reports whether the node may have received the request. Even a
// "connection refused" error does not rule that out. If a reused connection breaks, net/http itself resends a request that has an Idempotency-Key,
// and returns only the error of the second attempt.
func (c *Client) once(ctx context.Context, url string, r Request, body []byte) (res *Response, sent bool, err error) {
	var wrote atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { wrote.Store(true) }})
	res, err = c.exchange(ctx, url, r, body)
	return res, wrote.Load(), err
}

func (c *Client) exchange(ctx context.Context, url string, r Request, body []byte) (*Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	// net/url refuses some paths; Opaque is sent unchanged.
	req.URL.Opaque = r.Path
	req.Header.Set("Accept", "application/json")
	if len(body) > 0 {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.options.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.options.Token)
	}
	if r.Key != "" && r.Key != NoKey {
		req.Header.Set("Idempotency-Key", r.Key)
	}
	for name, values := range r.Header {
		req.Header[http.CanonicalHeaderKey(name)] = values
	}
	res, err := c.options.HTTP.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	return &Response{Status: res.StatusCode, Header: res.Header, Body: raw, URL: url}, nil
}

func encode(body any) ([]byte, error) {
	switch b := body.(type) {
	case nil:
		return nil, nil
	case []byte:
		return b, nil
	case string:
		return []byte(b), nil
	default:
		return json.Marshal(b)
	}
}
