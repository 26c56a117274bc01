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

// isInFuture reports whether Iceberg's Java client can't commit to a table, because its last update has not happened yet.
func isInFuture(t *iceberg.Table, nowMs uint64) bool {
	return ledger.InFuture(uint64(max(t.LastUpdatedMs(), 0)), nowMs)
}

// requestTimeRepair has the times of a table repaired if they are still in the future once the clocks and replicated time agree.
func (p *plan) requestTimeRepair(t *iceberg.Table) {
	if isInFuture(t, p.nowMs()) {
		p.Write(command.PutValue(state.TimeRepairKey(), nil))
	}
}

// RepairTableTimes commits the present time to all tables whose last update is in the future, and returns their number. It goes on after a table that fails.
func (c *Catalog) RepairTableTimes(ctx context.Context) (repaired int, failed error) {
	var keys [][]byte
	_, err := ledger.RepairTimes(ctx, c.ledger, state.SpaceRange(state.SpaceTable), func(p *ledger.Plan, e state.Entry[*state.Table], now uint64) error {
		// Each request for a damaged table reports the damage.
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
