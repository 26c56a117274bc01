package oidc

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/floeberg/floeberg/authz/authn"
)

// SignIn signs people in at an issuer, by the authorization code flow with PKCE. It keeps nothing
// between Begin and Finish, so that another node can finish.
type SignIn struct {
	Issuer, ClientID, ClientSecret string
	// Scopes are requested besides openid. The default is those of defaultScopes that the issuer
	// publishes.
	Scopes []string
	// Client fetches the issuer's documents; see NewClient.
	Client *Client
}

var defaultScopes = []string{"profile", "email", "groups"}

// Name returns the issuer's name for people.
func (s *SignIn) Name() string {
	if u, err := url.Parse(s.Issuer); err == nil {
		return u.Host
	}
	return s.Issuer
}

// Begin returns the address at which people sign in. From there the browser returns to the
// redirect address, with the state and a code.
func (s *SignIn) Begin(ctx context.Context, redirect, state, verifier string) (string, error) {
	_, config, err := s.discover(ctx, redirect)
	if err != nil {
		return "", err
	}
	return config.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier)), nil
}

// Finish returns the ID token for a code. Tokens verifies it. The error is authn.ErrUnavailable if
// the issuer does not answer.
func (s *SignIn) Finish(ctx context.Context, redirect, code, verifier string) (string, error) {
	ctx, config, err := s.discover(ctx, redirect)
	if err != nil {
		return "", err
	}
	token, err := config.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	var refusal *oauth2.RetrieveError
	switch {
	case errors.As(err, &refusal):
		return "", err
	case err != nil:
		return "", fmt.Errorf("%w: %w", authn.ErrUnavailable, err)
	}
	id, ok := token.Extra("id_token").(string)
	if !ok {
		return "", errors.New("the response has no id_token")
	}
	return id, nil
}

// discover reads the issuer's configuration.
func (s *SignIn) discover(ctx context.Context, redirect string) (context.Context, *oauth2.Config, error) {
	ctx = oidc.ClientContext(ctx, s.Client.Client)
	provider, err := oidc.NewProvider(ctx, s.Issuer)
	var document struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err == nil {
		err = provider.Claims(&document)
	}
	if err != nil {
		return ctx, nil, fmt.Errorf("%w: %w", authn.ErrUnavailable, err)
	}
	config := &oauth2.Config{ClientID: s.ClientID, ClientSecret: s.ClientSecret, RedirectURL: redirect, Endpoint: provider.Endpoint(), Scopes: []string{oidc.ScopeOpenID}}
	if s.ClientSecret == "" {
		config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	wanted := s.Scopes
	if len(wanted) == 0 {
		// Some issuers refuse scopes that they don't know.
		wanted = slices.DeleteFunc(slices.Clone(defaultScopes), func(scope string) bool { return !slices.Contains(document.Scopes, scope) })
	}
	for _, scope := range wanted {
		if !slices.Contains(config.Scopes, scope) {
			config.Scopes = append(config.Scopes, scope)
		}
	}
	return ctx, config, errors.Join(CheckURL(config.Endpoint.AuthURL), CheckURL(config.Endpoint.TokenURL))
}
