package config

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
)

// Limits is the limits for HTTP clients, and the proxies and web origins to trust.
type Limits struct {
	// TrustedProxies is the proxies that may state a client's address, in ForwardedHeader.
	TrustedProxies  []netip.Prefix
	ForwardedHeader ForwardedHeader
	// TrustMembers adds the IP addresses of the cluster's members to TrustedProxies.
	TrustMembers bool
	// PublicURL is the address at which browsers reach the catalog, without a trailing slash. If it is nil, the address is derived
	// from each request.
	PublicURL *url.URL
	// CORSOrigins is the web origins whose pages may call the node from a browser.
	CORSOrigins []string
	// MaxConnections limits open connections, MaxConnectionsPerAddress those from one
	// address; 0 disables the latter limit.
	MaxConnections, MaxConnectionsPerAddress int
	// TLSMinVersion is the oldest accepted version of TLS.
	TLSMinVersion TLSVersion
	// PrincipalRate limits the requests per second of one principal, and AddressRate limits the requests per second from one address.
	// FailureRate limits the failed authentications per second from one address. All three apply to the whole cluster. A value of 0 disables a
	// limit.
	PrincipalRate, AddressRate, FailureRate int
}

// ForwardedHeader is the header in which proxies state the client's address.
type ForwardedHeader string

// The headers.
const (
	// XForwardedFor is the header that most proxies write.
	XForwardedFor ForwardedHeader = "x-forwarded-for"
	// Forwarded is defined by RFC 7239.
	Forwarded ForwardedHeader = "forwarded"
)

// TLSVersion is the name of a version of TLS.
type TLSVersion string

// The versions of TLS.
const (
	// TLS12 is TLS 1.2.
	TLS12 TLSVersion = "1.2"
	// TLS13 is TLS 1.3.
	TLS13 TLSVersion = "1.3"
)

const (
	maxConnections = 1 << 20
	maxRate        = 1_000_000
)

func limitSettings() []Setting {
	return []Setting{
		{
			Name: "http-trusted-proxies", Usage: "addresses or CIDR blocks of proxies whose forwarding headers are trusted, comma-separated; the word members stands for the IP addresses that the cluster's members advertise", List: true,
			parse: trustedProxies,
		},
		{
			Name: "http-forwarded-header", Default: string(XForwardedFor), Usage: "header in which trusted proxies send the client's address: x-forwarded-for, or forwarded (RFC 7239)",
			parse: func(c *Config, value string) error {
				return oneOf(&c.Limits.ForwardedHeader, strings.ToLower(value), XForwardedFor, Forwarded)
			},
		},
		{
			Name: "public-url", Cluster: true, Note: "the address in the request", Usage: "address at which browsers reach the catalog through a proxy, such as https://tools.example/lake", Shared: true,
			parse: publicURL,
		},
		{
			Name: "http-cors-origins", Cluster: true, Usage: "web origins whose pages may call the node from a browser, such as https://console.example.com, comma-separated", List: true, Shared: true,
			parse: parseList(func(c *Config) *[]string { return &c.Limits.CORSOrigins }, origin),
		},
		{
			Name: "http-max-connections", Note: "16384, or 16 for each MB of --memory-mb if that is less", Usage: "maximum number of open client connections; a node also stays below three quarters of its limit of open files",
			parse: parseCount(func(c *Config) *int { return &c.Limits.MaxConnections }, 1, maxConnections),
		},
		{
			Name: "http-max-connections-per-address", Note: "4096, or three quarters of --http-max-connections if that is less", Usage: "maximum number of open connections from one address, trusted proxies excepted; 0 disables the limit",
			parse: parseCount(func(c *Config) *int { return &c.Limits.MaxConnectionsPerAddress }, 0, maxConnections),
		},
		{
			Name: "tls-min-version", Default: string(TLS12), Usage: "oldest version of TLS that the HTTP listener accepts: 1.2 or 1.3", Shared: true,
			parse: func(c *Config, value string) error { return oneOf(&c.Limits.TLSMinVersion, value, TLS12, TLS13) },
		},
		{
			Name: "rate-limit-principal", Cluster: true, Default: "0", Usage: "maximum requests per second of one principal, in the whole cluster; 0 disables the limit", Shared: true,
			parse: parseCount(func(c *Config) *int { return &c.Limits.PrincipalRate }, 0, maxRate),
		},
		{
			Name: "rate-limit-address", Cluster: true, Default: "0", Usage: "maximum requests per second from one address, in the whole cluster; 0 disables the limit", Shared: true,
			parse: parseCount(func(c *Config) *int { return &c.Limits.AddressRate }, 0, maxRate),
		},
		{
			Name: "rate-limit-failures", Cluster: true, Default: "100", Usage: "maximum failed authentications per second from one address, in the whole cluster; 0 disables the limit", Shared: true,
			parse: parseCount(func(c *Config) *int { return &c.Limits.FailureRate }, 0, maxRate),
		},
	}
}

