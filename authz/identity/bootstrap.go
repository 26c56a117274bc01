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

// MissingNames finds the API keys that lack an index entry, which maps a key's id to its record. For each such key it returns a
// transaction that creates the entry.
func MissingNames(v *state.View) ([]*command.Transaction, error) {
	var missing []*command.Transaction
	for e, err := range state.All[state.APIKey](v, state.SpaceRange(state.SpaceAPIKey)) {
		if err != nil {
			return nil, err
		}
		id := state.KeyIDKey(e.Record.Id)
		if _, _, ok, err := v.KeyEntry(e.Record.Id); err != nil {
			return nil, err
		} else if ok {
			continue
		}
		entry, err := state.Encode(&state.KeyEntry{Hash: e.Key[1:]})
		if err != nil {
			return nil, err
		}
		missing = append(missing, &command.Transaction{
			Preconditions: []*command.Precondition{command.KeyUnchanged(e.Key, e.Revision), command.KeyAbsent(id)},
			Writes:        []*command.Write{command.PutExpiring(id, entry, v.Calendar.Steady(e.Record.KeptUntilMs()))},
		})
	}
	return missing, nil
}

// SigningKeyTransaction returns the transaction that stores the public key of a node's signatures, so that all nodes can verify them.
// The record has the same form at each command version.
func SigningKeyTransaction(dates calendar.Calendar, id string, rec *state.SigningKey) (*command.Transaction, error) {
	data, err := state.Encode(rec)
	write := command.PutExpiring(state.SigningKeyKey(id), data, dates.Steady(rec.ExpiresMs))
	return &command.Transaction{Writes: []*command.Write{write}}, err
}
