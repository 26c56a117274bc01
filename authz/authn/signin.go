package authn

import (
	"context"
	"encoding/json"
)

// SignIn is the result of a person's sign-in at an identity provider.
type SignIn struct {
	IDToken string
	// UserInfo holds the claims that the provider's UserInfo endpoint returned for the token's subject. It is set only if the ID token lacks a
	// needed claim and the endpoint supplies that claim.
	UserInfo map[string]json.RawMessage
}

type signInKey struct{}

// WithSignIn returns a context that carries a sign-in. The console uses this context for the request that exchanges the sign-in for a login
// token. No client can forge the sign-in, because it travels only in the context.
func WithSignIn(ctx context.Context, s SignIn) context.Context {
	return context.WithValue(ctx, signInKey{}, s)
}

// SignInOf returns the sign-in that WithSignIn has added to ctx.
func SignInOf(ctx context.Context) (SignIn, bool) {
	s, ok := ctx.Value(signInKey{}).(SignIn)
	return s, ok
}
