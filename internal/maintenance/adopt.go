package maintenance

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// Adoption is the result of Adopt.
type Adoption struct {
	// Needed is false if the table was created in this catalog, or is already adopted.
	Needed bool
	// Expires is true if the adoption lets scheduled maintenance expire the table's snapshots.
	Expires bool
}

// Adopt records that no other catalog uses a registered table. It does not start a maintenance run. A dry run returns the same result, but
// changes nothing.
func (s *Schedule) Adopt(ctx context.Context, ch ledger.Change, warehouse string, id catalog.Identifier, dryRun bool) (a Adoption, err error) {
	if err := catalog.CheckIdentifier(id); err != nil {
		return a, err
	}
	err = readIn(ctx, s.Ledger, s.Catalog, ledger.Read{}, warehouse, func(tx *catalog.Tx) error {
		m, err := requestedTable(tx, id)
		if err != nil {
			return err
		}
		t, err := m.metadata()
		if err != nil {
			return err
		}
		parts, _ := m.scheduledParts() // An invalid setting schedules nothing.
		a.Needed = !m.schedule.Adopted && deletion.WasRegistered(m.Record, t)
		a.Expires = a.Needed && slices.Contains(parts, worker.Expire)
		return nil
	})
	if err != nil || !a.Needed || dryRun {
		return a, err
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
	return a, catalog.WithoutConflict(id, err)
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
