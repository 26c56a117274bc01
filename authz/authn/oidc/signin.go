package oidc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/floeberg/floeberg/authz/authn"
)

// SignIn signs people in at an issuer, by the authorization code flow with PKCE. It keeps no state between Begin and Finish, so the two calls
// can run on different nodes.
type SignIn struct {
	Issuer, ClientID, ClientSecret string
	// Scopes are requested besides openid. By default, SignIn requests each scope in DefaultScopes that the issuer publishes.
	Scopes []string
	// Mapping names the claims to fetch from the UserInfo endpoint if the ID token lacks them.
	Mapping Mapping
	// Client fetches the issuer's documents; see NewClient.
	Client *Client
	// Logger receives the errors that don't cause a sign-in to fail. Default: slog.Default().
	Logger *slog.Logger
}

// DefaultScopes returns the scopes that a SignIn without Scopes asks for, if the issuer publishes them.
func DefaultScopes() []string { return []string{"profile", "email", "groups"} }

// Name returns a name for the issuer that can be shown to users.
func (s *SignIn) Name() string {
	if u, err := url.Parse(s.Issuer); err == nil {
		return u.Host
	}
	return s.Issuer
}

// Begin returns the URL of the issuer's sign-in page. After the sign-in, the issuer sends the browser to the given redirect URL. The issuer
// adds the given state value and an authorization code to the redirect URL.
func (s *SignIn) Begin(ctx context.Context, redirect, state, verifier string) (string, error) {
	_, config, err := s.discover(ctx, redirect)
	if err != nil {
		return "", err
	}
	return config.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier)), nil
}

// Finish exchanges an authorization code for the ID token and, if needed, the UserInfo claims. The caller must verify
// the result with Tokens. The error is authn.ErrUnavailable if the issuer does not respond.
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
	if provider.UserInfoEndpoint() == "" {
		return out, nil
	}
	own, err := unverifiedClaims(out.IDToken)
	if err != nil {
		return authn.SignIn{}, fmt.Errorf("reading the ID token: %w", err)
	}
	if out.UserInfo, err = s.userInfo(ctx, provider, token, own); err != nil {
		// Fail if a configured claim is missing: without the groups claim, the masks for those groups would not apply to the
		// user. A missing verified email address is tolerated, because the user only loses the grants to that address.
		if required := own.lacking(s.Mapping.Groups, s.Mapping.Name); len(required) > 0 {
			return authn.SignIn{}, fmt.Errorf("UserInfo: %w; let the nodes call that endpoint, or make the provider put %q into the ID token", err, required)
		}
		logger := cmp.Or(s.Logger, slog.Default())
		logger.WarnContext(ctx, "UserInfo failed, so this sign-in has no verified email address; for grants to people, set oidc-name-claim to a claim of the ID token",
			"issuer", s.Issuer, "error", err)
	}
	return out, nil
}

// userInfo returns the provider's UserInfo claims if they supply groups or a name that the ID token lacks. Otherwise it returns nil.
func (s *SignIn) userInfo(ctx context.Context, provider *oidc.Provider, access *oauth2.Token, own claims) (claims, error) {
	lacking := s.Mapping.lacking(own)
	if len(lacking) == 0 {
		return nil, nil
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
		wanted = slices.DeleteFunc(DefaultScopes(), func(scope string) bool { return !slices.Contains(document.Scopes, scope) })
	}
	for _, scope := range wanted {
		if !slices.Contains(config.Scopes, scope) {
			config.Scopes = append(config.Scopes, scope)
		}
	}
	return provider, config, errors.Join(CheckURL(config.Endpoint.AuthURL), CheckURL(config.Endpoint.TokenURL))
}
