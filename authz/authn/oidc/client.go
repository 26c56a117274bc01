package oidc

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

// maxDocument is the longest accepted response of an issuer.
const maxDocument = 1 << 20

// maxRedirects limits the redirects of one request. All redirects must stay on the same host.
const maxRedirects = 3

// CheckURL returns an error if a URL can't be used for an issuer or its keys. It must use HTTPS, or an attacker could substitute
// their own keys. Loopback addresses may use HTTP.
func CheckURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return fmt.Errorf("invalid URL: %w", err)
	case u.Host == "" || u.User != nil || u.Fragment != "" || u.Scheme != "http" && u.Scheme != "https":
		return errors.New("expected a URL, https://…, without user or fragment")
	case u.Scheme == "http" && !loopback(u.Hostname()):
		return errors.New("http:// lets others substitute the keys: use https://")
	}
	return nil
}

func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// Client fetches documents of issuers. It limits the duration of a request and the size of a response, and follows no redirect to
// another host.
type Client struct {
	*http.Client
	transport *transport
}

// NewClient returns a client that trusts the CAs in caPool, or the operating system's CAs if caPool is nil.
func NewClient(caPool *x509.CertPool) *Client {
	t := &transport{}
	c := &Client{transport: t, Client: &http.Client{
		Timeout:   fetchTimeout,
		Transport: t,
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			first := via[0].URL
			if req.URL.Host != first.Host || req.URL.Scheme != first.Scheme {
				return fmt.Errorf("%s redirects to another host, %s, which is not allowed", first.Host, req.URL.Host)
			}
			if len(via) > maxRedirects {
				return errors.New("too many redirects")
			}
			return nil
		},
	}}
	c.Trust(caPool)
	return c
}

// Trust replaces the trusted CAs. If caPool is nil, the client trusts the operating system's CAs.
func (c *Client) Trust(caPool *x509.CertPool) {
	c.transport.current.Store(&http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            (&net.Dialer{Timeout: 5 * time.Second}).DialContext,
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: caPool},
		TLSHandshakeTimeout:    5 * time.Second,
		ResponseHeaderTimeout:  5 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		ForceAttemptHTTP2:      true,
		// Don't reuse connections. Requests are minutes apart, and an open connection would still work after its
		// certificate is no longer trusted.
		DisableKeepAlives: true,
	})
}

// transport limits the size of responses.
type transport struct {
	current atomic.Pointer[http.Transport]
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.current.Load().RoundTrip(req)
	if err != nil {
		return nil, err
	}
	resp.Body = &boundedBody{ReadCloser: resp.Body, left: maxDocument}
	return resp, nil
}

type boundedBody struct {
	io.ReadCloser
	left int64
}

func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.left -= int64(n); b.left < 0 {
		return 0, fmt.Errorf("the response is longer than %d bytes", maxDocument)
	}
	return n, err
}
