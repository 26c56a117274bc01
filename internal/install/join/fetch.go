package join

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

const (
	// helloTimeout is short, because a connection to a dead machine hangs instead of being refused. joinTimeout allows for a leader election.
	helloTimeout, joinTimeout = 5 * time.Second, 20 * time.Second
	// maxClockOffset is the largest difference between the clocks of a new machine and a member.
	maxClockOffset = 5 * time.Second
	maxResponse    = 16 << 20
)

// finalStatuses lists the HTTP statuses that every member would return alike. After one of these statuses, or after 409, Fetch tries no other
// member.
var finalStatuses = []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden}

// ConflictError is returned if the cluster refuses a machine that doesn't fit, for example because a member already has the
// machine's id or address.
type ConflictError string

func (e ConflictError) Error() string { return string(e) }

// Request describes the machine that joins.
type Request struct {
	NodeID, IP string
	// DryRun only marks the audit record: the response is the same.
	DryRun bool
}

// Fetch exchanges a token for the cluster's bundle at the first member that admits this machine. It tries the next member unless a
// refusal is final. It changes nothing in the cluster, so it is safe to retry.
func Fetch(ctx context.Context, t Token, q Request) (*bundle.Bundle, error) {
	failures := []error{errors.New("no member of the cluster admitted this machine:")} //nolint:staticcheck // a list follows
	for _, address := range t.Addresses {
		roots, err := pinnedRoots(ctx, address, t.CA)
		var raw []byte
		if err == nil {
			raw, err = exchange(ctx, address, roots, t, q)
		}
		refusal, responded := errors.AsType[*client.Error](err)
		switch {
		case err == nil:
			b, err := bundle.Decode(raw)
			if err != nil {
				return nil, fmt.Errorf("the configuration from %s: %w", address, err)
			}
			return b, nil
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case responded && refusal.Status == http.StatusConflict:
			return nil, ConflictError(refusal.Message)
		case responded && slices.Contains(finalStatuses, refusal.Status):
			return nil, errors.New(refusal.Message)
		case responded:
			err = errors.New(refusal.Message)
		}
		failures = append(failures, fmt.Errorf("  %s: %w", address, err))
	}
	return nil, errors.Join(failures...)
}

// pinnedRoots downloads the cluster's CA certificates. It returns them only if their SHA-256 equals pin, the hash from the token. The server
// is not authenticated yet. So the request has no secret, and pinnedRoots uses the response's other fields only to refuse the join.
func pinnedRoots(ctx context.Context, address string, pin [sha256.Size]byte) (*x509.CertPool, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	before := time.Now()
	raw, err := send(ctx, &tls.Config{InsecureSkipVerify: true}, http.MethodGet, address, nil)
	refusal, responded := errors.AsType[*client.Error](err)
	var hello management.AdmissionHello
	switch {
	case responded && refusal.Status >= http.StatusTooManyRequests:
		return nil, errors.New(refusal.Message)
	case err != nil && !responded:
		return nil, fmt.Errorf("%w; check that floeberg runs there with TLS, and that no firewall blocks the port", err)
	case json.Unmarshal(raw, &hello) != nil || sha256.Sum256(hello.CA) != pin:
		return nil, errors.New(`the server belongs to a different cluster, or its CA has changed; the token was not sent: create a new one with "floeberg cluster token"`)
	}
	// A wrong clock would also fail the verification of certificates, with a misleading error.
	if offset := max(before.Sub(hello.Time), time.Until(hello.Time)); offset > maxClockOffset {
		return nil, fmt.Errorf(`its clock and this machine's differ by %s: synchronize both, for example with "timedatectl set-ntp true"`, offset.Round(time.Second))
	}
	certificates, err := x509.ParseCertificates(hello.CA)
	roots := x509.NewCertPool()
	for _, c := range certificates {
		roots.AddCert(c)
	}
	return roots, err
}

// exchange sends the token's secret and returns the encoded bundle. It sends the secret only if the server's certificate is
// signed by one of roots and is valid for address.
func exchange(ctx context.Context, address string, roots *x509.CertPool, t Token, q Request) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	body, err := json.Marshal(management.AdmissionRequest{Secret: t.Secret[:], NodeID: q.NodeID, IP: q.IP, DryRun: q.DryRun, CommandVersion: command.NewestVersion})
	if err != nil {
		return nil, err
	}
	raw, err := send(ctx, &tls.Config{RootCAs: roots}, http.MethodPost, address, body)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		err = fmt.Errorf("%w; the token was not sent: the node's tls-cert must come from the cluster's CA and name this address", err)
	}
	return raw, err
}

// send makes one request. It uses no proxy, and follows no redirect.
func send(ctx context.Context, trust *tls.Config, method, address string, body []byte) ([]byte, error) {
	target := url.URL{Scheme: "https", Host: address, Path: management.PathAdmission}
	req, err := http.NewRequestWithContext(ctx, method, target.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	res.Body = http.MaxBytesReader(nil, res.Body, maxResponse)
	return client.ReadAnswer(address, res)
}
