package authn

import (
	"crypto/ed25519"
	"strings"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// Nodes issue tokens for API keys. A token names its API key. Each time the token is used, it gets the key's current permissions. The token
// expires no later than the key.

// maxIssuedBytes is the size limit for a token that a node has issued. Real tokens are a fifth as long.
const maxIssuedBytes = 2048

// issuerPrefix is the prefix of the issuer claim in tokens that nodes sign. In the tokens of an identity provider, that claim is a URL with a
// different scheme.
const issuerPrefix = "floeberg:"

// claims are the claims of a token.
type claims struct {
	Issuer  string `json:"iss"`
	Subject string `json:"sub"`
	// KeyID is the API key that the token was issued for.
	KeyID   string `json:"key_id"`
	Issued  int64  `json:"iat"`
	Expires int64  `json:"exp"`
	ID      string `json:"jti"`
}

// issuerOf returns the issuer claim of a cluster's tokens. The claim contains the cluster's id. So a cluster refuses the tokens of another
// cluster, even if it has restored the other cluster's signing keys from a backup.
func issuerOf(clusterID string) string { return issuerPrefix + clusterID }

// IsToken reports whether text has the form of a signed token, and so can't be an API key.
func IsToken(text string) bool { return isJWT(text) }

// IsIssued reports whether a token claims to be issued by a floeberg cluster.
func IsIssued(text string) bool {
	t, err := parseToken(text)
	var c claims
	return err == nil && t.UnsafeClaimsWithoutVerification(&c) == nil && strings.HasPrefix(c.Issuer, issuerPrefix)
}

// parseToken parses a token without verifying it.
func parseToken(text string) (*jwt.JSONWebToken, error) {
	if len(text) > maxIssuedBytes {
		return nil, ErrMalformed
	}
	// Only one algorithm is accepted, whatever the token's header says.
	t, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA})
	if err != nil || len(t.Headers) != 1 || t.Headers[0].KeyID == "" {
		return nil, ErrMalformed
	}
	return t, nil
}

// TokenSubject returns the subject of a token without verifying it, or "" if it can't be
// parsed.
func TokenSubject(text string) string {
	t, err := parseToken(text)
	if err != nil {
		return ""
	}
	var c claims
	if t.UnsafeClaimsWithoutVerification(&c) != nil {
		return ""
	}
	return c.Subject
}

// tokenSession looks up the principal of a token in a state.
func (k *Keys) tokenSession(v *state.View, text string) (Session, error) {
	t, err := parseToken(text)
	if err != nil {
		return Session{}, err
	}
	signer := t.Headers[0].KeyID
	signing, signingRevision, ok, err := v.SigningKey(signer)
	if err != nil {
		return Session{}, unavailable(err)
	}
	if !ok || len(signing.PublicKey) != ed25519.PublicKeySize {
		return Session{}, ErrUnknownSigner
	}
	var c claims
	if err := t.Claims(ed25519.PublicKey(signing.PublicKey), &c); err != nil {
		return Session{}, ErrBadToken
	}
	if err := k.checkClaims(v, signing, &c); err != nil {
		return Session{}, err
	}
	entry, _, ok, err := v.KeyEntry(c.KeyID)
	if err != nil {
		return Session{}, unavailable(err)
	}
	if !ok {
		return Session{}, ErrUnknownKey
	}
	p, err := k.keySession(v, entry.Hash)
	if err != nil {
		return Session{}, err
	}
	if p.KeyID != c.KeyID || p.ID != c.Subject {
		return Session{}, ErrBadToken
	}
	p.AuthMethod, p.validMs = authz.AuthToken, min(p.validMs, uint64(c.Expires)*1000, signing.ExpiresMs)
	p.ReadSet = append(p.ReadSet, authz.NewKeyRevision(v, state.SigningKeyKey(signer), signingRevision))
	return p, nil
}

// checkClaims checks the claims of a token with a valid signature.
func (k *Keys) checkClaims(v *state.View, signing *state.SigningKey, c *claims) error {
	cluster, ok, err := v.Cluster()
	switch {
	case err != nil:
		return unavailable(err)
	case !ok || c.Issuer != issuerOf(cluster.Id):
		return ErrBadToken
	case k.expiryTimeMs(v) >= min(uint64(max(c.Expires, 0))*1000, signing.ExpiresMs):
		return ErrExpiredToken
	}
	// A token of a node that was removed from the cluster is invalid.
	member, ok, err := v.Member(signing.Node)
	switch {
	case err != nil:
		return unavailable(err)
	case ok && member.RemovedMs >= signing.CreatedMs:
		return ErrBadToken
	}
	return nil
}
