package warehouse

import (
	"cmp"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// checkWaitingPurges refuses to remove roots from a warehouse if that would cancel pending purges below these roots. The error names no table,
// because the tables may be hidden from the caller.
func checkWaitingPurges(v *state.View, name string, removed, kept []string) error {
	if len(removed) == 0 {
		return nil
	}
	cancels := func(rec *state.Dropped) bool {
		has := func(root string) bool { return storepath.Within(root, rec.GetTable().GetLocation()) }
		return slices.ContainsFunc(removed, has) && !slices.ContainsFunc(kept, has)
	}
	created, _, err := v.Get(state.WarehouseCreatedKey(name))
	if err != nil {
		return ledger.Unreadable(err)
	}
	var waiting int
	var lastMs uint64
	for e, err := range state.All[state.Dropped](v, state.DroppedBelow(name, state.SpaceTable, nil)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		switch waits, err := claims.PurgeWaits(v, e.Record); {
		case err != nil:
			return err
		case waits && cancels(e.Record) && e.Revision >= created.Revision: // Older drops are of an earlier warehouse of this name.
			waiting, lastMs = waiting+1, max(lastMs, e.Record.UntilMs)
		}
	}
	if waiting > 0 {
		return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: this would cancel the waiting purges of dropped tables (%d; the last is due at %s). "+
			"Wait for them, or find them with floeberg table list --dropped --warehouse %s, and run floeberg table drop NAME --purge --now --id ID --warehouse %[3]s for each. "+
			"To keep a table's files, undrop and unregister it", waiting, state.Time(lastMs).UTC().Format(time.RFC3339), name)
	}
	for e, err := range state.All[state.Tombstone](v, state.TombstonesOf(name)) {
		task, _, ok, errTask := v.Task(e.Record.GetTaskId())
		if err = cmp.Or(err, errTask); err != nil {
			return ledger.Unreadable(err)
		}
		// A clone must not stop a request in the warehouse of its source.
		if ok && task.FinishedMs == 0 && cancels(e.Record.Dropped) && !claims.WaitsForClone(task) {
			return ledger.Refuse(ledger.KindWarehouseRefused, "Refused: the purge of a dropped table has not finished; wait for it, or leave its files with floeberg task cancel %s", uuid.UUID(task.Id))
		}
	}
	return nil
}

// forgetDropped deletes the tombstones, claims and records of unused files that remain from a warehouse's dropped
// tables.
func forgetDropped(p *ledger.Plan, rec *state.Warehouse) error {
	ranges := []state.KeyRange{state.TombstonesOf(rec.Name), state.ClaimSearchOf(rec.Name)}
	var foreign []claims.Claim // Tables of other warehouses still use these files.
	for _, root := range rootsOf(rec) {
		below := state.ClaimsBelow(claims.Indexed(root))
		all, err := claims.In(p.View, below)
		if err != nil {
			return err
		}
		ranges, foreign = append(ranges, below), append(foreign, slices.DeleteFunc(all, func(c claims.Claim) bool { return c.Warehouse == rec.Name })...)
	}
	for e, err := range state.All[state.Tombstone](p.View, state.TombstonesOf(rec.Name)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		ranges = append(ranges, state.UnusedFilesOf(e.Record.Dropped.Id))
	}
	for _, keys := range ranges {
		switch empty, err := p.View.Empty(keys); {
		case err != nil:
			return ledger.Unreadable(err)
		case !empty: // Skip empty ranges, which would only make the transaction too large.
			p.Write(command.DeleteKeys(keys.Start, keys.End))
		}
	}
	for _, c := range foreign {
		if err := p.Put(claims.Key(c.Directory, c.TableID), c.Claim); err != nil {
			return err
		}
	}
	return nil
}
