package authn

import (
	"context"
	"encoding/json"
)

// SignIn is the result of a person's sign-in at an identity provider.
type SignIn struct {
	IDToken string
	// UserInfo has the provider's further claims about the token's subject. It is nil if the token says all that matters.
	UserInfo map[string]json.RawMessage
}

type signInKey struct{}

// WithSignIn marks the request with which the console exchanges a sign-in for a login token. No client can send this mark.
func WithSignIn(ctx context.Context, s SignIn) context.Context {
	return context.WithValue(ctx, signInKey{}, s)
}

// SignInOf returns the sign-in of WithSignIn.
func SignInOf(ctx context.Context) (SignIn, bool) {
	s, ok := ctx.Value(signInKey{}).(SignIn)
	return s, ok
}
