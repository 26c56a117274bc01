// Command provider is the OpenID Connect provider that comes with zitadel/oidc, with two additions: service clients get
// signed tokens with a short lifetime, and the signing key is rotated.
//
// usage: provider PORT TOKEN_LIFETIME KEY_LIFETIME
package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"log"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/op"
)

func main() {
	if err := run(os.Args); err != nil {
		log.Fatal(err)
	}
}

func run(args []string) error {
	if len(args) != 4 {
		return fmt.Errorf("usage: %s PORT TOKEN_LIFETIME KEY_LIFETIME", args[0])
	}
	p := &provider{}
	for text, into := range map[string]*time.Duration{args[2]: &p.tokenLifetime, args[3]: &p.keyLifetime} {
		d, err := time.ParseDuration(text)
		if err != nil {
			return err
		}
		*into = d
	}
	issuer := fmt.Sprintf("http://localhost:%s/", args[1])
	p.Storage = storage.NewStorage(storage.NewUserStore(issuer))
	server := &http.Server{
		Addr: "127.0.0.1:" + args[1], Handler: exampleop.SetupServer(issuer, p, nil, false), ReadHeaderTimeout: 5 * time.Second,
	}
	return server.ListenAndServe()
}

// provider extends the storage of zitadel/oidc's example server with tokens for service clients, and with rotating keys.
type provider struct {
	*storage.Storage
	tokenLifetime, keyLifetime time.Duration

	mu   sync.Mutex
	keys []*key // the newest last
}

// serviceClient is a client that gets tokens for itself, not for a user.
type serviceClient struct{ op.Client }

// AccessTokenType selects signed tokens (JWT).
func (serviceClient) AccessTokenType() op.AccessTokenType { return op.AccessTokenTypeJWT }

// ClientCredentials returns the client for an id and secret.
func (p *provider) ClientCredentials(ctx context.Context, id, secret string) (op.Client, error) {
	client, err := p.Storage.ClientCredentials(ctx, id, secret)
	if err != nil {
		return nil, err
	}
	return serviceClient{client}, nil
}

// CreateAccessToken creates a token with a short lifetime.
func (p *provider) CreateAccessToken(ctx context.Context, request op.TokenRequest) (string, time.Time, error) {
	id, _, err := p.Storage.CreateAccessToken(ctx, request)
	return id, time.Now().Add(p.tokenLifetime), err
}

// key signs tokens for a limited time.
type key struct {
	id     string
	secret *rsa.PrivateKey
	until  time.Time
}

func (k *key) SignatureAlgorithm() jose.SignatureAlgorithm { return jose.RS256 }
func (k *key) ID() string                                  { return k.id }
func (k *key) Key() any                                    { return k.secret }

// public is the public part of a key.
type public struct{ *key }

func (k public) Algorithm() jose.SignatureAlgorithm { return jose.RS256 }
func (k public) Use() string                        { return "sig" }
func (k public) Key() any                           { return k.secret.Public() }

// SigningKey returns the newest key, or makes a new one if that has expired.
func (p *provider) SigningKey(context.Context) (op.SigningKey, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.keys); n > 0 && time.Now().Before(p.keys[n-1].until) {
		return p.keys[n-1], nil
	}
	secret, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	next := &key{id: rand.Text(), secret: secret, until: time.Now().Add(p.keyLifetime)}
	p.keys = append(p.keys, next)
	return next, nil
}

// KeySet returns all keys that may have signed valid tokens.
func (p *provider) KeySet(context.Context) ([]op.Key, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := make([]op.Key, len(p.keys))
	for i, k := range p.keys {
		out[i] = public{k}
	}
	return out, nil
}
