package authn

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// loginPrefix starts every login token.
const loginPrefix = "fbl_"

// MintLoginToken generates a person's token from 256 random bits.
func MintLoginToken() string { return loginPrefix + strings.TrimPrefix(MintKey(), KeyPrefix) }

// IsLoginToken reports whether text has the form of a token from "floeberg login".
func IsLoginToken(text string) bool {
	secret, ok := strings.CutPrefix(text, loginPrefix)
	return ok && LooksMinted(KeyPrefix+secret)
}

// LoginPrincipal returns the principal of a person who has logged in. The record p was filled from the identity provider's token at the login.
func LoginPrincipal(p *state.LoginPerson) authz.Principal {
	return authz.Principal{
		ID: p.GetId(), Name: p.GetName(), VerifiedName: p.GetVerifiedName(), Tenant: p.GetTenant(), Groups: p.GetGroups(),
		AuthMethod: authz.AuthOIDC, Type: authz.TypeUser,
	}
}

// loginSession looks up the principal of a login token in a state.
func (k *Keys) loginSession(v *state.View, hash []byte) (Session, error) {
	rec, revision, ok, err := v.LoginToken(hash)
	switch {
	case err != nil:
		return Session{}, unavailable(err)
	case !ok:
		return Session{}, ErrUnknownKey
	}
	p := LoginPrincipal(rec.Person)
	issuer, _, _ := authz.SplitID(p.ID, authz.SubjectPrefix)
	cutoff, err := ReadCutoff(v, p)
	switch {
	case err != nil:
		return Session{}, unavailable(err)
	case revision <= cutoff.Revision, !slices.Contains(k.opts.Issuers, issuer):
		return Session{}, &KeyError{Owner: p, Err: ErrRevokedKey}
	case k.expiryTimeMs(v) >= rec.ExpiresMs:
		return Session{}, &KeyError{Owner: p, Err: ErrExpiredToken}
	}
	p.LoginHash, p.ReadSet = hash, slices.Clip(append(cutoff.ReadSet, authz.NewKeyRevision(v, state.LoginTokenKey(hash), revision)))
	return Session{Principal: p, EndsMs: rec.ExpiresMs, validMs: rec.ExpiresMs}, nil
}
