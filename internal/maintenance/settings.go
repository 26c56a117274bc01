package maintenance

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// clusterSettings are the cluster's maintenance settings, with the defaults filled in.
type clusterSettings struct {
	// paused is the reason why nothing runs, or "".
	paused     string
	intervalMs uint64
	// delayMs is the minimum time for which unused files are kept. Unless the delay is configured explicitly, files are also kept
	// while a backup needs them.
	delayMs    uint64
	fixedDelay bool
}

func readSettings(v *state.View) (*clusterSettings, error) {
	rec, _, err := v.MaintenanceSettings()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	history, _, err := catalog.HistoryLimits(v)
	if err != nil {
		return nil, err
	}
	s := &clusterSettings{intervalMs: cmp.Or(rec.IntervalMs, uint64(inherit.DefaultInterval.Milliseconds())), delayMs: history.MaxAgeMs}
	if s.fixedDelay = rec.DeleteDelayMs != nil; s.fixedDelay {
		s.delayMs = *rec.DeleteDelayMs
	}
	hold, err := deletion.ClusterHold(v, true)
	if hold != nil {
		s.paused = hold.Reason
	}
	return s, err
}

// checkPaused reports a problem if maintenance is paused while tables need it.
func checkPaused(v *state.View) ([]health.Problem, error) {
	settings, err := readSettings(v)
	if err != nil || settings.paused == "" {
		return nil, err
	}
	used, err := v.UsesMaintenance()
	if err != nil || !used {
		return nil, err
	}
	return []health.Problem{kindPaused.Problemf("%s", settings.paused)}, nil
}

// SettingsChange changes the settings of maintenance. Zero values change nothing.
type SettingsChange struct {
	// Paused begins or ends an operator's pause. It ends no hold of a restore, a recovery or a revert.
	Paused      *bool
	Interval    time.Duration
	DeleteDelay *time.Duration
	// DefaultDelay removes a configured delete delay. The retention of history and backups then determines how long unused files are kept.
	DefaultDelay bool
}

// Configure changes the settings, and returns the log index of the change.
func (s *Schedule) Configure(ctx context.Context, ch ledger.Change, req SettingsChange) (uint64, error) {
	key := state.MaintenanceSettingsKey()
	res, err := s.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		rec, revision, err := p.View.MaintenanceSettings()
		if err != nil {
			return ledger.Unreadable(err)
		}
		if isResume := req.Paused != nil && !*req.Paused; isResume {
			if err := ledger.RefuseInDrill(p.View); err != nil {
				return err
			}
		}
		// The hold of a revert is stored as a pause, which only Activate ends.
		if isReverted := rec.Paused && rec.Revert != nil; req.Paused != nil && !isReverted {
			rec.Paused, rec.Revert = *req.Paused, nil
		}
		rec.IntervalMs = cmp.Or(uint64(req.Interval.Milliseconds()), rec.IntervalMs)
		switch {
		case req.DefaultDelay:
			rec.DeleteDelayMs = nil
		case req.DeleteDelay != nil:
			rec.DeleteDelayMs = new(uint64(req.DeleteDelay.Milliseconds()))
		}
		if req.Interval != 0 || req.DefaultDelay || req.DeleteDelay != nil {
			if err := sweepAll(p); err != nil { // tables may be due earlier now
				return err
			}
		}
		p.Require(command.KeyUnchanged(key, revision))
		return p.Put(key, rec)
	})
	return res.Index, err
}

func sweepAll(p *ledger.Plan) error {
	for e, err := range state.All[state.Warehouse](p.View, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		p.Write(command.PutValue(state.MaintenanceSweepKey(e.Record.Name), nil))
	}
	return nil
}
