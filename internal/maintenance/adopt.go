package maintenance

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Adopt records that no other catalog uses a registered table. It does not start a maintenance run. If the table was created in this catalog
// or is already adopted, Adopt returns false. A dry run returns the same result, but changes nothing.
func (s *Schedule) Adopt(ctx context.Context, ch ledger.Change, warehouse string, id catalog.Identifier, dryRun bool) (needed bool, err error) {
	if err := catalog.CheckIdentifier(id); err != nil {
		return false, err
	}
	err = readIn(ctx, s.Ledger, s.Catalog, ledger.Read{}, warehouse, func(tx *catalog.Tx) error {
		m, err := requestedTable(tx, id)
		if err != nil {
			return err
		}
		t, err := m.metadata()
		needed = err == nil && !m.schedule.Adopted && deletion.WasRegistered(m.Record, t)
		return err
	})
	if err != nil || !needed || dryRun {
		return needed, err
	}
	_, err = s.Catalog.ChangeTable(ctx, ch, warehouse, id, recordsQueue, func(_ context.Context, tx *catalog.Tx) error {
		m, err := requestedTable(tx, id)
		if err != nil {
			return err
		}
		m.schedule.Name = &state.KnownName{Warehouse: tx.Warehouse.Name, Path: id.Path()}
		m.adopt()
		if err := tx.MarkChanged(m.StoredTable); err != nil {
			return err
		}
		return m.save(tx.Plan, m.schedule.DueMs)
	})
	return true, catalog.WithoutConflict(id, err)
}

func (m *maintained) adopt() {
	m.schedule.Adopted = true
	m.schedule.Results = slices.DeleteFunc(m.schedule.Results, func(r *state.JobResult) bool { return r.Code == string(deletion.NotAdopted) })
}

// requestedTable returns the table with the given name. It adds the precondition that the name still exists when the transaction commits.
func requestedTable(tx *catalog.Tx, id catalog.Identifier) (m *maintained, err error) {
	m = &maintained{tx: tx}
	if m.StoredTable, err = tx.Table(id); err != nil {
		return nil, err
	}
	tx.Require(command.KeyPresent(m.Key))
	m.scheduled, err = readScheduled(tx.View, m.Record.Id)
	return m, err
}
