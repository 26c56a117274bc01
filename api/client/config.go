package client

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// config is the server's configuration for a warehouse.
type config struct {
	prefix    string // escaped
	separator string
	// uri is the server's advertised address, which clients should use instead of their configured address. It is "" if the server
	// advertises none.
	uri       string
	endpoints []string
}

// defaultSeparator separates the levels of a namespace unless the server names another
// one.
const defaultSeparator = "\x1f"

// configured returns the warehouse's configuration. It requests the configuration on first use, and caches it.
func (c *Client) configured(ctx context.Context) (*config, error) {
	c.mu.Lock()
	known := c.config
	c.mu.Unlock()
	if known != nil {
		return known, nil
	}
	var body struct {
		Overrides, Defaults map[string]string
		Endpoints           []string
	}
	query := url.Values{}
	if c.opts.Warehouse != "" {
		query.Set("warehouse", c.opts.Warehouse)
	}
	if err := c.Get(ctx, "/v1/config", query, &body); err != nil {
		return nil, err
	}
	cfg := &config{separator: defaultSeparator, uri: body.Overrides["uri"], endpoints: body.Endpoints}
	for _, from := range []map[string]string{body.Defaults, body.Overrides} {
		if prefix := strings.Trim(from["prefix"], "/"); prefix != "" {
			cfg.prefix = "/" + prefix
		}
		if text, ok := from["namespace-separator"]; ok {
			separator, err := url.QueryUnescape(text)
			if err != nil || separator == "" {
				return nil, fmt.Errorf("the server's configuration can't be used: namespace-separator is %q", text)
			}
			cfg.separator = separator
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.config = cfg
	return cfg, nil
}

// Warehouse returns the name of the warehouse that the client's Iceberg REST requests use.
func (c *Client) Warehouse(ctx context.Context) (string, error) {
	cfg, err := c.configured(ctx)
	if err != nil {
		return "", err
	}
	return url.PathUnescape(strings.TrimPrefix(cfg.prefix, "/"))
}

// Announces reports whether the server's configuration lists an endpoint.
func (c *Client) Announces(ctx context.Context, endpoint string) bool {
	cfg, err := c.configured(ctx)
	return err == nil && slices.Contains(cfg.endpoints, endpoint)
}

// FollowConfig switches a single-server client to the address that the server advertises in its configuration, if any. Call it before other
// requests.
//
// The client ignores an advertised address that would downgrade HTTPS to HTTP. A client with credentials or custom headers also ignores an
// address with another host or port. FollowConfig returns the ignored address, or "" if none was ignored.
func (c *Client) FollowConfig(ctx context.Context) (ignored string, err error) {
	cfg, err := c.configured(ctx)
	if err != nil || cfg.uri == "" {
		return "", err
	}
	from := c.bases[0]
	to, invalid := ParseAddress(cfg.uri)
	anonymous := c.opts.Key == "" && c.opts.Authorize == nil && len(c.opts.Header) == 0
	downgrade := strings.HasPrefix(from, "https:") && !strings.HasPrefix(to, "https:")
	if invalid == nil && strings.Contains(cfg.uri, "://") && (sharesCredentials(from, to) || anonymous && !downgrade) {
		c.bases[0] = to
		return "", nil
	}
	return cfg.uri, nil
}

var defaultPorts = map[string]string{"http": "80", "https": "443"}

// sharesCredentials reports whether the credentials for the address from may be sent to the address to. Both addresses must have
// the same host. They must also have the same scheme and port, except for an upgrade from HTTP to HTTPS at the default ports.
func sharesCredentials(from, to string) bool {
	a, errA := url.Parse(from)
	b, errB := url.Parse(to)
	if errA != nil || errB != nil || !strings.EqualFold(a.Hostname(), b.Hostname()) {
		return false
	}
	service := func(u *url.URL) string { return u.Scheme + ":" + cmp.Or(u.Port(), defaultPorts[u.Scheme]) }
	return service(a) == service(b) || service(a) == "http:80" && service(b) == "https:443"
}
