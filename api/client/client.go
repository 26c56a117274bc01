package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
)

// Options configure a client.
type Options struct {
	// Addresses are the nodes, such as http://10.0.0.1:8181, in the order to try them.
	// Required.
	Addresses []string
	// Key is the API key. Optional.
	Key string
	// Authorize adds credentials other than an API key to a request. Optional.
	Authorize func(*http.Request) error
	// RootCAs replace the CAs of the system. Optional.
	RootCAs *x509.CertPool
	// Header contains additional header fields to send with each request. Optional.
	Header http.Header
	// Warehouse names the warehouse that Iceberg REST requests use. If it is empty, the requests use the server's default warehouse.
	Warehouse string
	// Timeout limits each call with all its retries. Default 45 s: a server responds within 30 s.
	Timeout time.Duration
	// MaxPause limits the pauses that a server asks for by Retry-After. Default 5 s.
	MaxPause time.Duration
	// Transport replaces the default HTTP transport. Optional.
	Transport http.RoundTripper
	// MaxAnswer limits the size in bytes of a response that a call keeps in memory. If a response is larger, the call fails with
	// *http.MaxBytesError. Optional.
	MaxAnswer int64
	// NewKey returns the Idempotency-Key for the next change. Default uuid.New.
	NewKey func() uuid.UUID
}

const (
	defaultTimeout = 45 * time.Second
	// dialTimeout limits the time to connect to one node. A dead machine never responds, not even with a refusal.
	// While the virtual IP moves, the kernel's attempt after three seconds may be the first that gets through.
	dialTimeout = 3500 * time.Millisecond
	// maxRounds limits how many times each node is tried. The rounds together outlast an election.
	maxRounds = 5
	// Limits for the pause between two rounds, which the server's Retry-After sets.
	minPause, defaultMaxPause = time.Second, 5 * time.Second
	// maxResponse is larger than any metadata document.
	maxResponse = 512 << 20
	// maxErrorText limits how much of a response body is quoted in an error. It applies to responses that are not from a catalog.
	maxErrorText = 200
	// idleConnections is the number of connections to each node that are kept for later reads.
	idleConnections = 8
)

// Client calls a set of nodes. It is safe for concurrent use.
type Client struct {
	opts  Options
	bases []string
	reads *http.Client
	// changes is the HTTP client for writes. It never reuses a connection, because net/http automatically retries a request if a reused
	// connection breaks. The server might then receive the write twice.
	changes *http.Client
	// floeberg is true once the server has responded as a floeberg node. Other catalogs refuse floeberg's extensions.
	floeberg atomic.Bool

	mu     sync.Mutex
	first  int     // the node that responded last
	config *config // nil until requested
}

// New returns a client. Call Close when it is no longer used.
func New(opts Options) (*Client, error) {
	opts.Timeout = cmp.Or(opts.Timeout, defaultTimeout)
	opts.MaxPause = cmp.Or(opts.MaxPause, defaultMaxPause)
	if opts.NewKey == nil {
		opts.NewKey = uuid.New
	}
	c := &Client{opts: opts}
	for _, address := range opts.Addresses {
		base, err := ParseAddress(address)
		if err != nil {
			return nil, err
		}
		c.bases = append(c.bases, base)
	}
	if len(c.bases) == 0 {
		return nil, errors.New("no address is given")
	}
	c.reads, c.changes = c.NewHTTP(idleConnections), c.NewHTTP(0)
	return c, nil
}

