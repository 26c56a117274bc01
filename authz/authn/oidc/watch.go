package oidc

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// Watch tests the issuers at an interval until the context ends. Cached keys hide an outage from this node, but clients get no
// new tokens. It leaves out an issuer until the first of its tokens has arrived.
func (t *Tokens) Watch(ctx context.Context, interval time.Duration) {
	for backoff.Sleep(ctx, interval) {
		for _, issuer := range t.issuers {
			issuer.keys.probe(ctx)
		}
	}
}

// probe does not count as a fetch, which would delay the next one for an unknown key.
func (k *keySet) probe(ctx context.Context) {
	k.mu.Lock()
	used := !k.tried.IsZero()
	k.mu.Unlock()
	if !used {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	_, err := k.fetch(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.outage = err
}

// Unreachable returns the error of each issuer that failed at the last contact.
func (t *Tokens) Unreachable() map[string]string {
	out := map[string]string{}
	for name, issuer := range t.issuers {
		issuer.keys.mu.Lock()
		if err := issuer.keys.outage; err != nil {
			out[name] = err.Error()
		}
		issuer.keys.mu.Unlock()
	}
	return out
}
