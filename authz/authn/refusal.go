package authn

import "github.com/floeberg/floeberg/authz"

// KeyError is returned when a known API key is refused, such as a revoked one. Only the audit log may name the key: the client
// gets the same response as for an unknown key.
type KeyError struct {
	// Owner is the key's principal. The request is not authenticated as this principal.
	Owner authz.Principal
	// Err is an ErrUnauthenticated.
	Err error
}

// Error implements error.
func (e *KeyError) Error() string { return e.Err.Error() }

// Unwrap returns the reason.
func (e *KeyError) Unwrap() error { return e.Err }
