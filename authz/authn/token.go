package authn

import (
	"context"
	"strings"

	"github.com/floeberg/floeberg/authz"
)

// MaxTokenBytes is the size limit for a token. It is large because identity providers include long lists of groups. HTTP servers don't
// accept headers above this size.
const MaxTokenBytes = 16 << 10

// TokenError is returned when a token is invalid. It is an ErrUnauthenticated.
type TokenError struct {
	// Word is the label for the reason in metrics. It is one of a few fixed values.
	Word string
	// Err is the reason in the log.
	Err error
}

// Error implements error.
func (e *TokenError) Error() string {
	return ErrUnauthenticated.Error() + ": " + e.Word + ": " + e.Err.Error()
}

// Unwrap makes the error match ErrUnauthenticated.
func (e *TokenError) Unwrap() []error { return []error{ErrUnauthenticated, e.Err} }

// Authenticator authenticates requests.
type Authenticator interface {
	// Authenticate returns the principal of the credentials.
	Authenticate(ctx context.Context, c Credentials) (authz.Principal, error)
	// Recheck returns ErrChanged if a record in the principal's read set has changed.
	Recheck(ctx context.Context, p authz.Principal) error
}

// Tokens authenticates by signed tokens.
type Tokens interface {
	// Authenticate returns the principal of a token.
	Authenticate(ctx context.Context, c Credentials) (authz.Principal, error)
}

// WithTokens also accepts tokens of identity providers. The form of the credentials decides
// which authenticator handles them.
type WithTokens struct {
	// Authenticator handles all other credentials and rechecks principals.
	Authenticator
	Tokens Tokens
}

// Authenticate returns the principal of the credentials.
func (w WithTokens) Authenticate(ctx context.Context, c Credentials) (authz.Principal, error) {
	if !c.Malformed && isJWT(c.Key) && !IsIssued(c.Key) {
		return w.Tokens.Authenticate(ctx, c)
	}
	return w.Authenticator.Authenticate(ctx, c)
}

// isJWT reports whether text has the form of a JSON Web Token: a JSON object in base64 and two
// more parts. Generated API keys have another prefix and no dots.
func isJWT(text string) bool {
	return strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") == 2
}
