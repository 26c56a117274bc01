// Package hive is a client of the Hive metastore, in the versions 2, 3 and 4. It reads databases and
// tables, and fences the tables that have moved.
package hive

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

const (
	scheme         = "thrift://"
	defaultPort    = "9083"
	defaultCatalog = "hive"
)

// Client is a client of one metastore, which may have several servers. It is safe for concurrent use.
type Client struct {
	addresses []string
	catalog   string // empty for the default catalog
	timeout   time.Duration
	// comparesNoPointers is set after a write has shown that the metastore can't compare and swap the metadata pointer. Later writes then omit
	// the comparison, because each failed attempt takes 20 seconds.
	comparesNoPointers atomic.Bool

	mu     sync.Mutex
	idle   []*connection
	first  int // the index of the address to try first
	closed bool
}

// IsURL reports whether a text is meant as the address of a metastore.
func IsURL(text string) bool { return strings.HasPrefix(strings.ToLower(text), scheme) }

// New returns a client for thrift://HOST:PORT[,HOST:PORT…]. It makes no requests yet. The catalog
// may be empty. The timeout limits each call; the default is a minute.
func New(urls, catalog string, timeout time.Duration) (*Client, error) {
	c := &Client{catalog: strings.ToLower(catalog), timeout: timeout}
	if c.catalog == defaultCatalog { // Hive 2 has no catalogs, and would take the prefix as a part of a name
		c.catalog = ""
	}
	if timeout <= 0 {
		c.timeout = time.Minute
	}
	for part := range strings.SplitSeq(urls, ",") {
		address, ok := parseAddress(strings.TrimSpace(part))
		if !ok || !IsURL(urls) {
			return nil, fmt.Errorf("expected the address of a metastore as thrift://HOST:PORT, or several with commas, not %q", urls)
		}
		c.addresses = append(c.addresses, address)
	}
	return c, nil
}

func parseAddress(text string) (address string, ok bool) {
	if !IsURL(text) {
		text = scheme + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return "", false
	}
	port := u.Port()
	if port == "" {
		port = defaultPort
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return net.JoinHostPort(u.Hostname(), port), err == nil && n > 0
}

// Close closes the connections.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.closeIdle()
}

func (c *Client) closeIdle() {
	for _, conn := range c.idle {
		conn.Close()
	}
	c.idle = nil
}

// request is a call of the metastore.
type request struct {
	method string
	args   thrift.Struct
	// result is the type of the result, or zero if there is none.
	result thrift.Type
	// notFound is the Thrift field id of the response's "not found" exception, such as NoSuchObjectException. It is
	// zero if the method has none.
	notFound int16
	// once forbids sending the request again after a failure, because the first attempt may still take effect.
	once bool
}

// call makes a request. If a connection fails, it tries each address once.
func (c *Client) call(ctx context.Context, r request) (thrift.Value, error) {
	if ctx.Err() != nil {
		return thrift.Value{}, context.Cause(ctx)
	}
	c.mu.Lock()
	first := c.first
	var conn *connection
	if n := len(c.idle); n > 0 {
		conn, c.idle = c.idle[n-1], c.idle[:n-1]
	}
	c.mu.Unlock()

	if conn != nil { // try the idle connection first, although the server may have closed it
		if result, err := c.callOn(ctx, conn, r); err == nil || IsRefusal(err) || r.once {
			return result, err
		}
	}
	var failures []string
	for n := range c.addresses {
		index := (first + n) % len(c.addresses)
		conn, err := connect(ctx, c.addresses[index], min(c.timeout, greetingTimeout))
		if err == nil {
			c.mu.Lock()
			c.first = index
			c.mu.Unlock()
			var result thrift.Value
			if result, err = c.callOn(ctx, conn, r); err == nil || IsRefusal(err) || r.once {
				return result, err
			}
		}
		if ctx.Err() != nil {
			return thrift.Value{}, context.Cause(ctx)
		}
		failures = append(failures, err.Error())
	}
	return thrift.Value{}, errors.New(strings.Join(failures, "; "))
}

// callOn sends a request on conn. It then returns conn to the idle pool, or closes it if it can't be reused.
func (c *Client) callOn(ctx context.Context, conn *connection, r request) (thrift.Value, error) {
	result, err := conn.call(ctx, r, c.timeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle = append(c.idle, conn)
	isBroken := err != nil && !IsRefusal(err)
	if c.closed || isBroken { // close all idle connections, because they go to the same server
		c.closeIdle()
	}
	return result, err
}

// ErrNotFound matches the Refusal that a metastore returns if a database or table does not exist.
var ErrNotFound = errors.New("not found in the metastore")

// errUnknownMethod matches the Refusal that a metastore returns if its Hive version lacks the called method.
var errUnknownMethod = errors.New("unknown method")

// Refusal is an error that affects only one call or table, while the metastore itself still responds.
type Refusal struct {
	Message string
	whole   string // the metastore's text with its nested errors
	cause   error
}

func (r *Refusal) Error() string { return r.Message }
func (r *Refusal) Unwrap() error { return r.cause }

func refuse(format string, args ...any) error { return &Refusal{Message: fmt.Sprintf(format, args...)} }

// IsRefusal reports whether an error is a Refusal.
func IsRefusal(err error) bool {
	var refusal *Refusal
	return errors.As(err, &refusal)
}