func trustedProxies(c *Config, value string) error {
	for _, item := range splitList(value) {
		if item == "members" {
			c.Limits.TrustMembers = true
			continue
		}
		b, err := block(item)
		if err != nil {
			return err
		}
		c.Limits.TrustedProxies = append(c.Limits.TrustedProxies, b)
	}
	return nil
}

var errNotABlock = errors.New("expected the word members, addresses or blocks of them, such as 10.0.0.5,10.1.0.0/16,fd00::/8")

// block parses a CIDR block or a single address. It converts IPv4-mapped IPv6 addresses to IPv4, so that they match the addresses of
// connections, which are converted too.
func block(text string) (netip.Prefix, error) {
	if !strings.Contains(text, "/") {
		a, err := netip.ParseAddr(text)
		if err != nil || a.Zone() != "" {
			return netip.Prefix{}, errNotABlock
		}
		a = a.Unmap()
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil {
		return netip.Prefix{}, errNotABlock
	}
	if p.Addr().Is4In6() {
		if p.Bits() < 96 {
			return netip.Prefix{}, errNotABlock
		}
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	if p.Bits() == 0 {
		return netip.Prefix{}, errors.New("names every address, so any client could forge its address; name only the proxies")
	}
	return p.Masked(), nil
}

// origin checks a web origin. It accepts no wildcards, because a pattern that matches too much would open the catalog to every page on the web.
func origin(value string) error {
	u, err := url.Parse(value)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.Scheme+"://"+u.Host != value ||
		value != strings.ToLower(value) || strings.ContainsAny(u.Host, "*, ") {
		return errors.New("expected whole origins as browsers write them, such as https://console.example.com, with no path and no *")
	}
	return nil
}

var (
	plainURL = regexp.MustCompile(`^(?i)(https?)://((?:[a-z0-9_.-]+|\[[0-9a-f:.]+\])(?::[0-9]{1,5})?)((?:/[a-z0-9_~-][a-z0-9_~.-]*)*)/?$`)
	// ownPath matches path prefixes that would collide with the node's own routes.
	ownPath = regexp.MustCompile(`^/(ui|v1|management|health|ready|metrics)(/|$)`)
)

func publicURL(c *Config, value string) error {
	parts := plainURL.FindStringSubmatch(value)
	if parts == nil {
		return errors.New("expected a URL such as https://lake.example or https://tools.example/lake, with only letters, digits and . _ ~ - in its path")
	}
	u := &url.URL{Scheme: strings.ToLower(parts[1]), Path: parts[3]}
	u.Host = strings.TrimSuffix(strings.ToLower(parts[2]), map[string]string{"http": ":80", "https": ":443"}[u.Scheme])
	if ownPath.MatchString(u.Path) || strings.HasSuffix(u.Path, "/ui") {
		return errors.New("expected the address of the catalog without /ui, and a path that does not begin with /v1, /management, /health, /ready or /metrics")
	}
	c.Limits.PublicURL = u
	return nil
}
