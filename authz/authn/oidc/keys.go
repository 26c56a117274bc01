package oidc

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

const (
	// fetchTimeout limits a whole fetch.
	fetchTimeout = 10 * time.Second
	// maxKeys is the number of keys kept for an issuer. A token without a key id is checked against each of these keys.
	maxKeys = 32
	// minRSABits is the shortest accepted RSA key.
	minRSABits = 2048
)

var (
	errUnknownKey = errors.New("the issuer has no such key")
	errSignature  = errors.New("the signature does not match the key")
)

// attempt is the state of one authentication. It travels through the OIDC library in the
// context.
type attempt struct {
	noFetch bool  // fetch no keys
	failed  error // the error of a fetch
}

type attemptKey struct{}

// fetches tracks the running fetches of issuers' keys. Several requests can share a fetch, so a fetch continues when a request ends. Only
// Tokens.Close cancels a fetch.
type fetches struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	done    atomic.Uint64 // the number of successful ones
}

// keySet is the cached keys of an issuer.
type keySet struct {
	issuer  string
	opts    *Options
	fetches *fetches
	// probeRequests wakes Tokens.Watch, which then probes the issuer.
	probeRequests chan struct{}

	mu      sync.Mutex
	keys    []jose.JSONWebKey
	got     time.Time // time of the last successful fetch
	tried   time.Time // end of the last fetch
	failure error     // error of the last fetch
	outage  error     // error of the last fetch or probe
	probed  time.Time // start of the last complete probe
	flight  chan struct{}
}

// VerifySignature implements oidc.KeySet.
func (k *keySet) VerifySignature(ctx context.Context, raw string) ([]byte, error) {
	try, ok := ctx.Value(attemptKey{}).(*attempt)
	if !ok {
		try = &attempt{}
	}
	token, err := jose.ParseSignedCompact(raw, Algorithms)
	if err != nil {
		return nil, err
	}
	header := token.Signatures[0].Header
	payload, err := verify(token, header, k.cached())
	if !errors.Is(err, errUnknownKey) || try.noFetch {
		return payload, err
	}
	keys, err := k.refreshed(ctx)
	if err == nil {
		return verify(token, header, keys)
	}
	// The failed fetch may have restored the keys from the key file.
	payload, wrong := verify(token, header, k.cached())
	if wrong != nil {
		try.failed = err
		return nil, err
	}
	return payload, nil
}

// verify finds the key that a token was signed with. It ignores keys and URLs in the token's
// header.
func verify(token *jose.JSONWebSignature, header jose.Header, keys []jose.JSONWebKey) ([]byte, error) {
	err := errUnknownKey
	for _, key := range keys {
		if header.KeyID != "" && key.KeyID != header.KeyID || !canVerify(key, jose.SignatureAlgorithm(header.Algorithm)) {
			continue
		}
		payload, wrong := token.Verify(key.Key)
		if wrong == nil {
			return payload, nil
		}
		if header.KeyID != "" {
			err = errSignature
		}
	}
	return nil, err
}

// canVerify reports whether a key can verify signatures of an algorithm. It checks the key's type, strength and purpose.
func canVerify(key jose.JSONWebKey, algorithm jose.SignatureAlgorithm) bool {
	if key.Use != "" && key.Use != "sig" || key.Algorithm != "" && key.Algorithm != string(algorithm) {
		return false
	}
	switch public := key.Key.(type) {
	case *rsa.PublicKey:
		return algorithm == jose.RS256 && public.N.BitLen() >= minRSABits
	case *ecdsa.PublicKey:
		return algorithm == jose.ES256 && public.Curve == elliptic.P256()
	case ed25519.PublicKey:
		return algorithm == jose.EdDSA
	}
	return false
}

// cached returns the cached keys. It starts a refresh in the background if the keys are old, and returns no keys if they are too
// old to trust.
func (k *keySet) cached() []jose.JSONWebKey {
	k.mu.Lock()
	defer k.mu.Unlock()
	age := k.opts.Now().Sub(k.got)
	if k.got.IsZero() || age >= k.opts.KeepFor {
		return nil
	}
	if age >= k.opts.RefreshAfter {
		k.startFetch()
	}
	return k.keys
}

