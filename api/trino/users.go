package trino

import (
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
)

// Users defines how the users of Trino become principals.
type Users struct {
	// Prefix is prepended to a user's name to form the principal's id. Default authz.TrinoPrefix.
	Prefix string
	// NameClaim is the value of --oidc-name-claim. It matters only if Prefix names an OIDC issuer. If NameClaim is set, every Trino user name
	// counts as a name that this issuer has verified. If NameClaim is empty, only email addresses count as verified names.
	NameClaim string
	// Groups maps Trino's groups, or ids of single principals, to groups of this cluster. A Trino user can join a
	// built-in group only through this mapping.
	Groups map[string][]string
}

func (u Users) principal(of identity) (authz.Principal, error) {
	if err := authn.CheckName(of.User); err != nil {
		return authz.Principal{}, jsonbody.Fault("input.context.identity.user", "is no usable name: %v", err)
	}
	prefix := u.Prefix
	if prefix == "" {
		prefix = authz.TrinoPrefix
	}
	p := authz.Principal{ID: prefix + of.User, Name: of.User, AuthMethod: authz.AuthTrino, Type: authz.TypeUser}
	if prefix != authz.TrinoPrefix && authz.IsPersonName(of.User, u.NameClaim) {
		p.VerifiedName = authz.FoldName(of.User)
	}
	p.Groups = authn.MapGroups(p.ID, of.Groups, u.Groups, func(string, error) {})
	return p, nil
}
