package maintenance

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// TableStatus describes the maintenance of one table.
type TableStatus struct {
	// State is "unscheduled", "enabled", "paused" or "running".
	State string
	// Last and Next are zero if there is no such run.
	Last, Next time.Time
	// Incomplete is true if the last outcome of any maintenance part is not worker.Done.
	Incomplete bool
	// Checked is the time of the last complete search for orphan files, or zero. That search fails if the store lacks a file of the table.
	Checked time.Time
	// CheckFailed is true if the table is known to be damaged, or its last measurement has failed.
	CheckFailed bool
	// MisplacedRows is true if the last compaction has found rows in the wrong partition.
	MisplacedRows bool
	// EnableCommand turns the table's maintenance on. It is "" unless only the warehouse's setting keeps maintenance off.
	EnableCommand string
}

// TableStatus returns the maintenance status of one table. It reads no records of other tables.
func (s *Schedule) TableStatus(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (status TableStatus, err error) {
	err = readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) (err error) {
		m := &maintained{tx: tx}
		if m.StoredTable, err = tx.Table(id); err != nil {
			return err
		}
		if m.scheduled, err = readScheduled(tx.View, m.Record.Id); err != nil {
			return err
		}
		status = TableStatus{Last: state.Time(m.schedule.RanMs), Next: state.Time(m.schedule.DueMs), Incomplete: hasSkippedPart(m.schedule)}
		_, damaged, err := tx.View.TableProblem(state.ProblemDamaged, m.Record.Id)
		if err != nil {
			return ledger.Unreadable(err)
		}
		status.Checked = state.Time(m.schedule.OrphansMs)
		status.CheckFailed = damaged != 0 || m.schedule.Usage.GetProblem() != ""
		status.MisplacedRows = hasMisplacedRows(m.schedule)
		outline, err := metadata.ReadOutline(tx.View, m.id, nil)
		if err != nil {
			return err
		}
		status.EnableCommand = m.enableCommand(outline)
		status.State, err = m.scheduleState(outline)
		return err
	})
	return status, err
}

func (m *maintained) enableCommand(outline *iceberg.Table) string {
	property, errProperty := m.tx.NearestProperty(m.Name.Namespace, outline, catalog.PropMaintenance, "")
	parts, err := m.tx.ScheduledParts(m.Name.Namespace, outline)
	isOffByWarehouse := err == nil && errProperty == nil && property == "" && parts == "off"
	if !isOffByWarehouse || m.exemption(outline) != nil {
		return ""
	}
	return m.tx.MaintenanceCommand(m.Name)
}

func (m *maintained) scheduleState(outline *iceberg.Table) (string, error) {
	if task, err := m.running(m.tx.View); err != nil || task != nil {
		return "running", err
	}
	if on, err := m.tx.IsMaintained(m.Name.Namespace, outline); err != nil || !on {
		return "unscheduled", err
	}
	if settings, err := readSettings(m.tx.View); err != nil || settings.paused != "" {
		return "paused", err
	}
	return "enabled", nil
}
