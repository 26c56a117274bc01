package catalog

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// isInFuture reports whether a table's last update has a timestamp in the future. Iceberg's Java client can't commit to such a table.
func isInFuture(t *iceberg.Table, nowMs uint64) bool {
	return ledger.InFuture(uint64(max(t.LastUpdatedMs(), 0)), nowMs)
}

// requestTimeRepair requests a repair if a table's timestamps are in the future. The repair runs once the clocks
// and replicated time agree, and changes only the timestamps that are still in the future then.
func (p *plan) requestTimeRepair(t *iceberg.Table) {
	if isInFuture(t, p.nowMs()) {
		p.Write(command.PutValue(state.TimeRepairKey(), nil))
	}
}

// RepairTableTimes finds all tables whose last update is in the future, and moves their timestamps back to the present with a commit.
// It returns the number of repaired tables. If one table fails, it continues with the others.
func (c *Catalog) RepairTableTimes(ctx context.Context) (repaired int, failed error) {
	var keys [][]byte
	_, err := ledger.RepairTimes(ctx, c.ledger, state.SpaceRange(state.SpaceTable), func(p *ledger.Plan, e state.Entry[*state.Table], now uint64) error {
		// Skip a damaged table. Every request for that table reports the damage anyway.
		if t, err := metadata.ReadOutline(p.View, e.Record.Id, nil); err == nil && isInFuture(t, now) {
			keys = append(keys, e.Key)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	for _, key := range keys {
		warehouse, namespace, name, err := state.TableName(key)
		if err != nil {
			return repaired, err
		}
		id, ch := Identifier{Namespace: namespace, Name: name}, ledger.Change{Principal: MaintenancePrincipal}
		_, err = c.ChangeTable(ctx, ch, warehouse, id, "", func(ctx context.Context, tx *Tx) error {
			t, err := tx.Commit(ctx, CommitTable{Identifier: id, Updates: []iceberg.Update{iceberg.MoveTimesBack()}})
			tx.Nothing = t == nil
			return err
		})
		switch {
		case err == nil:
			repaired++
		case ledger.KindOf(err) == ledger.KindReadOnly, ledger.KindOf(err) == ledger.KindNoSuchTable: // Nobody commits to it here.
		case ctx.Err() != nil:
			return repaired, err
		case failed == nil:
			failed = fmt.Errorf("table %s in warehouse %s: %w", id, warehouse, err)
		}
	}
	return repaired, failed
}
