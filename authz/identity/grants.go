package identity

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/authz/authn"
)

// These errors report why no token was issued. The returned error also wraps the exact cause, which is for metrics only.
var (
	// ErrInvalidClient is returned when the client's credentials are not valid.
	ErrInvalidClient = errors.New("identity: invalid client")
	// ErrInvalidGrant is returned when the token to be exchanged is not valid.
	ErrInvalidGrant = errors.New("identity: invalid grant")
)

// ClientCredentials authenticate a client: the id and the secret of an API key, or only
// the secret.
type ClientCredentials struct {
	ID, Secret string
	// Suspicious is true if many recent attempts from the same address failed; see authn.Credentials.
	Suspicious bool
}

// Verifier verifies credentials.
type Verifier interface {
	// Verify returns the principal of the credentials, and when they expire.
	Verify(ctx context.Context, c authn.Credentials) (authn.Session, error)
}

// Signer signs tokens.
type Signer interface {
	// Issue issues a token for an authenticated principal.
	Issue(ctx context.Context, p authn.Session) (*authn.Token, error)
}

// Grants issues short-lived tokens for API keys, and for tokens that are about to expire.
type Grants struct {
	verifier Verifier
	signer   Signer
}

// NewGrants makes a Grants.
func NewGrants(verifier Verifier, signer Signer) (*Grants, error) {
	if verifier == nil || signer == nil {
		return nil, errors.New("identity: a verifier and a signer are required")
	}
	return &Grants{verifier: verifier, signer: signer}, nil
}

// ForCredentials issues a token for an API key.
func (g *Grants) ForCredentials(ctx context.Context, c ClientCredentials) (*authn.Token, error) {
	p, err := g.client(ctx, c)
	if err != nil {
		return nil, err
	}
	return g.issue(ctx, p, ErrInvalidClient)
}

// ForToken exchanges a token or an API key for a new token. If the client also sends credentials, the old token must belong to
// that client, but may have expired. This lets a client continue after a long pause.
func (g *Grants) ForToken(ctx context.Context, subject authn.Credentials, c *ClientCredentials) (*authn.Token, error) {
	// A token of an identity provider must be renewed by the provider. Otherwise a client
	// could exchange tokens forever.
	if authn.IsToken(subject.Key) && !authn.IsIssued(subject.Key) {
		return nil, refusedAs(ErrInvalidGrant, authn.ErrForeignToken)
	}
	p, err := g.verifier.Verify(ctx, subject)
	if c == nil {
		if err != nil {
			return nil, refusedAs(ErrInvalidGrant, err)
		}
		return g.issue(ctx, p, ErrInvalidGrant)
	}
	own, clientErr := g.client(ctx, *c)
	if clientErr != nil {
		return nil, clientErr
	}
	owner := p.ID
	switch {
	case errors.Is(err, authn.ErrUnauthenticated):
		owner = authn.TokenSubject(subject.Key)
	case err != nil:
		return nil, err
	}
	if owner != own.ID {
		return nil, refusedAs(ErrInvalidGrant, &authn.KeyError{Owner: own.Principal, Err: authn.ErrOthersToken})
	}
	return g.issue(ctx, own, ErrInvalidClient)
}

// client authenticates a client by its API key. It refuses a token in place of the key, because a client could otherwise renew
// its token forever.
func (g *Grants) client(ctx context.Context, c ClientCredentials) (authn.Session, error) {
	if authn.IsToken(c.Secret) {
		return authn.Session{}, refusedAs(ErrInvalidClient, authn.ErrMalformed)
	}
	p, err := g.verifier.Verify(ctx, authn.Credentials{Key: c.Secret, Suspicious: c.Suspicious})
	if err != nil {
		return authn.Session{}, refusedAs(ErrInvalidClient, err)
	}
	if c.ID != "" && subtle.ConstantTimeCompare([]byte(c.ID), []byte(p.KeyID)) != 1 {
		return authn.Session{}, refusedAs(ErrInvalidClient, &authn.KeyError{Owner: p.Principal, Err: authn.ErrUnknownKey})
	}
	return p, nil
}

func (g *Grants) issue(ctx context.Context, p authn.Session, refusal error) (*authn.Token, error) {
	t, err := g.signer.Issue(ctx, p)
	if err != nil {
		return nil, refusedAs(refusal, err)
	}
	return t, nil
}

// refusedAs wraps an authentication failure in the given sentinel error, such as ErrInvalidClient. If err is not an authentication failure,
// refusedAs returns err unchanged, since a retry may succeed.
func refusedAs(kind, err error) error {
	if errors.Is(err, authn.ErrUnauthenticated) {
		return fmt.Errorf("%w: %w", kind, err)
	}
	return err
}
