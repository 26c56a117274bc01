package secret

import (
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// Owner is a component that stores encrypted secrets in the state. A key rotation asks each Owner for the secrets to
// re-encrypt.
type Owner interface {
	// Kind is the first part of the purpose of each of the Owner's secrets, such as "warehouse" in "warehouse/prod/credentials".
	// The kind is stored, so it must never change.
	Kind() string
	// Sealed calls fn with each of the Owner's encrypted secrets in v.
	Sealed(v *state.View, fn func(Record) error) error
}

// Record is an encrypted secret in a state. It stays valid after the view is closed.
type Record struct {
	// Key and Revision identify the value that contains the secret. A rotation replaces
	// the value only if it still has this revision.
	Key      []byte
	Revision uint64
	Purpose  string
	Sealed   []byte
	// Put returns the writes that store the value with the newly encrypted secret.
	Put func(sealed []byte) ([]*command.Write, error)
}

// kindOf returns the kind of secret, which is the part of purpose before the first slash.
func kindOf(purpose string) string {
	kind, _, _ := strings.Cut(purpose, "/")
	return kind
}
