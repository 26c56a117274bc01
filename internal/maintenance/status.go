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
	// FixedDelay is false if the age of history is the delay, and backups hold files too.
	FixedDelay bool
	// Scheduled counts the tables with a next run, Backlog those that wait although their time has come, and Running the others with a task.
	Scheduled, Backlog, Running int
	// Recent has the last runs. Skipped has some of the SkippedCount tables with a part that is not done. The newest come first.
	Recent, Skipped []TableRun
	SkippedCount    int
	Index           uint64
}

// TableRun has the last result of each part of a table.
type TableRun struct {
	Warehouse string
	Table     catalog.Identifier
	// Next is zero if only a change makes the table due.
	At, Next time.Time
	Results  []*state.JobResult
}

// TableFilter selects tables. Nil selects all.
type TableFilter func(warehouse string, table catalog.Identifier) bool

// Status reads the records of all maintained tables, and describes the selected ones.
func (s *Schedule) Status(ctx context.Context, read ledger.Read, only TableFilter) (*Status, error) {
	v, err := s.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := requireMaintenance(v); err != nil {
		return nil, err
	}
	settings, err := readSettings(v)
	if err != nil {
		return nil, err
	}
	status := &Status{
		Paused: settings.paused, Interval: time.Duration(settings.intervalMs) * time.Millisecond,
		DeleteDelay: time.Duration(settings.delayMs) * time.Millisecond, FixedDelay: settings.fixedDelay, Index: v.Index,
	}
	if status.Running, status.Backlog, err = countRuns(v, only); err != nil {
		return nil, ledger.Unreadable(err)
	}
	now := s.Ledger.NowMs()
	for e, err := range state.All[state.TableMaintenance](v, state.MaintainedTables()) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if err := cmp.Or(ctx.Err(), status.add(v, state.TableIDIn(e.Key), e.Record, now, only)); err != nil {
			return nil, err
		}
	}
	return status, nil
}

func (s *Status) add(v *state.View, id []byte, rec *state.TableMaintenance, nowMs uint64, only TableFilter) error {
	if only != nil {
		if rec.Name == nil {
			return nil
		}
		o, err := catalog.LocateTable(v, rec.Name.Warehouse, id, rec.Name.Path)
		if err != nil || o == nil || o.Dropped || !only(rec.Name.Warehouse, o.Name) {
			return err
		}
	}
	if rec.DueMs != 0 {
		if s.Scheduled++; rec.DueMs <= nowMs {
			s.Backlog++
		}
	}
	skipped := slices.ContainsFunc(rec.Results, func(r *state.JobResult) bool { return r.Outcome != worker.Done })
	at := state.Time(rec.RanMs)
	if rec.RanMs == 0 || !skipped && len(s.Recent) == maxRecentRuns && !at.After(s.Recent[maxRecentRuns-1].At) {
		return nil
	}
	o, err := catalog.LocateTable(v, rec.Name.Warehouse, id, rec.Name.Path)
	if err != nil || o == nil || o.Dropped {
		return err
	}
	run := TableRun{Warehouse: rec.Name.Warehouse, Table: o.Name, At: at, Next: state.Time(rec.DueMs), Results: rec.Results}
	s.Recent = insertRun(s.Recent, run, maxRecentRuns)
	if skipped {
		s.Skipped, s.SkippedCount = insertRun(s.Skipped, run, maxSkippedRuns), s.SkippedCount+1
	}
	return nil
}

// insertRun adds a run to a list of the newest ones.
func insertRun(runs []TableRun, run TableRun, most int) []TableRun {
	i, _ := slices.BinarySearchFunc(runs, run, func(a, b TableRun) int { return b.At.Compare(a.At) })
	runs = slices.Insert(runs, i, run)
	return runs[:min(len(runs), most)]
}

// countRuns counts the unfinished tasks that a node has taken, and the others.
func countRuns(v *state.View, only TableFilter) (running, waiting int, failed error) {
	err := v.Scan(state.TasksDue(state.TaskKindMaintain), func(key []byte, _ state.Value) bool {
		var id []byte
		var task *state.Task
		if _, _, id, failed = state.TaskDue(key); failed == nil {
			task, _, _, failed = v.Task(id)
		}
		switch {
		case only != nil && !only(task.GetWarehouse(), catalog.Identifier{Namespace: task.GetNamespace(), Name: task.GetName()}):
		case task.GetLease() != nil:
			running++
		default:
			waiting++
		}
		return failed == nil
	})
	return running, waiting, cmp.Or(err, failed)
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