// refreshed waits for the pending fetch, or starts a fetch and waits for it, and returns the keys. It does not reuse the result of a fetch
// that has just completed, because the issuer may have changed its key since then. Wrongly refusing a token is costly, because clients
// don't retry.
func (k *keySet) refreshed(ctx context.Context) ([]jose.JSONWebKey, error) {
	k.mu.Lock()
	flight := k.startFetch()
	k.mu.Unlock()
	if flight != nil {
		select {
		case <-flight:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	// Also return the last fetch's error. After a failed fetch, it is unknown whether the issuer has the token's key.
	return k.keys, k.failure
}

// startFetch returns the pending fetch, or starts a new one. A new fetch first pauses until RefetchEvery has passed since the previous fetch,
// so that tokens with unknown keys can't cause constant requests. If the previous fetch failed less than RefetchEvery ago, startFetch starts
// no fetch and returns nil. The caller holds the mutex.
func (k *keySet) startFetch() (flight <-chan struct{}) {
	if k.flight != nil {
		return k.flight
	}
	pause := k.opts.RefetchEvery - k.opts.Now().Sub(k.tried)
	if pause > 0 && k.failure != nil {
		return nil
	}
	done := make(chan struct{})
	k.flight = done
	hasKeys := !k.got.IsZero()
	k.fetches.running.Go(func() {
		backoff.Sleep(k.fetches.ctx, pause) // If the context ends, the fetch fails.
		ctx, cancel := context.WithTimeout(k.fetches.ctx, fetchTimeout)
		defer cancel()
		keys, err := k.fetch(ctx)
		if err == nil {
			k.store(keys) // before they apply, so that a crash can't bring back a key that this node has refused
		} else if !hasKeys {
			k.restore()
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		switch {
		case err == nil && k.failure != nil:
			k.opts.Logger.Info("fetching the keys of an identity provider works again", "issuer", k.issuer)
		case err != nil && k.failure == nil:
			k.opts.Logger.Warn("can't fetch the keys of an identity provider; using the cached ones and retrying", "issuer", k.issuer, "error", err)
		}
		k.tried, k.failure = k.opts.Now(), err
		k.setOutage(err)
		if err == nil {
			k.keys, k.got = keys, k.tried
			k.fetches.done.Add(1)
		}
		k.flight = nil
		close(done)
	})
	return done
}

// store writes fetched keys to the key file.
func (k *keySet) store(keys []jose.JSONWebKey) {
	err := k.opts.KeyFile.save(k.issuer, keys, k.opts.Now, k.opts.KeepFor)
	k.warnOfKeyFile(err)
}

// restore caches the keys from the key file, with their age.
func (k *keySet) restore() {
	stored, err := k.opts.KeyFile.load(k.issuer, k.opts.Now, k.opts.KeepFor)
	k.warnOfKeyFile(err)
	if len(stored.Keys) == 0 {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	// Derive the time from now, which has a monotonic reading. So a wall clock that is set back does not extend the limit.
	now := k.opts.Now()
	age := now.Sub(stored.FetchedAt)
	k.keys, k.got = stored.Keys, now.Add(-age)
}

func (k *keySet) warnOfKeyFile(err error) {
	if err != nil {
		k.opts.Logger.Warn("can't store the keys of an identity provider, so a restart during its outage would lose them; check the data directory",
			"issuer", k.issuer, "error", err)
	}
}

// fetch reads the issuer's configuration, and then the keys from the address that the configuration names.
func (k *keySet) fetch(ctx context.Context) (_ []jose.JSONWebKey, err error) {
	defer background.Recover(k.opts.Logger, &err)
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, k.opts.Client.Client), k.issuer)
	if err != nil {
		return nil, err
	}
	var document struct {
		Keys string `json:"jwks_uri"`
	}
	if err := provider.Claims(&document); err != nil {
		return nil, err
	}
	if err := CheckURL(document.Keys); err != nil {
		return nil, fmt.Errorf("jwks_uri: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, document.Keys, nil)
	if err != nil {
		return nil, err
	}
	resp, err := k.opts.Client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s responded with %s", document.Keys, resp.Status)
	}
	return readKeys(body)
}

// readKeys parses a key set. It skips keys that can't verify tokens, because providers also publish keys for other purposes.
func readKeys(body []byte) ([]jose.JSONWebKey, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(body, &set); err != nil {
		return nil, fmt.Errorf("invalid key set: %w", err)
	}
	var out []jose.JSONWebKey
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) != nil || !key.Valid() || !key.IsPublic() {
			continue
		}
		for _, algorithm := range Algorithms {
			if canVerify(key, algorithm) && len(out) < maxKeys {
				out = append(out, key)
				break
			}
		}
	}
	if len(out) == 0 {
		return nil, errors.New("the key set has no key that can verify tokens")
	}
	return out, nil
}
