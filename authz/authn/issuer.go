package authn

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/state"
)

// signFor is how long a node signs with one key. A process creates its key when it issues the first token, so nodes that issue no
// tokens write nothing to the state.
const signFor = 24 * time.Hour

// TokenLifetimeMs returns the lifetime of the tokens that are signed with key.
func TokenLifetimeMs(key *state.SigningKey) uint64 {
	return key.ExpiresMs - min(key.CreatedMs+uint64(signFor.Milliseconds()), key.ExpiresMs)
}

// IssuerOptions configures an Issuer.
type IssuerOptions struct {
	// Node is the id of this node. Required.
	Node string
	// ClusterID returns the cluster's id, or "" if it is not known yet. Required.
	ClusterID func() string
	// Local returns this node's state, which may be behind. Required.
	Local func(context.Context) (*state.View, error)
	// Publish writes the public key into the replicated state. Required.
	Publish func(ctx context.Context, id string, key *state.SigningKey) error
	// NowMs returns the replicated time. Required.
	NowMs func() uint64
	// Lifetime is how long a token is valid. Default 1 h.
	Lifetime time.Duration
}

// Issuer signs tokens. Its private key exists only in memory, so nobody can make tokens from
// the state, its log or a backup.
type Issuer struct {
	opts IssuerOptions
	lock chan struct{} // holds one value while current is not in use
	// current is this node's signing key; nil before the first token.
	current *signingKey
}

type signingKey struct {
	id     string
	secret ed25519.PrivateKey
	record *state.SigningKey
	until  uint64
}

// Token is a signed token.
type Token struct {
	Text string
	// Lifetime is how long the token is valid from now on.
	Lifetime time.Duration
	// Principal is the principal that the token was issued for.
	Principal authz.Principal
}

// NewIssuer returns an issuer without a key.
func NewIssuer(opts IssuerOptions) (*Issuer, error) {
	if opts.Node == "" || opts.ClusterID == nil || opts.Local == nil || opts.Publish == nil || opts.NowMs == nil {
		return nil, errors.New("authn: Node, ClusterID, Local, Publish and NowMs are required")
	}
	if opts.Lifetime <= 0 {
		opts.Lifetime = time.Hour
	}
	i := &Issuer{opts: opts, lock: make(chan struct{}, 1)}
	i.lock <- struct{}{}
	return i, nil
}

// Issue signs a token for an authenticated principal. The token expires with the API key at the
// latest. It returns ErrUnavailable if no token can be signed now.
func (i *Issuer) Issue(ctx context.Context, p Session) (*Token, error) {
	if p.LoginHash != nil {
		return nil, &KeyError{Owner: p.Principal, Err: ErrLoginToken}
	}
	cluster := i.opts.ClusterID()
	if cluster == "" {
		return nil, unavailable(errors.New("the cluster has no id yet"))
	}
	now := i.opts.NowMs()
	ends := now + uint64(i.opts.Lifetime.Milliseconds())
	if p.EndsMs != 0 {
		ends = min(ends, p.EndsMs)
	}
	expires := int64(ends / 1000)
	lifetime := time.Duration(expires*1000-int64(now)) * time.Millisecond
	if lifetime <= 0 {
		return nil, &KeyError{Owner: p.Principal, Err: ErrExpiredKey}
	}
	key, err := i.currentKey(ctx, now)
	if err != nil {
		return nil, unavailable(err)
	}
	signer, err := jose.NewSigner(
		jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: key.secret, KeyID: key.id}},
		(&jose.SignerOptions{}).WithType("JWT"),
	)
	if err != nil {
		return nil, err
	}
	text, err := jwt.Signed(signer).Claims(claims{
		Issuer: issuerOf(cluster), Subject: p.ID, KeyID: p.KeyID, Issued: int64(now / 1000), Expires: expires, ID: rand.Text(),
	}).Serialize()
	if err != nil {
		return nil, err
	}
	return &Token{Text: text, Lifetime: lifetime, Principal: p.Principal}, nil
}

// currentKey returns the signing key, after making sure that the state contains its public key.
func (i *Issuer) currentKey(ctx context.Context, nowMs uint64) (*signingKey, error) {
	select {
	case <-i.lock:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { i.lock <- struct{}{} }()
	// If the replicated time was set back, also replace the key. The old key's tokens now have expiry times that are too far in the future. The
	// old key must expire, or those tokens would remain valid for too long.
	if i.current == nil || nowMs >= i.current.until || nowMs+calendar.MaxStepMs < i.current.record.CreatedMs {
		key, err := i.newSigningKey(nowMs)
		if err != nil {
			return nil, err
		}
		i.current = key
	}
	// Check that the public key is still in the state, because restoring a backup may have removed it.
	known, err := i.isPublished(ctx, i.current.id)
	if err != nil {
		return nil, err
	}
	if !known {
		if err := i.opts.Publish(ctx, i.current.id, i.current.record); err != nil {
			return nil, err
		}
	}
	return i.current, nil
}

func (i *Issuer) newSigningKey(nowMs uint64) (*signingKey, error) {
	public, secret, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	var id [12]byte
	_, _ = rand.Read(id[:]) // never fails
	until := nowMs + uint64(signFor.Milliseconds())
	return &signingKey{
		id: base64.RawURLEncoding.EncodeToString(id[:]), secret: secret, until: until,
		record: &state.SigningKey{
			PublicKey: public, Node: i.opts.Node, CreatedMs: nowMs, ExpiresMs: until + uint64(i.opts.Lifetime.Milliseconds()),
		},
	}, nil
}

func (i *Issuer) isPublished(ctx context.Context, id string) (bool, error) {
	v, err := i.opts.Local(ctx)
	if err != nil {
		return false, err
	}
	defer v.Close()
	_, _, ok, err := v.SigningKey(id)
	return ok, err
}
