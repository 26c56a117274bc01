package maintenance

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// maxRecentRuns and maxSkippedRuns bound the lists of a Status.
const maxRecentRuns, maxSkippedRuns = 20, 1000

// Status describes the maintenance of all warehouses.
type Status struct {
	// Paused is the reason why nothing runs, or "".
	Paused                string
	Interval, DeleteDelay time.Duration
	// FixedDelay is true if DeleteDelay is configured explicitly. Otherwise the delay is the retention period of
	// history, and backups also block the deletion of files.
	FixedDelay bool
	// Scheduled counts the tables that have a next run. Backlog counts the tables that are due but whose run has not
	// started. Running counts the runs in progress.
	Scheduled, Backlog, Running int
	// Recent lists the latest runs. Skipped lists tables whose last run left a part undone; it may be truncated, and
	// SkippedCount is the full count. Both lists are sorted newest first.
	Recent, Skipped []TableRun
	SkippedCount    int
	Index           uint64
}

// TableRun holds the latest result of each maintenance part for one table.
type TableRun struct {
	Warehouse string
	Table     catalog.Identifier
	// At is the time of the last run, and Next the time of the next one. Next is zero if no run is due until the table changes.
	At, Next time.Time
	Results  []*state.JobResult

	id []byte
}

// includes reports whether the table of a task is selected. A nil Selection includes all.
func (s *Selection) includes(task *state.Task) (bool, error) {
	if s == nil {
		return true, nil
	}
	if task.GetWarehouse() != s.Warehouse || !catalog.Namespace(task.GetNamespace()).Within(s.Below) {
		return false, nil
	}
	return s.wants(catalog.Identifier{Namespace: task.GetNamespace(), Name: task.GetName()}.Path(), nil)
}

// Status returns the maintenance status of the selected tables. If the selection is nil, the status covers all tables of all warehouses.
func (s *Schedule) Status(ctx context.Context, read ledger.Read, only *Selection) (*Status, error) {
	v, err := s.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	settings, err := readSettings(v)
	if err != nil {
		return nil, err
	}
	status := &Status{
		Paused: settings.paused, Interval: time.Duration(settings.intervalMs) * time.Millisecond,
		DeleteDelay: time.Duration(settings.delayMs) * time.Millisecond, FixedDelay: settings.fixedDelay, Index: v.Index,
	}
	if status.Running, status.Backlog, err = countRuns(v, only); err != nil {
		return nil, err
	}
	if only == nil {
		return status, status.addAll(ctx, v, s.Ledger.NowMs())
	}
	if _, err := s.Catalog.Begin(&ledger.Plan{View: v}, only.Warehouse); err != nil {
		return nil, err
	}
	if err := status.addSelected(ctx, v, only, s.Ledger.NowMs()); err != nil {
		return nil, err
	}
	return status, status.readResults(v)
}

func (s *Status) addAll(ctx context.Context, v *state.View, nowMs uint64) error {
	waiting := s.Backlog
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if err := s.addSelected(ctx, v, &Selection{Warehouse: e.Record.Name}, nowMs); err != nil {
			return err
		}
	}
	// The backlog of the whole cluster includes dropped tables, so that it matches the backlog metric.
	due, err := v.Count(ctx, state.MaintenanceDueBy(nowMs))
	s.Backlog = waiting + due
	if err != nil {
		return err
	}
	return s.readResults(v)
}

func (s *Status) addSelected(ctx context.Context, v *state.View, only *Selection, nowMs uint64) error {
	included, err := only.namespaces()
	if err != nil {
		return err
	}
	tables, err := only.liveTables(ctx, v, included)
	for _, t := range tables {
		if t.dueMs != 0 {
			if s.Scheduled++; t.dueMs <= nowMs {
				s.Backlog++
			}
		}
		if t.ranMs == 0 {
			continue
		}
		run := TableRun{Warehouse: only.Warehouse, Table: t.Name, At: state.Time(t.ranMs), Next: state.Time(t.dueMs), id: t.id}
		if s.Recent = insertRun(s.Recent, run, maxRecentRuns); t.skipped {
			s.Skipped, s.SkippedCount = insertRun(s.Skipped, run, maxSkippedRuns), s.SkippedCount+1
		}
	}
	return err
}

// readResults loads the results of the tables in Recent and Skipped.
func (s *Status) readResults(v *state.View) error {
	for _, runs := range [][]TableRun{s.Recent, s.Skipped} {
		for i := range runs {
			rec, _, err := v.TableMaintenance(runs[i].id)
			if err != nil {
				return ledger.Unreadable(err)
			}
			runs[i].Results = rec.Results
		}
	}
	return nil
}

func hasSkippedPart(rec *state.TableMaintenance) bool {
	return slices.ContainsFunc(rec.Results, func(r *state.JobResult) bool { return r.Outcome != worker.Done })
}

// insertRun inserts a run into a list that is sorted newest first. If the list grows beyond the given length, insertRun drops the oldest run.
func insertRun(runs []TableRun, run TableRun, most int) []TableRun {
	if len(runs) == most && !run.At.After(runs[most-1].At) {
		return runs
	}
	i, _ := slices.BinarySearchFunc(runs, run, func(a, b TableRun) int { return b.At.Compare(a.At) })
	runs = slices.Insert(runs, i, run)
	return runs[:min(len(runs), most)]
}

// countRuns counts the unfinished maintenance tasks. A task is running if a node holds its lease, and waiting
// otherwise.
func countRuns(v *state.View, only *Selection) (running, waiting int, _ error) {
	runs, err := unfinishedTasks(v, state.TaskKindMaintain)
	for _, task := range runs {
		switch selected, err := only.includes(task); {
		case err != nil:
			return 0, 0, err
		case !selected:
		case task.GetLease() != nil:
			running++
		default:
			waiting++
		}
	}
	return running, waiting, err
}

func unfinishedTasks(v *state.View, kind string) (found []*state.Task, failed error) {
	err := v.Scan(state.TasksDue(kind), func(key []byte, _ state.Value) bool {
		var id []byte
		var task *state.Task
		if _, _, id, failed = state.TaskDue(key); failed == nil {
			task, _, _, failed = v.Task(id)
		}
		found = append(found, task)
		return failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return found, nil
}

// Backlog counts the tables that are due in this node's state, and whose run has not begun.
func (s *Schedule) Backlog(ctx context.Context) (int, error) {
	v, err := s.Ledger.Local()
	if err != nil {
		return 0, err
	}
	defer v.Close()
	_, waiting, err := countRuns(v, nil)
	if err != nil {
		return 0, err
	}
	due, err := v.Count(ctx, state.MaintenanceDueBy(s.Ledger.NowMs()))
	return due + waiting, err
}
