package bootstrap

import (
	"context"
	"crypto/subtle"
	"errors"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/authorizer"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// keyPrincipal is the principal of requests with the --bootstrap-key of a node that belongs to
// no cluster yet. Such a node has no API keys. The principal may read the cluster's status and
// change its membership, and nothing else.
const keyPrincipal = "bootstrap-key"

// Authenticator accepts the node's own --bootstrap-key until the node belongs to a cluster.
type Authenticator struct {
	authn.Authenticator
	Node *cluster.Node
	// Key is the --bootstrap-key, or "".
	Key string
}

// Authenticate implements authn.Authenticator.
func (a Authenticator) Authenticate(ctx context.Context, c authn.Credentials) (authz.Principal, error) {
	if a.Node.InCluster() {
		return a.Authenticator.Authenticate(ctx, c)
	}
	if a.Key != "" && subtle.ConstantTimeCompare([]byte(a.Key), []byte(c.Key)) == 1 {
		return authz.Principal{ID: keyPrincipal, Name: keyPrincipal}, nil
	}
	p, err := a.Authenticator.Authenticate(ctx, c)
	if errors.Is(err, authn.ErrUnavailable) && !a.Node.InCluster() {
		err = &ledger.Error{Kind: ledger.KindUnavailable, Cause: err, Message: "This node belongs to no cluster yet and accepts only its own --bootstrap-key: " +
			"use that key, or start the node with --join"}
	}
	return p, err
}

// Recheck implements authn.Authenticator.
func (a Authenticator) Recheck(ctx context.Context, p authz.Principal) error {
	if p.ID != keyPrincipal {
		return a.Authenticator.Recheck(ctx, p)
	}
	if a.Node.InCluster() {
		return authn.ErrChanged
	}
	return nil
}

// Authorizer adds the permissions of the --bootstrap-key of a node that belongs to no cluster yet.
type Authorizer struct{ *authorizer.Authorizer }

// Authorize implements serve.Authorizer.
func (a Authorizer) Authorize(ctx context.Context, r authz.Request, firm bool) (authz.Decision, error) {
	switch {
	case r.Principal.ID != keyPrincipal:
		return a.Authorizer.Authorize(ctx, r, firm)
	case r.Action == authz.ActionShowCluster, r.Action == authz.ActionManageCluster:
		return authz.Decision{Allowed: true}, nil
	}
	return authz.Decision{}, &ledger.Error{Kind: ledger.KindUnavailable, Message: "This node belongs to no cluster yet"}
}