// NewHTTP returns an HTTP client for sending the requests that NewRequest builds. The argument idle limits the idle
// connections per node; 0 disables keep-alives.
func (c *Client) NewHTTP(idle int) *http.Client {
	return &http.Client{
		Transport: cmp.Or[http.RoundTripper](c.opts.Transport, &http.Transport{
			TLSClientConfig:     &tls.Config{RootCAs: c.opts.RootCAs},
			Proxy:               http.ProxyFromEnvironment,
			DialContext:         (&net.Dialer{Timeout: dialTimeout}).DialContext,
			TLSHandshakeTimeout: dialTimeout,
			IdleConnTimeout:     30 * time.Second,
			DisableKeepAlives:   idle == 0,
			MaxIdleConnsPerHost: idle,
		}),
		// Never send the API key to another address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Each returns a separate client for each node, keyed by the node's address. Use these clients to read data that nodes do not
// share. The caller must close the clients.
func (c *Client) Each() map[string]*Client {
	each := make(map[string]*Client, len(c.bases))
	for _, base := range c.bases {
		if _, twice := each[base]; !twice {
			each[base] = &Client{opts: c.opts, bases: []string{base}, reads: c.NewHTTP(idleConnections), changes: c.NewHTTP(0)}
		}
	}
	return each
}

// InWarehouse returns a client whose catalog paths refer to another warehouse. It shares the connections, and needs no Close.
func (c *Client) InWarehouse(name string) *Client {
	other := &Client{opts: c.opts, bases: c.Addresses(), reads: c.reads, changes: c.changes, first: c.nodeOrder()[0]}
	other.opts.Warehouse = name
	return other
}

// Addresses returns the addresses of the nodes, in the form that NewRequest expects.
func (c *Client) Addresses() []string { return slices.Clone(c.bases) }

// Close closes idle connections.
func (c *Client) Close() { c.reads.CloseIdleConnections() }

// ParseAddress parses an address; the default scheme is http.
func ParseAddress(address string) (string, error) {
	text := strings.TrimSpace(address)
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return "", fmt.Errorf("expected an address such as http://127.0.0.1:8181, not %q", address)
	}
	return strings.TrimRight(u.String(), "/"), nil
}

// Get requests a path, and parses the response into the last argument.
func (c *Client) Get(ctx context.Context, path string, query url.Values, into any) error {
	return c.call(ctx, &request{method: http.MethodGet, path: path, query: query}, into)
}

// Post sends a change with a new Idempotency-Key, and parses the response into the last argument unless that is nil.
func (c *Client) Post(ctx context.Context, path string, body, into any) error {
	return c.change(ctx, http.MethodPost, path, body, into)
}

// PostOnce is like Post with a given Idempotency-Key, for a change that another client may repeat.
func (c *Client) PostOnce(ctx context.Context, key uuid.UUID, path string, body, into any) error {
	return c.changeOnce(ctx, key, http.MethodPost, path, body, into)
}

// Put is like Post with the method PUT.
func (c *Client) Put(ctx context.Context, path string, body, into any) error {
	return c.change(ctx, http.MethodPut, path, body, into)
}

// Patch is like Post with the method PATCH.
func (c *Client) Patch(ctx context.Context, path string, body, into any) error {
	return c.change(ctx, http.MethodPatch, path, body, into)
}

// Delete is like Post with the method DELETE.
func (c *Client) Delete(ctx context.Context, path string) error {
	return c.change(ctx, http.MethodDelete, path, nil, nil)
}

func (c *Client) change(ctx context.Context, method, path string, body, into any) error {
	return c.changeOnce(ctx, c.opts.NewKey(), method, path, body, into)
}

func (c *Client) changeOnce(ctx context.Context, key uuid.UUID, method, path string, body, into any) error {
	r := &request{method: method, path: path, key: key.String()}
	if _, onlyLocation := into.(*Document[struct{}]); into == nil || onlyLocation {
		r.header = acceptsOutline
	}
	if body != nil {
		var err error
		if r.body, err = json.Marshal(body); err != nil {
			return err
		}
	}
	return c.call(ctx, r, into)
}

// request is one call with all its retries.
type request struct {
	method string
	path   string // escaped
	query  url.Values
	body   []byte
	key    string // the Idempotency-Key of a change
	header http.Header
	// stream, if set, consumes the body of a successful response, so that the body is not buffered. Each retry calls stream again.
	stream func(body io.Reader) error
	// trim removes parts of a response before it is parsed. Optional.
	trim func(response []byte) []byte
}

func (r *request) change() bool { return r.key != "" }

func (c *Client) call(ctx context.Context, r *request, into any) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	raw, err := c.send(ctx, r)
	if err != nil || into == nil {
		return err
	}
	if data, ok := into.(*[]byte); ok {
		*data = raw
		return nil
	}
	if r.trim != nil {
		raw = r.trim(raw)
	}
	if err := json.Unmarshal(raw, into); err != nil {
		return fmt.Errorf("%s %s: the response can't be read: %w", r.method, r.path, err)
	}
	return nil
}

// send tries the nodes in turn until a node gives a response that needs no retry. If no node does, send returns the last error
// response. If there was no response at all, the error has the reason for each node.
func (c *Client) send(ctx context.Context, r *request) ([]byte, error) {
	var before *Error // the last refusal in the previous round
	for round := 1; ; round++ {
		var said *Error
		var silent []error
		for _, i := range c.nodeOrder() {
			raw, err := c.sendOnce(ctx, c.bases[i], r)
			var refusal *Error
			switch {
			case err == nil:
				c.preferNode(i)
				return raw, nil
			case errors.As(err, &refusal):
				if !refusal.retryable(r) {
					c.preferNode(i)
					return nil, err
				}
				said = refusal
			case !mayRepeat(r, err):
				return nil, withRefusal(cmp.Or(said, before), err)
			default:
				silent = append(silent, err)
			}
			if ctx.Err() != nil {
				break
			}
		}
		switch {
		case said == nil:
			return nil, withRefusal(before, errors.Join(silent...))
		case round == maxRounds || !sleep(ctx, min(max(said.retryAfter, minPause), c.opts.MaxPause)):
			return nil, said
		}
		before = said
	}
}

// withRefusal combines the error of a retry that got no response (err) with the server's error response to an earlier attempt (said). The
// earlier response usually names the real cause.
func withRefusal(said *Error, err error) error {
	if said == nil {
		return err
	}
	return fmt.Errorf("%w; before that: %s", err, said.Error())
}

