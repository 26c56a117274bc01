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
	// Mapping names the claims that UserInfo is asked for if the ID token lacks them.
	Mapping Mapping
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

// Finish returns the sign-in for a code. Tokens verifies it. The error is authn.ErrUnavailable if
// the issuer does not answer.
func (s *SignIn) Finish(ctx context.Context, redirect, code, verifier string) (out authn.SignIn, err error) {
	provider, config, err := s.discover(ctx, redirect)
	if err != nil {
		return out, err
	}
	ctx = oidc.ClientContext(ctx, s.Client.Client)
	token, err := config.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	var refusal *oauth2.RetrieveError
	switch {
	case errors.As(err, &refusal):
		return out, err
	case err != nil:
		return out, fmt.Errorf("%w: %w", authn.ErrUnavailable, err)
	}
	var ok bool
	if out.IDToken, ok = token.Extra("id_token").(string); !ok {
		return out, errors.New("the response has no id_token")
	}
	// A failure ends the sign-in, because without her groups a person would escape their masks.
	if out.UserInfo, err = s.userInfo(ctx, provider, token, out.IDToken); err != nil {
		return authn.SignIn{}, fmt.Errorf("UserInfo: %w", err)
	}
	return out, nil
}

// userInfo returns the provider's UserInfo response if it has groups or a name that the ID token lacks, or else nil.
func (s *SignIn) userInfo(ctx context.Context, provider *oidc.Provider, access *oauth2.Token, idToken string) (claims, error) {
	if provider.UserInfoEndpoint() == "" {
		return nil, nil
	}
	own, err := unverifiedClaims(idToken)
	lacking := s.Mapping.lacking(own)
	if err != nil || len(lacking) == 0 {
		return nil, err
	}
	if err := CheckURL(provider.UserInfoEndpoint()); err != nil {
		return nil, err
	}
	response, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(access))
	if err != nil {
		return nil, fmt.Errorf("asking for the claims %q, which the ID token lacks: %w", lacking, err)
	}
	if response.Subject != own.name("sub") {
		return nil, fmt.Errorf("the response is about the subject %.80q, but the ID token about %q", response.Subject, own.name("sub"))
	}
	var info claims
	if err := response.Claims(&info); err != nil || slices.Equal(lacking, s.Mapping.lacking(own.with(info))) {
		return nil, err
	}
	return info, nil
}

// discover reads the issuer's configuration.
func (s *SignIn) discover(ctx context.Context, redirect string) (*oidc.Provider, *oauth2.Config, error) {
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, s.Client.Client), s.Issuer)
	var document struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err == nil {
		err = provider.Claims(&document)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", authn.ErrUnavailable, err)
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
	return provider, config, errors.Join(CheckURL(config.Endpoint.AuthURL), CheckURL(config.Endpoint.TokenURL))
}
