package storage

import (
	"context"
	"crypto/md5"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"
)

// userAgent identifies this program in the stores' logs.
const userAgent = "floeberg"

// newHTTPClient returns the HTTP client of a store. It does not follow redirects, which could carry credentials to
// another host.
func newHTTPClient(cfg Config, transport http.RoundTripper) *http.Client {
	if transport == nil {
		transport = newTransport(cfg)
	}
	return &http.Client{
		Transport:     overloadObserver{transport},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// sendRequest sends a request. It removes the URL from the client's errors, because that may contain a signature that
// works like a password.
func sendRequest(client *http.Client, r *http.Request) (*http.Response, error) {
	response, err := client.Do(r)
	var inner *url.Error
	if errors.As(err, &inner) {
		err = fmt.Errorf("%s %s: %w", r.Method, r.URL.Host, inner.Err)
	}
	return response, err
}

// maxAnswer limits the size of an answer other than an object. A page of a thousand keys of maximum length fits.
const maxAnswer = 16 << 20

// readAnswer reads and closes an answer other than an object, unless the request failed with err.
func readAnswer(response *http.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := readAtMost(response.Body, -1, maxAnswer)
	if err != nil {
		return nil, classifyTransport(err)
	}
	return body, nil
}

// errorAnswer is an unsuccessful answer.
type errorAnswer struct {
	status        int
	code, message string
}

// classify returns the error for the HTTP status. The dialects check the stores' own error codes first.
func (r errorAnswer) classify() error {
	switch {
	case r.status == http.StatusNotFound:
		return ErrNotFound
	case r.status == http.StatusPreconditionFailed:
		return &failure{kind: ErrExists, cause: errTaken}
	case r.status == http.StatusUnauthorized:
		return &failure{kind: ErrDenied, cause: fmt.Errorf("%w: %w", errExpired, r.cause()), retry: true}
	case r.status == http.StatusRequestedRangeNotSatisfiable:
		return &failure{kind: ErrUnavailable, cause: fmt.Errorf("%w: %w", errRange, r.cause())}
	case r.status == http.StatusRequestEntityTooLarge:
		return &failure{kind: ErrTooLarge, cause: r.cause()}
	case r.status == http.StatusNotImplemented, r.status == http.StatusMethodNotAllowed:
		return &failure{kind: ErrDenied, cause: fmt.Errorf("%w: %w", errUnsupported, r.cause())}
	case r.status == http.StatusRequestTimeout, r.status == http.StatusConflict, r.status == http.StatusTooManyRequests,
		r.status == http.StatusTemporaryRedirect, r.status == 499, r.status >= 500:
		return &failure{kind: ErrUnavailable, cause: r.cause(), retry: true}
	default:
		return &failure{kind: ErrDenied, cause: r.cause()}
	}
}

func (r errorAnswer) cause() error {
	return fmt.Errorf("the store answered %s", describeAnswer(r.status, r.code, r.message))
}

// md5Of returns the checksum with which a store verifies the transfer of a body.
func md5Of(body []byte) string {
	sum := md5.Sum(body)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// checkEndpoint checks the URL of a store and returns it without a trailing slash. "" is valid.
func checkEndpoint(name, endpoint string) (string, error) {
	if endpoint == "" {
		return "", nil
	}
	u, err := url.Parse(endpoint)
	switch {
	case err != nil:
		// Don't quote the endpoint: an invalid one may contain a password.
		return "", fmt.Errorf("%w: the %s endpoint is not a URL such as https://host:port", ErrConfig, name)
	case u.User != nil:
		return "", fmt.Errorf("%w: the %s endpoint must not hold credentials", ErrConfig, name)
	case u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", u.RawQuery != "", u.Fragment != "":
		return "", fmt.Errorf("%w: the %s endpoint is not of the form https://host:port", ErrConfig, name)
	}
	return strings.TrimSuffix(endpoint, "/"), nil
}

func contentType(key string) string {
	if path.Ext(key) == ".json" && !strings.HasSuffix(key, ".gz.metadata.json") {
		return "application/json"
	}
	return "application/octet-stream"
}

// proxyUnlessLocal returns the environment's proxy, except for the machine's own metadata service: a proxy would
// answer with the credentials of its own machine.
func proxyUnlessLocal(r *http.Request) (*url.URL, error) {
	if ip := net.ParseIP(r.URL.Hostname()); ip != nil && (ip.IsLinkLocalUnicast() || ip.IsLoopback()) {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

// newTransport is like Go's default transport, with our limits. It trusts the system's certificates and
// SSL_CERT_FILE. HTTP/2 is off, because a stalled transfer would stall all others on the same connection.
func newTransport(cfg Config) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	dialer := &net.Dialer{Timeout: cfg.Timeouts.Attempt, KeepAlive: 30 * time.Second}
	return &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dialer.DialContext,
		Protocols:             protocols,
		MaxIdleConns:          cfg.MaxConcurrent,
		MaxIdleConnsPerHost:   cfg.MaxConcurrent,
		IdleConnTimeout:       time.Minute,
		TLSHandshakeTimeout:   cfg.Timeouts.Attempt,
		ExpectContinueTimeout: cfg.Timeouts.Attempt,
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
		// Return an object that is gzip as it is stored.
		DisableCompression: true,
	}
}

// classifyTransport gives a call without an answer its class: there was no connection, a broken one, a truncated body
// or no credentials.
func classifyTransport(err error) error {
	var (
		authority   x509.UnknownAuthorityError
		hostname    x509.HostnameError
		certificate x509.CertificateInvalidError
	)
	hopeless := errors.As(err, &authority) || errors.As(err, &hostname) || errors.As(err, &certificate) ||
		errors.Is(err, errNoCredentials) || errors.Is(err, context.Canceled) ||
		strings.Contains(err.Error(), "server gave HTTP response to HTTPS client")
	return &failure{kind: ErrUnavailable, cause: err, retry: !hopeless}
}

// describeAnswer puts a store's answer on one short line.
func describeAnswer(status int, code, message string) string {
	said := strings.TrimSpace(code)
	if status != 0 {
		said = strings.TrimSpace(fmt.Sprintf("%d %s", status, strings.TrimPrefix(said, fmt.Sprint(status))))
	}
	const shown = 300
	message, _, _ = strings.Cut(strings.TrimSpace(strings.ToValidUTF8(message, "")), "\n")
	if message = strings.TrimSpace(message); message != "" && message != code {
		if len(message) > shown {
			message = strings.ToValidUTF8(message[:shown], "") + "…"
		}
		said += ": " + message
	}
	return said
}

// missingBucket replaces ErrNotFound in a call that creates or lists something: there a 404 means that the bucket, or
// Azure's container, is missing.
func missingBucket(err error) error {
	if errors.Is(err, ErrNotFound) {
		return &failure{kind: ErrDenied, cause: errors.New("the bucket or container does not exist")}
	}
	return err
}