// nodeOrder returns the nodes, beginning with the one that responded last.
func (c *Client) nodeOrder() []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := make([]int, len(c.bases))
	for i := range out {
		out[i] = (c.first + i) % len(c.bases)
	}
	return out
}

func (c *Client) preferNode(i int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first = i
}

func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// mayRepeat reports whether a request that got no response may be sent to another node. A read can always be repeated. A change can be
// repeated only if it certainly did not reach the first node.
func mayRepeat(r *request, err error) bool {
	if !r.change() {
		return true
	}
	var op *net.OpError
	var untrusted *tls.CertificateVerificationError
	return errors.As(err, &op) && op.Op == "dial" || errors.As(err, &untrusted) || errors.Is(err, http.ErrSchemeMismatch)
}

// sendOnce sends a request to one node. The error is an *Error if the node responded.
func (c *Client) sendOnce(ctx context.Context, base string, r *request) ([]byte, error) {
	path := r.path
	if len(r.query) > 0 {
		path += "?" + r.query.Encode()
	}
	req, err := c.NewRequest(ctx, r.method, base, path, r.body)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, r.header)
	by := c.reads
	if r.change() {
		by = c.changes
		req.Header.Set("Idempotency-Key", r.key)
	}
	res, err := by.Do(req)
	if err != nil {
		return nil, describeNoResponse(base, r, err)
	}
	defer res.Body.Close()
	if res.Header.Get("Floeberg-Node") != "" {
		c.floeberg.Store(true)
	}
	if r.stream != nil && res.StatusCode == http.StatusOK {
		if err := r.stream(res.Body); err != nil {
			return nil, describeNoResponse(base, r, err)
		}
		return nil, nil
	}
	if c.opts.MaxAnswer > 0 {
		res.Body = http.MaxBytesReader(nil, res.Body, c.opts.MaxAnswer)
	}
	raw, err := ReadAnswer(base, res)
	var refusal *Error
	if err != nil && !errors.As(err, &refusal) {
		return nil, describeNoResponse(base, r, err)
	}
	return raw, err
}

// NewRequest returns a request to one node with the client's credentials, for callers that
// send it themselves. The body is JSON, or nil.
func (c *Client) NewRequest(ctx context.Context, method, address, path string, body []byte) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	if c.floeberg.Load() {
		req.Header.Set("X-Iceberg-Access-Delegation", "none") // this client reads no files of tables
	}
	if len(body) > 0 {
		req.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(req.Header, c.opts.Header.Clone())
	if c.opts.Key != "" {
		req.Header.Set("Authorization", "Bearer "+c.opts.Key)
	}
	if c.opts.Authorize != nil {
		err = c.opts.Authorize(req)
	}
	return req, err
}

// ReadAnswer reads a response. The error is an *Error if the server refused the request.
func ReadAnswer(address string, res *http.Response) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(res.Body, maxResponse))
	if err != nil {
		return nil, err
	}
	if slices.Contains([]int{http.StatusOK, http.StatusAccepted, http.StatusNoContent}, res.StatusCode) {
		return raw, nil
	}
	return nil, refusal(address, res, raw)
}

// describeNoResponse adds the node's address to an error. For common errors it also adds a hint.
func describeNoResponse(base string, r *request, err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		err = wrapped.Err // the URL is known from the address
	}
	switch {
	case errors.As(err, &x509.UnknownAuthorityError{}), errors.As(err, &x509.SystemRootsError{}):
		err = fmt.Errorf("%w: %s", err, caAdvice())
	case errors.As(err, &x509.HostnameError{}):
		err = fmt.Errorf("%w: use a name that the certificate has, or issue the certificate for this name too", err)
	case errors.Is(err, http.ErrSchemeMismatch):
		err = fmt.Errorf("%w: begin the address with http://", err)
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("no response in time: %w", err)
	case errors.Is(err, context.Canceled):
		err = fmt.Errorf("cancelled: %w", err)
	case errors.Is(err, io.EOF):
		// A node's cluster port and gossip port close the connection when they receive an HTTP request.
		err = fmt.Errorf("the connection was closed without a response: check that this is the node's HTTP address (%w)", err)
	}
	if r.change() && !mayRepeat(r, err) {
		return fmt.Errorf("%s: %w; the change may have been made or not: check before you repeat it", base, err)
	}
	return fmt.Errorf("%s: %w", base, err)
}

// caAdvice says how to trust the CA that signed a server's certificate.
func caAdvice() string {
	const variable = "SSL_CERT_FILE"
	file := os.Getenv(variable)
	if file == "" {
		return "set " + variable + " to the certificate of the CA, such as the ca.crt from \"floeberg cert ca\""
	}
	if _, err := os.ReadFile(file); err != nil { // crypto/x509 ignores this error
		return fmt.Sprintf("set %s to a file that can be read (%v)", variable, err)
	}
	return fmt.Sprintf("%s=%s does not contain the CA of this server; set it to that CA's certificate", variable, file)
}
