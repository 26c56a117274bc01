package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RepairTimes moves the future timestamps in maintenance records back to the present. Otherwise, runs and deletions would wait too long.
func (s *Schedule) RepairTimes(ctx context.Context) (int, error) {
	return ledger.RepairTimes(ctx, s.Ledger, state.MaintainedTables(), func(p *ledger.Plan, e state.Entry[*state.TableMaintenance], now uint64) error {
		rec := e.Record
		table := &scheduled{id: state.TableIDIn(e.Key), schedule: rec, revision: e.Revision}
		before := len(p.Writes)
		if err := repairUnused(p, table.id, now); err != nil {
			return err
		}
		if len(p.Writes) == before && !ledger.InFuture(max(rec.RanMs, rec.StartedMs, rec.ChangedMs, rec.OrphansMs, rec.Usage.GetMeasuredMs()), now) {
			return nil
		}
		rec.RanMs, rec.StartedMs, rec.ChangedMs, rec.OrphansMs = min(rec.RanMs, now), min(rec.StartedMs, now), min(rec.ChangedMs, now), min(rec.OrphansMs, now)
		if rec.Usage != nil {
			rec.Usage.MeasuredMs = min(rec.Usage.MeasuredMs, now)
		}
		settings, err := readSettings(p.View)
		if err != nil {
			return err
		}
		return table.save(p, min(rec.DueMs, now+settings.intervalMs))
	})
}

// repairUnused corrects the records of a table's unused files. If a record says that its delete delay starts in the future, repairUnused
// restarts the delay at nowMs.
func repairUnused(p *ledger.Plan, id []byte, nowMs uint64) error {
	for e, err := range state.All[state.ExpiredFiles](p.View, state.ExpiredFilesOf(id)) {
		if err != nil {
			return err
		}
		if !ledger.InFuture(e.Record.ExpiredMs, nowMs) {
			continue
		}
		// Each record gets a millisecond of its own, so that they keep their order.
		nowMs++
		e.Record.ExpiredMs = nowMs
		p.Require(command.KeyUnchanged(e.Key, e.Revision))
		p.Write(command.DeleteKey(e.Key))
		if err := p.Put(state.ExpiredFilesKey(id, nowMs, e.Revision), e.Record); err != nil {
			return err
		}
	}
	orphans, err := p.View.OrphanFiles(id)
	if err != nil || !ledger.InFuture(orphans.FoundMs, nowMs) {
		return err
	}
	orphans.FoundMs = nowMs
	if _, err := p.RequireUnchanged(state.OrphanFilesKey(id)); err != nil {
		return err
	}
	return p.Put(state.OrphanFilesKey(id), orphans)
}
