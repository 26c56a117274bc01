package catalog

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file writes and deletes the maintenance records that a catalog change affects. For example, a commit marks its table as due for
// maintenance.

// PropMaintenance is the property that lists the kinds of maintenance to schedule for a table, or for the tables below a namespace.
const PropMaintenance = inherit.Maintenance

// MaintenancePrincipal is the author of scheduled runs and of their commits.
const MaintenancePrincipal = "maintenance"

// isMaintained reports whether maintenance is scheduled for a table. It also returns true if the table's setting is invalid, or if
// maintenance is off but the table has an erasure deadline. The maintenance runs can then report the problem.
func (p *plan) isMaintained(namespace Namespace, t *iceberg.Table) (bool, error) {
	if t.NextSnapshotOrdinal() == 0 {
		return false, nil
	}
	c, err := p.chain(namespace, t)
	isOff := strings.EqualFold(strings.TrimSpace(c.Parts(p.wh.Maintenance)), "off")
	return err == nil && (!isOff || t.HasRetention() || iceberg.IsDeadline(c.Get(inherit.EraseWithin).Value)), err
}

// markChanged schedules maintenance for a table that has it enabled. The write has no precondition, so it can't make a commit fail.
func (p *plan) markChanged(name Identifier, tableID []byte, t *iceberg.Table) error {
	if maintained, err := p.isMaintained(name.Namespace, t); err != nil || !maintained {
		return err
	}
	return p.Put(state.TableChangedKey(tableID), &state.KnownName{Warehouse: p.wh.Name, Path: name.Path()})
}

// markStored schedules maintenance like markChanged, but reads the table from the state. Use it if the plan does not change the table's
// metadata.
func (p *plan) markStored(name Identifier, tableID []byte, revision uint64) error {
	t, err := p.core.cache.Outline(p.View, tableID, revision)
	if err != nil {
		return nil //nolint:nilerr // a damaged table can still be renamed, and must not stop a sweep; its repair marks it
	}
	return p.markChanged(name, tableID, t)
}

// sweepIfChanged asks maintenance to check all tables of the warehouse if the inherited properties of a namespace have changed.
func (p *plan) sweepIfChanged(before, after *state.Namespace) {
	set, removed := iceberg.ChangedProperties(before.Properties, after.Properties)
	changed := slices.ContainsFunc(append(set, removed...), inherit.Applies) || !slices.Equal(before.Inherited, after.Inherited)
	if changed {
		p.Write(command.PutValue(state.MaintenanceSweepKey(p.wh.Name), nil))
	}
}

// forgetMaintenance deletes the maintenance records of a table that is permanently removed. If keepsUnused is
// true, it keeps the records of the table's unused files, which a purge needs.
func (p *plan) forgetMaintenance(tableID []byte, keepsUnused bool) error {
	rec, revision, err := p.View.TableMaintenance(tableID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if revision != 0 {
		p.Write(command.DeleteKey(state.MaintenanceKey(tableID)), command.DeleteKey(state.MaintenanceDueKey(rec.DueMs, tableID)), command.DeleteKey(state.TableChangedKey(tableID)))
	} else if byUndo, err := readWaitingFiles(p.View, tableID); err != nil || len(byUndo) == 0 {
		return err
	}
	if unused := state.UnusedFilesOf(tableID); !keepsUnused {
		p.Write(command.DeleteKeys(unused.Start, unused.End))
		return nil
	}
	erasure := rec.GetErasure()
	if erasure.GetWithinMs() == 0 {
		return nil
	}
	// Keep the erasure deadline as long as the files exist. ThroughMs is the time up to which deleted rows count as erased. The deadline does
	// not apply to rows that were deleted before SinceMs, so ThroughMs must be at least SinceMs.
	deadline := &state.Erasure{WithinMs: erasure.WithinMs, ThroughMs: max(erasure.SinceMs, erasure.ThroughMs)}
	return p.Put(state.MaintenanceKey(tableID), &state.TableMaintenance{Erasure: deadline})
}
