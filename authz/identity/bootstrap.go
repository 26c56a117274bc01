package identity

import (
	"context"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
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

// PublishSigningKey stores the public key of a node's signatures, so that all nodes can
// verify them.
func PublishSigningKey(ctx context.Context, l *ledger.Ledger, id string, rec *state.SigningKey) error {
	key := state.SigningKeyKey(id)
	_, err := l.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error {
		return p.PutExpiring(key, rec, rec.ExpiresMs)
	})
	return err
}
