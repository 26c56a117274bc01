package storage

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"
)

// mistake is a failure that a wrong setting usually causes.
type mistake struct {
	cause error
	fix   string
}

// Error returns the cause and the fix.
func (m *mistake) Error() string { return strings.TrimSuffix(m.cause.Error(), ".") + "; " + m.fix }

// Unwrap returns the cause.
func (m *mistake) Unwrap() error { return m.cause }

// Diagnose returns the short cause and the fix of an error that a wrong setting usually causes, and else nothing.
func Diagnose(err error) (cause, fix string) {
	if m, ok := errors.AsType[*mistake](err); ok {
		return strings.TrimSuffix(m.cause.Error(), "."), m.fix
	}
	if unreached, ok := errors.AsType[*net.OpError](err); ok {
		return unreached.Error(), "check the endpoint's host and port, DNS and firewalls"
	}
	if errors.Is(err, errNoCredentials) {
		return "there are no credentials for the store", "set s3-access-key-id and s3-secret-access-key (floeberg init: --credentials)"
	}
	return "", ""
}

// explainTLS shortens the error of a failed handshake with S3 or its STS, and adds the fix. It returns nil for others.
func explainTLS(err error) error {
	if cause, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return &mistake{cause, "set s3-ca to the file of the CA that signed the store's certificate (floeberg init: --store-ca)"}
	}
	if cause, ok := errors.AsType[x509.HostnameError](err); ok {
		return &mistake{cause, "use a name from the store's certificate in the endpoint (s3-endpoint, s3-sts-endpoint)"}
	}
	if cause, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return &mistake{cause, "check this machine's clock, and renew the store's certificate or the one in s3-ca"}
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return &mistake{http.ErrSchemeMismatch, "enable TLS in the store, or start the endpoint with http://"}
	}
	return nil
}

// S3Time returns the time of the S3 endpoint's clock, to the second, if the endpoint reports it.
func S3Time(ctx context.Context, cfg Config) (now time.Time, known bool) {
	cfg, invalid := cfg.withDefaults()
	host, secure, err := parseEndpoint(cfg.S3.Endpoint)
	if invalid != nil || err != nil {
		return now, false
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.Timeouts.Attempt)
	defer cancel()
	endpoint := endpointURL(host, secure)
	request := &http.Request{Method: http.MethodHead, URL: &endpoint, Close: true}
	response, err := newS3Client(cfg).Do(request.WithContext(ctx))
	if err != nil {
		return now, false
	}
	defer response.Body.Close()
	now, err = http.ParseTime(response.Header.Get("Date"))
	return now, err == nil
}
