package identity

import (
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// MigrateKeys adds the missing entries of the index that maps an API key's id to its record. It reads this node's state, so call it on the leader.
func MigrateKeys(ctx context.Context, l *ledger.Ledger) error {
	missing, err := missingEntries(l)
	if err != nil {
		return err
	}
	for _, tx := range missing {
		// If the transaction is rejected, the key has expired, or another change has added its entry.
		if _, err := l.Apply(ctx, tx); err != nil {
			return err
		}
	}
	return nil
}

// missingEntries returns a transaction for each key that lacks its entry.
func missingEntries(l *ledger.Ledger) ([]*command.Transaction, error) {
	v, err := l.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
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
