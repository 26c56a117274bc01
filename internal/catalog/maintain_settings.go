package catalog

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// propMaintenance names the scheduled jobs of a table, or of the tables below a namespace.
const propMaintenance = "floeberg.maintenance"

// defaultMaintenanceInterval is the time from a commit to the run that follows it.
const defaultMaintenanceInterval = time.Hour

// maintenanceSettings are the settings of the cluster with their defaults.
type maintenanceSettings struct {
	// paused is the reason why nothing runs, or "".
	paused     string
	intervalMs uint64
	// delayMs is how long unused files stay at least. Unless it is fixed, they also stay while a backup needs them.
	delayMs    uint64
	fixedDelay bool
}

func readMaintenanceSettings(v *state.View) (*maintenanceSettings, error) {
	rec, _, err := v.MaintenanceSettings()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	history, _, err := historyLimits(v)
	if err != nil {
		return nil, err
	}
	s := &maintenanceSettings{intervalMs: cmp.Or(rec.IntervalMs, uint64(defaultMaintenanceInterval.Milliseconds())), delayMs: history.MaxAgeMs}
	if s.fixedDelay = rec.DeleteDelayMs != nil; s.fixedDelay {
		s.delayMs = *rec.DeleteDelayMs
	}
	switch {
	case rec.Resumed < v.History.Continued:
		s.paused = "maintenance is paused since a restore or a recovery, because it would delete the files of later commits and those of the original cluster; " +
			"if nobody needs them, run floeberg maintenance resume"
	case rec.Paused:
		s.paused = "maintenance is paused; run floeberg maintenance resume"
	}
	return s, nil
}

// requireMaintenance refuses a request if not all members of the cluster know maintenance.
func requireMaintenance(v *state.View) error { return ledger.RequireRelease(v, "Maintenance") }

// SetMaintenance changes the settings of maintenance. Zero values change nothing.
type SetMaintenance struct {
	Paused      *bool
	Interval    time.Duration
	DeleteDelay *time.Duration
	// DefaultDelay lets history and backups decide again how long unused files stay.
	DefaultDelay bool
}

// SetMaintenance changes the settings and returns the log index of that.
func (c *Catalog) SetMaintenance(ctx context.Context, ch ledger.Change, req SetMaintenance) (uint64, error) {
	key := state.MaintenanceSettingsKey()
	res, err := c.ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		if err := requireMaintenance(p.View); err != nil {
			return err
		}
		rec, revision, err := p.View.MaintenanceSettings()
		if err != nil {
			return ledger.Unreadable(err)
		}
		if req.Paused != nil {
			if rec.Paused = *req.Paused; !rec.Paused {
				rec.Resumed = p.View.History.Continued
			}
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

// jobsSetting returns the scheduled jobs of a table as text: its own, or those of the nearest namespace, or the warehouse's.
func (p *plan) jobsSetting(namespace Namespace, t *iceberg.Table) (string, error) {
	return p.nearestProperty(namespace, t, propMaintenance, cmp.Or(p.wh.Maintenance, "off"))
}

// nearestProperty returns a property of a table, or else of the nearest namespace that has it.
func (p *plan) nearestProperty(namespace Namespace, t *iceberg.Table, name, byDefault string) (string, error) {
	if text, given := t.Property(name); given {
		return text, nil
	}
	for depth := len(namespace); depth > 0; depth-- {
		rec, _, _, err := p.View.Namespace(p.wh.Name, namespace[:depth])
		if err != nil {
			return "", ledger.Unreadable(err)
		}
		// An undo restores a namespace and its tables in one plan.
		rec = cmp.Or(p.restored[string(state.NamespaceKey(p.wh.Name, namespace[:depth]))], rec)
		if text, given := rec.GetProperties()[name]; given {
			return text, nil
		}
	}
	return byDefault, nil
}

// isMaintained reports whether a table is scheduled. One with an invalid setting is, so that its runs report that.
func (p *plan) isMaintained(namespace Namespace, t *iceberg.Table) (bool, error) {
	if !p.keepsHistory() || t.NextSnapshotOrdinal() == 0 {
		return false, nil
	}
	text, err := p.jobsSetting(namespace, t)
	return err == nil && !strings.EqualFold(strings.TrimSpace(text), "off"), err
}

// markChanged has a table scheduled if it is maintained. The write has no precondition, so it makes no commit fail.
func (p *plan) markChanged(name Identifier, tableID []byte, t *iceberg.Table) error {
	if maintained, err := p.isMaintained(name.Namespace, t); err != nil || !maintained {
		return err
	}
	return p.Put(state.TableChangedKey(tableID), &state.KnownName{Warehouse: p.wh.Name, Path: name.path()})
}

// markStored is markChanged for a table that the plan does not change.
func (p *plan) markStored(name Identifier, tableID []byte) error {
	t, err := metadata.ReadOutline(p.View, tableID, nil)
	if err != nil {
		return nil //nolint:nilerr // a damaged table can still be renamed, and must not stop a sweep; its repair marks it
	}
	return p.markChanged(name, tableID, t)
}

// sweepIfChanged has the warehouse's tables checked if the maintenance of a namespace changes.
func (p *plan) sweepIfChanged(before, after map[string]string) {
	changed := func(name string) bool { return before[name] != after[name] }
	if (changed(propMaintenance) || changed(worker.PropAllowFilterChanges)) && p.keepsHistory() {
		p.Write(command.PutValue(state.MaintenanceSweepKey(p.wh.Name), nil))
	}
}

const notAdopted = "the table was registered or imported, so another catalog may still use its files; if none does, run floeberg table maintain --adopt"

// exemption returns why no job may change a table, or "".
func (p *plan) exemption(m *maintained, t *iceberg.Table) string {
	switch {
	case p.wh.ReadOnly:
		return fmt.Sprintf("warehouse %s is read only", p.wh.Name)
	case t.UsesEncryption():
		return "the table is encrypted"
	case !m.schedule.Adopted && wasRegistered(m.table.record, t):
		return notAdopted
	}
	return ""
}

// wasRegistered reports whether a table has come from elsewhere. Of an older program's table, only snapshots from before
// its entry show that.
func wasRegistered(rec *state.Table, t *iceberg.Table) bool {
	if rec.Origin != state.TableOrigin_TABLE_ORIGIN_UNSPECIFIED {
		return rec.Origin == state.TableOrigin_TABLE_ORIGIN_REGISTERED
	}
	for s, err := range t.AllSnapshots() {
		return err != nil || s.TimestampMs < int64(rec.CreatedMs)-time.Minute.Milliseconds()
	}
	return false
}
