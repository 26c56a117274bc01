package maintenance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// schedulePage is the maximum number of tables that the scheduler handles in one transaction.
	schedulePage = 500
	// maxRuns limits the number of unfinished maintenance tasks. Further tables that are due wait, and form the backlog.
	maxRuns = 16
	// markedShare is how many times per maintenance interval the scheduler processes the tables marked as changed. The
	// limit prevents a busy table from causing many transactions.
	markedShare = 60
)

// KeepScheduling schedules maintenance while this node leads, until the context ends.
func (s *Schedule) KeepScheduling(ctx context.Context, leads func() bool, logger *slog.Logger) {
	background.WhileLeading(ctx, leads, logger, (&scheduler{Schedule: s}).poll, "failed to schedule the maintenance of tables; retrying")
}

// scheduler works in three stages:
//   - If the settings in a warehouse have changed, it marks the warehouse's maintained tables as changed.
//   - It assigns a due time to each table that is marked as changed.
//   - It creates a task for each table that is due.
type scheduler struct {
	*Schedule
	// marksMs is the next time at which to process the tables marked as changed.
	marksMs uint64
	// index is the log index that the state had at the last poll.
	index uint64
}

// A step plans one transaction for a stage of the scheduler. It reports whether the stage may have more work.
type step func(p *ledger.Plan, settings *clusterSettings) (more bool, err error)

// poll runs the scheduler's three stages. It skips them if the state is unchanged and the time in marksMs has not come yet.
// Skipping saves work, because even an empty scan must step over the deleted keys that Pebble still stores.
func (s *scheduler) poll(ctx context.Context) error {
	v, err := s.Ledger.Local()
	if err != nil {
		return err
	}
	unchanged := v.Index == s.index
	s.index = v.Index
	v.Close()
	if unchanged && s.Ledger.NowMs() < s.marksMs {
		return nil
	}
	return errors.Join(s.repeat(ctx, s.sweep), s.repeat(ctx, s.takeMarks), s.repeat(ctx, s.startDue))
}

// repeat runs a step on this node's local state and proposes its plan, until the step has no more work. If a proposal
// is rejected, the next poll retries.
func (s *scheduler) repeat(ctx context.Context, plan step) error {
	for {
		v, err := s.Ledger.Local()
		if err != nil {
			return err
		}
		p, more := &ledger.Plan{View: v}, false
		settings, err := readSettings(v)
		if err == nil {
			more, err = plan(p, settings)
		}
		v.Close()
		if err != nil || len(p.Writes) == 0 {
			return err
		}
		if revision, err := s.Ledger.Apply(ctx, &command.Transaction{Preconditions: p.Preconditions, Writes: p.Writes}); revision == 0 || !more {
			return err
		}
	}
}

// sweep handles a warehouse in which settings have changed. It marks the warehouse's maintained tables as changed, one page per call.
func (s *scheduler) sweep(p *ledger.Plan, _ *clusterSettings) (bool, error) {
	for e, err := range state.All[state.MaintenanceSweep](p.View, state.MaintenanceSweeps()) {
		if err != nil {
			return false, err
		}
		name, err := state.NameIn(state.MaintenanceSweeps(), e.Key)
		if err != nil {
			return false, err
		}
		p.Require(command.KeyUnchanged(e.Key, e.Revision))
		s.marksMs = 0
		if e.Record.Next, err = s.sweepPage(p, name, e.Record.Next); err != nil {
			return false, err
		}
		if e.Record.Next == nil {
			p.Write(command.DeleteKey(e.Key))
			return true, nil
		}
		return true, p.Put(e.Key, e.Record)
	}
	return false, nil
}

