package app

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/authz/authorizer"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/app/bootstrap"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

func (a *App) localView(context.Context) (*state.View, error) { return a.node.PermissionsView() }

func (a *App) currentView(ctx context.Context) (*state.View, error) {
	return a.node.View(ctx, cluster.Linearizable, 0)
}

func (a *services) newAuthorizer() (*authorizer.Authorizer, error) {
	return authorizer.New(authorizer.Options{
		Local:            a.localView,
		MonotonicView:    a.node.MonotonicView,
		Current:          a.currentView,
		NowMs:            a.node.NowMs,
		DefaultWarehouse: a.setup.Load().DefaultWarehouse,
		Logger:           a.logger.With("component", "authz"),
		Evaluated:        a.metrics.Authorized,
	})
}

// newAuthenticator returns an authenticator that identifies clients by API keys, tokens of identity providers and certificates, as
// configured. The second result implements the OAuth grants that exchange API keys for tokens. It is nil if authentication is off.
func (a *services) newAuthenticator() (out authn.Authenticator, grants *identity.Grants, err error) {
	if a.config.Auth {
		out, grants, err = a.acceptKeys()
	} else {
		a.logger.Warn("authentication is off: anybody who can reach this node has all permissions")
		out = authn.Off{}
	}
	if a.config.ClientName != "" {
		out = authn.WithCertificates{
			Authenticator: out, Name: authn.CertificateName(a.config.ClientName), Groups: a.config.ClientGroups, Now: time.Now,
		}
	}
	return out, grants, err
}

func (a *services) acceptKeys() (authn.Authenticator, *identity.Grants, error) {
	uses := identity.NewUses(a.ledger, a.logger.With("component", "identity"))
	a.cleanup.background("recording when API keys were used", a.logger, uses.Run)
	keys, err := authn.NewKeys(authn.Options{
		Local:         a.localView,
		MonotonicView: a.node.MonotonicView,
		Current:       a.currentView,
		NowMs:         a.node.NowMs,
		ExpiryTimeMs:  a.node.ExpiryTimeMs,
		Used:          uses.Note,
		Issuers:       a.config.OIDC.Issuers,

		CacheBytes: a.config.MemoryShare(128),
	})
	if err != nil {
		return nil, nil, err
	}
	issuer, err := authn.NewIssuer(authn.IssuerOptions{
		Node:      a.config.NodeID,
		ClusterID: a.node.ClusterID,
		Local:     a.localView,
		Publish:   a.publishSigningKey,
		NowMs:     a.node.NowMs,
		Lifetime:  a.config.TokenLifetime,
	})
	if err != nil {
		return nil, nil, err
	}
	grants, err := identity.NewGrants(keys, issuer)
	var out authn.Authenticator = bootstrap.Authenticator{Authenticator: keys, Node: a.node, Key: a.config.BootstrapKey}
	if err == nil && len(a.config.OIDC.Issuers) > 0 {
		out, err = a.acceptTokens(out, keys)
	}
	return out, grants, err
}

// publishSigningKey implements authn.IssuerOptions.Publish. It also works on old data, because OAuth clients need a token even to read.
func (a *services) publishSigningKey(ctx context.Context, id string, key *state.SigningKey) error {
	tx, err := identity.SigningKeyTransaction(a.node.Calendar(), id, key)
	if err != nil {
		return err
	}
	result, err := a.node.ProposeAtAnyVersion(ctx, tx)
	if err != nil {
		return err
	}
	if result.Outcome != command.Applied {
		return errors.New("the signing key was not stored in time")
	}
	return a.node.WaitApplied(ctx, result.Index)
}

func (a *services) logins() login.Logins {
	return login.Logins{Ledger: a.ledger, Lifetime: a.config.LoginLifetime, SingleSignOn: a.config.OIDC.ClientID != ""}
}

// acceptTokens extends an authenticator to accept tokens of identity providers. The node does not contact a provider until a token arrives, so
// the node starts even if the provider is down.
func (a *services) acceptTokens(others authn.Authenticator, keys *authn.Keys) (authn.Authenticator, error) {
	c := a.config.OIDC
	caPool, err := issuerCAs(c.CAFile)
	if err != nil {
		return nil, err
	}
	a.issuers = oidc.NewClient(caPool)
	audiences := c.Audiences
	if c.ClientID != "" {
		audiences = append(slices.Clip(audiences), c.ClientID)
	}
	people := identity.NewPeople(a.ledger, a.logger.With("component", "identity"))
	a.cleanup.background("recording the users who sign in", a.logger, people.Run)
	tokens, err := oidc.New(oidc.Options{
		Verified:   people.Record,
		Alarm:      a.alarm.Raise,
		Issuers:    c.Issuers,
		Audiences:  audiences,
		Mapping:    c.Mapping(),
		Client:     a.issuers,
		KeyFile:    a.providerKeys,
		CacheBytes: a.config.MemoryShare(128),
		Logger:     a.logger.With("component", "oidc"),
	})
	if err != nil {
		return nil, err
	}
	if previous := a.current.Load(); previous != nil && previous.tokens != nil {
		tokens.InheritKeys(previous.tokens)
	}
	a.cleanup.addForRequests("closing connections to identity providers", func(context.Context) error { tokens.Close(); return nil })
	a.watchProviders(tokens)
	return authn.WithTokens{Authenticator: others, Tokens: authn.WithCutoffs{Tokens: tokens, Keys: keys}}, nil
}

func (a *services) newGrants() *grant.Grants {
	c := a.config
	return &grant.Grants{
		Ledger: a.ledger, Issuers: c.OIDC.Issuers, NameClaim: c.OIDC.NameClaim, OtherMembers: len(c.OIDC.Issuers) > 0 || c.ClientName != "" || c.Trino.AccessControl,
		SharedTrino: c.Trino.AccessControl, TrinoIssuer: c.Trino.Issuer,
	}
}

// issuerCAs reads the CAs that sign the certificates of identity providers. Without a file it returns nil, which means
// the CAs that this machine trusts.
func issuerCAs(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	caPool, err := tlsfiles.ReadCAs(file)
	if err != nil {
		return nil, fmt.Errorf("oidc-ca: %w", err)
	}
	return caPool, nil
}
