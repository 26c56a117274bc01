package identity

import (
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// BootstrapKey returns the writes that create an admin key with a given secret.
func BootstrapKey(secret string, nowMs uint64) ([]*command.Write, error) {
	key := &stored{hash: authn.HashKey(secret), APIKey: &state.APIKey{
		Id: authn.KeyID(secret), Name: "bootstrap", Groups: []string{authz.GroupAdmin}, CreatedMs: nowMs, Bootstrap: true, BreakGlass: true,
	}}
	return key.writes(calendar.Calendar{}) // the key has no end
}

// SigningKeyTransaction returns the transaction that stores the public key of a node's signatures, so that all nodes can verify them.
// The record has the same form at each command version.
func SigningKeyTransaction(dates calendar.Calendar, id string, rec *state.SigningKey) (*command.Transaction, error) {
	data, err := state.Encode(rec)
	write := command.PutExpiring(state.SigningKeyKey(id), data, dates.Steady(rec.ExpiresMs))
	return &command.Transaction{Writes: []*command.Write{write}}, err
}
