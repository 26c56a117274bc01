package storage

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// tokenMargin is how long before its expiry a token is renewed, since a request may be under way for a while.
	tokenMargin = 5 * time.Minute

	// RenewTimeout limits the renewal of a token that is still valid.
	RenewTimeout = 2 * time.Second

	// RenewPause is the time from a failed renewal to the next attempt.
	RenewPause = 30 * time.Second
)

// Bearer caches the token that requests carry, and replaces it before it expires.
type Bearer struct {
	Fetch func(ctx context.Context) (token string, expires time.Time, err error)

	mu      sync.Mutex
	token   string
	renew   time.Time // when a new token is due
	expires time.Time
}

// Get returns the cached token, and first renews it if it expires soon. Get blocks while another caller fetches a token.
func (b *Bearer) Get(ctx context.Context) (string, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	valid := b.token != "" && time.Until(b.expires) > 0
	if valid && time.Until(b.renew) > 0 {
		return b.token, nil
	}
	if valid { // Leave time for the request itself.
		limited, cancel := context.WithTimeout(ctx, RenewTimeout)
		defer cancel()
		ctx = limited
	}
	token, expires, err := b.Fetch(ctx)
	if err != nil && valid {
		b.renew = time.Now().Add(RenewPause)
		return b.token, nil
	}
	if err != nil {
		return "", err
	}
	// Limit the margin to half of the remaining lifetime, because some issuers return tokens that are short-lived or half expired.
	margin := min(tokenMargin, time.Until(expires)/2)
	b.token, b.renew, b.expires = token, expires.Add(-margin), expires
	return token, nil
}

// Invalidate forgets the token after the store has rejected it.
func (b *Bearer) Invalidate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.token = ""
}

// UnfetchedToken returns the error for a token request that got no response.
func UnfetchedToken(err error) error {
	return &Failure{Kind: ErrUnavailable, Cause: fmt.Errorf("no credentials: %w could be fetched: %w", ErrNoToken, err), Retry: true}
}

// RefusedToken returns the error for a token request that the issuer has refused. The error is retryable if status is 408, 429 or 5xx, or is
// listed in the parameter transient.
func RefusedToken(status int, body []byte, transient ...int) error {
	kind, retry := ErrDenied, false
	if status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || slices.Contains(transient, status) {
		kind, retry = ErrUnavailable, true
	}
	var said struct {
		Code        string `json:"error"`
		Description string `json:"error_description"`
		Message     string `json:"message"` // of Azure's application platforms
	}
	// If the body can't be read, the error has only the status.
	_ = json.Unmarshal(body, &said)
	return &Failure{Kind: kind, Retry: retry, Cause: fmt.Errorf("%w: the issuer responded with %s", ErrNoToken, DescribeResponse(status, said.Code, cmp.Or(said.Description, said.Message)))}
}