// sweepPage marks one page of tables as changed, starting at the key from. It returns the first key of the next page,
// or nil at the end.
func (s *scheduler) sweepPage(p *ledger.Plan, warehouse string, from []byte) ([]byte, error) {
	tx, err := s.Catalog.Begin(p, warehouse)
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys, n := state.TablesIn(warehouse), 0
	if len(from) > 0 {
		keys.Start = from
	}
	for e, err := range state.All[state.Table](p.View, keys) {
		if n++; err != nil || n > schedulePage {
			return e.Key, err
		}
		_, namespace, name, err := state.TableName(e.Key)
		if err == nil {
			err = tx.MarkChanged(&catalog.StoredTable{Name: catalog.Identifier{Namespace: namespace, Name: name}, Record: e.Record, Key: e.Key, Revision: e.Revision})
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// takeMarks schedules a run for each table that is marked as changed, and deletes the mark. The run is due within one maintenance interval, or
// sooner if the table is busy. takeMarks may delete a mark that a concurrent commit has just rewritten. This is harmless, because the run
// starts after that commit.
func (s *scheduler) takeMarks(p *ledger.Plan, settings *clusterSettings) (bool, error) {
	now, n := s.Ledger.NowMs(), 0
	if now < s.marksMs && s.marksMs <= now+settings.intervalMs/markedShare {
		return false, nil
	}
	for e, err := range state.All[state.KnownName](p.View, state.SpaceRange(state.SpaceTableChanged)) {
		if n++; err != nil || n > schedulePage {
			return true, err
		}
		table, err := readScheduled(p.View, state.TableIDIn(e.Key))
		if err != nil {
			return false, err
		}
		p.Write(command.DeleteKey(e.Key))
		due, err := s.hasten(p, settings, table, e.Record, min(cmp.Or(table.schedule.DueMs, notDue), now+settings.intervalMs))
		if err != nil {
			return false, err
		}
		newDeadline := s.noticeDeadline(p, table, e.Record)
		if !newDeadline && due == table.schedule.DueMs && table.schedule.ChangedMs != 0 {
			p.Require(command.KeyUnchanged(state.MaintenanceKey(table.id), table.revision))
			continue
		}
		table.schedule.Name, table.schedule.ChangedMs = e.Record, now
		if err := table.save(p, due); err != nil {
			return false, err
		}
	}
	s.marksMs = now + settings.intervalMs/markedShare
	return false, nil
}

// startDue creates the tasks of the tables that are due.
func (s *scheduler) startDue(p *ledger.Plan, settings *clusterSettings) (more bool, err error) {
	if settings.paused != "" {
		return false, nil
	}
	var due [][]byte
	err = p.View.Scan(state.MaintenanceDueBy(s.Ledger.NowMs()), func(key []byte, _ state.Value) bool {
		due = append(due, bytes.Clone(key))
		return len(due) < maxRuns
	})
	if err != nil || due == nil {
		return false, err
	}
	free := maxRuns
	if err := p.View.Scan(state.TasksDue(state.TaskKindMaintain), func([]byte, state.Value) bool { free--; return free > 0 }); err != nil {
		return false, err
	}
	for _, key := range due[:min(len(due), free)] {
		if err := s.start(p, settings, key); err != nil {
			return false, err
		}
	}
	return true, nil
}

// start creates the run for the table of a schedule entry, or removes the entry if it is obsolete.
func (s *scheduler) start(p *ledger.Plan, settings *clusterSettings, key []byte) error {
	dueMs, id, err := state.MaintenanceDue(key)
	if err != nil {
		return err
	}
	table, err := readScheduled(p.View, id)
	if err != nil {
		return err
	}
	if table.schedule.DueMs != dueMs {
		p.Require(command.KeyUnchanged(state.MaintenanceKey(id), table.revision))
		p.Write(command.DeleteKey(key))
		return nil
	}
	name := table.schedule.Name
	tx, err := s.Catalog.Begin(p, name.Warehouse)
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return table.save(p, 0) // the table is dropped, and its final removal deletes the record
	}
	if err != nil {
		return err
	}
	stored, err := catalog.LocateTable(p.View, name.Warehouse, id, name.Path)
	switch {
	case err != nil:
		return err
	case stored == nil:
		return tx.ForgetMaintenance(id)
	case stored.Dropped:
		p.Require(command.KeyUnchanged(stored.Key, stored.Revision))
		return table.save(p, 0) // an undrop schedules the table again
	}
	return s.startRun(&maintained{tx, stored, table}, settings)
}

func (s *scheduler) startRun(m *maintained, settings *clusterSettings) error {
	now := m.tx.NowMs()
	running, err := m.running(m.tx.View)
	if err != nil {
		return err
	}
	if running != nil {
		return m.save(m.tx.Plan, now+settings.intervalMs)
	}
	// If the table can't be read, start its run anyway, so that the run reports the damage.
	if t, err := metadata.ReadOutline(m.tx.View, m.id, nil); err == nil {
		maintained, err := m.tx.IsMaintained(m.Name.Namespace, t)
		if err != nil {
			return err
		}
		if !maintained {
			m.schedule.ChangedMs = 0
			return m.save(m.tx.Plan, 0)
		}
	}
	task := &state.Task{Principal: catalog.MaintenancePrincipal, Scheduled: true}
	if err := s.addRun(m, task, &state.MaintenanceInput{}); err != nil {
		return err
	}
	m.schedule.TaskId, m.schedule.StartedMs, m.schedule.ChangedMs = task.Id, now, 0
	// The run sets the next due time when it ends. This due time is a fallback in case the task is cancelled.
	return m.save(m.tx.Plan, now+overdueIntervals*settings.intervalMs)
}
