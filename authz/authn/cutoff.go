package authn

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// Cutoff is the point up to which a person's tokens are revoked.
type Cutoff struct {
	// Revision is the cutoff for login tokens and confirmed login codes: those stored at or before this revision are revoked. A restore or
	// recovery raises this cutoff. The restored state may lack a revocation, so revoked tokens would otherwise become valid again.
	Revision uint64
	// TimeMs is the cutoff for tokens of the identity provider: those issued at or before this time are revoked. If TimeMs is 0, none of these
	// tokens is revoked.
	TimeMs  uint64
	ReadSet []authz.KeyRevision
}

// ReadCutoff returns a person's cutoff. The person's id and verified name can each have a cutoff, and the later one applies.
func ReadCutoff(v *state.View, p authz.Principal) (Cutoff, error) {
	out := Cutoff{Revision: v.History.Continued}
	for _, id := range []string{p.ID, p.NameID()} {
		if id == "" {
			continue
		}
		rec, revision, err := v.LoginCutoff(id)
		if err != nil {
			return Cutoff{}, err
		}
		out.Revision, out.TimeMs = max(out.Revision, revision), max(out.TimeMs, rec.TimeMs)
		out.ReadSet = append(out.ReadSet, authz.NewKeyRevision(v, state.LoginCutoffKey(id), revision))
	}
	return out, nil
}

// WithCutoffs refuses a provider's tokens that were issued before the person's cutoff.
type WithCutoffs struct {
	Tokens Tokens
	Keys   *Keys
}

// Authenticate implements Tokens.
func (w WithCutoffs) Authenticate(ctx context.Context, c Credentials) (authz.Principal, error) {
	p, err := w.Tokens.Authenticate(ctx, c)
	if err != nil {
		return p, err
	}
	cutoff, err := w.Keys.cachedCutoff(ctx, p)
	switch {
	case err != nil:
		return authz.Principal{}, unavailable(err)
	case cutoff.TimeMs != 0 && issuedAt(c.Key)*1000 <= float64(cutoff.TimeMs):
		return authz.Principal{}, &KeyError{Owner: p, Err: ErrRevokedKey}
	}
	p.ReadSet = cutoff.ReadSet
	return p, nil
}

func (k *Keys) cachedCutoff(ctx context.Context, p authz.Principal) (Cutoff, error) {
	v, err := k.opts.Local(ctx)
	if err != nil {
		return Cutoff{}, err
	}
	defer v.Close()
	person := p.ID + "\x00" + p.VerifiedName
	if cutoff, ok := k.cutoffs.Get(person, v.PermissionsVersion); ok {
		return cutoff, nil
	}
	cutoff, err := ReadCutoff(v, p)
	if err == nil && v.PermissionsVersion != 0 {
		k.cutoffs.Keep(person, v.PermissionsVersion, cutoff, sessionSize)
	}
	return cutoff, err
}

// issuedAt returns the claim iat of a verified token in seconds, or 0 if it has none.
func issuedAt(token string) (seconds float64) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	var all map[string]json.RawMessage
	if err != nil || json.Unmarshal(payload, &all) != nil || json.Unmarshal(all["iat"], &seconds) != nil {
		return 0
	}
	return seconds
}
