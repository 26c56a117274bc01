package authn

import (
	"context"

	"github.com/floeberg/floeberg/authz"
)

// AnonymousID is the id of every principal if authentication is off.
const AnonymousID = "anonymous"

// Off accepts every request as one administrator. It is for clusters that only trusted clients can reach.
type Off struct{}

// Authenticate returns the administrator.
func (Off) Authenticate(context.Context, Credentials) (authz.Principal, error) {
	return authz.Principal{ID: AnonymousID, Name: AnonymousID, Groups: []string{authz.GroupAdmin}, AuthMethod: authz.AuthNone, Type: authz.TypeUser}, nil
}

// Recheck returns nil, because the administrator never changes.
func (Off) Recheck(context.Context, authz.Principal) error { return nil }
