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

	// renewTimeout limits the renewal of a token that is still valid, and renewPause is the time until the next attempt.
	renewTimeout, renewPause = 2 * time.Second, 30 * time.Second
)

// bearer keeps the token that requests carry, and replaces it before it expires.
type bearer struct {
	fetch func(ctx context.Context) (token string, expires time.Time, err error)

	mu      sync.Mutex
	token   string
	renew   time.Time // when a new token is due
	expires time.Time
}

// get returns a token that is valid for a while. It blocks while another caller fetches one.
func (b *bearer) get(ctx context.Context) (string, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	valid := b.token != "" && time.Until(b.expires) > 0
	if valid && time.Until(b.renew) > 0 {
		return b.token, nil
	}
	if valid { // Leave time for the request itself.
		limited, cancel := context.WithTimeout(ctx, renewTimeout)
		defer cancel()
		ctx = limited
	}
	token, expires, err := b.fetch(ctx)
	if err != nil && valid {
		b.renew = time.Now().Add(renewPause)
		return b.token, nil
	}
	if err != nil {
		return "", err
	}
	// Some issuers return tokens that are short-lived or half expired.
	margin := min(tokenMargin, time.Until(expires)/2)
	b.token, b.renew, b.expires = token, expires.Add(-margin), expires
	return token, nil
}

// invalidate forgets the token after the store has rejected it.
func (b *bearer) invalidate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.token = ""
}

// unfetchedToken returns the error for a request for a token that got no response.
func unfetchedToken(err error) error {
	return &failure{kind: ErrUnavailable, cause: fmt.Errorf("no credentials: %w could be fetched: %w", errNoToken, err), retry: true}
}

// refusedToken returns the error for an issuer's answer without a token. A retry may help after the statuses in
// transient, besides the usual ones.
func refusedToken(status int, body []byte, transient ...int) error {
	kind, retry := ErrDenied, false
	if status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || slices.Contains(transient, status) {
		kind, retry = ErrUnavailable, true
	}
	var said struct {
		Code        string `json:"error"`
		Description string `json:"error_description"`
		Message     string `json:"message"` // of Azure's application platforms
	}
	// If the body can't be read, the status remains.
	_ = json.Unmarshal(body, &said)
	return &failure{kind: kind, retry: retry, cause: fmt.Errorf("%w: the issuer answered %s", errNoToken, describeAnswer(status, said.Code, cmp.Or(said.Description, said.Message)))}
}
