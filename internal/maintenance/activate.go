package maintenance

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Activate allows deletions again after a restore, a recovery or a revert has blocked them; see deletion.Hold. It uses one transaction, and
// returns that transaction's log index. If an operator has paused maintenance, the pause stays in effect.
func (s *Schedule) Activate(ctx context.Context, ch ledger.Change) (uint64, error) {
	key, historyKey := state.MaintenanceSettingsKey(), state.HistorySettingsKey()
	res, err := s.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		v := p.View
		if err := ledger.RefuseInDrill(v); err != nil {
			return err
		}
		// Every event that blocks deletions also writes the record under ClusterKey. If this node has missed such an event, the precondition on
		// that record fails, and the transaction is retried.
		for _, read := range [][]byte{state.ClusterKey(), key, historyKey} {
			if _, err := p.RequireUnchanged(read); err != nil {
				return err
			}
		}
		settings, _, err := v.MaintenanceSettings()
		if err != nil {
			return ledger.Unreadable(err)
		}
		history, _, err := v.HistorySettings()
		if err != nil {
			return ledger.Unreadable(err)
		}
		if settings.Revert != nil {
			settings.Paused, settings.Revert = false, nil
		}
		settings.Resumed, history.PurgesReleased = v.History.Continued, v.History.Continued
		return errors.Join(p.Put(key, settings), p.Put(historyKey, history))
	})
	return res.Index, err
}
