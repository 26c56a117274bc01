package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Usage has the stored statistics of the tables in a warehouse or below a namespace.
type Usage struct {
	Tables []*TableUsage
	// Reclaimable lists the tables that were dropped without a purge and still have files; see History.ListReclaimable. These entries carry no
	// statistics, because their files are already counted in Tables or Unowned.
	Reclaimable []*TableUsage
	// Unowned describes the files that belong to no table. It is set only if Tables contains all tables of the warehouse. Origins maps each
	// unowned prefix to the table that left files there, if that table is known.
	Unowned *state.UnownedFiles
	Origins map[string]Origin
	// Measuring is true while the warehouse has an unfinished measurement.
	Measuring bool
	// FirstRun is when runs would begin if maintenance were switched on now, and FirstDeletion when the delete delay of
	// those runs would end.
	FirstRun, FirstDeletion time.Time
	// Paused is the reason why no maintenance runs, or "". FixedDelay is true if the delete delay is configured explicitly.
	Paused     string
	FixedDelay bool
	Index      uint64
}

// TableUsage is the last measurement of a table. Concurrent requests share one TableUsage, so callers must not modify it.
type TableUsage struct {
	Name catalog.Identifier
	Path catalog.Path
	// Dropped is nil unless the table was dropped.
	Dropped *catalog.Dropped
	// Unregistered is true if another catalog may still use the dropped table.
	Unregistered bool
	// Stats are empty if the table has never been measured.
	Stats *state.TableUsage
	// Source is nil unless the table is a clone.
	Source *state.CloneSource

	id           []byte
	directories  []string
	dueMs, ranMs uint64
	// skipped is true if the table's last run has left a part undone.
	skipped bool
}

// Usage returns the stored statistics of the tables below a namespace. It reads only the replicated state, and decodes no table's metadata. If
// the caller's permissions are given, Usage omits each table that the caller certainly can't see; see catalog.Prefilter.
func (s *Schedule) Usage(ctx context.Context, read ledger.Read, warehouse string, below catalog.Namespace, may catalog.Permissions) (*Usage, error) {
	out := &Usage{}
	return out, readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) error {
		if err := tx.CheckNamespace(below); err != nil {
			return err
		}
		settings, err := readSettings(tx.View)
		if err != nil {
			return err
		}
		unfinished, err := unfinishedMeasurements(tx)
		if err != nil {
			return err
		}
		firstMs := tx.NowMs() + settings.intervalMs
		*out = Usage{
			Measuring: len(unfinished) > 0, FirstRun: state.Time(firstMs), FirstDeletion: state.Time(firstMs + settings.delayMs),
			Paused: settings.paused, FixedDelay: settings.fixedDelay, Index: tx.View.Index,
		}
		only := &Selection{Warehouse: tx.Warehouse.Name, Below: below, May: may}
		if may != nil {
			only.Wanted = may.Prefilter(tx.Warehouse.Name)
		}
		if err := s.addTables(ctx, tx.View, only, out); err != nil || len(below) > 0 || may != nil {
			return err
		}
		return out.readUnowned(tx)
	})
}

func (s *Schedule) addTables(ctx context.Context, v *state.View, only *Selection, u *Usage) error {
	former, err := s.formerTables(v, only.Warehouse)
	if err != nil {
		return err
	}
	included, err := only.namespaces()
	if err != nil {
		return err
	}
	if u.Tables, err = only.liveTables(ctx, v, included); err != nil {
		return err
	}
	if u.Tables, err = only.appendTo(u.Tables, former.dropped, included); err != nil {
		return err
	}
	u.Reclaimable, err = only.appendTo(nil, former.reclaimable, included)
	return err
}

// setStats sets Stats. The files of a dropped table count as waiting for deletion if the table is to be purged, and as unreferenced otherwise.
func (t *TableUsage) setStats(u *state.TableUsage) {
	t.Stats = u
	if t.Dropped == nil {
		return
	}
	u.LiveBytes, u.HeldBytes, u.ForReadersBytes, u.WaitingBytes = 0, 0, 0, u.LiveBytes+u.HeldBytes+u.WaitingBytes
	if !t.Dropped.Purge {
		u.WaitingBytes, u.UnreferencedBytes = 0, u.UnreferencedBytes+u.WaitingBytes
	}
}

// HasMessages reports whether the measurement or the forecast names a problem.
func (t *TableUsage) HasMessages() bool {
	f := t.Stats.GetForecast()
	return t.Stats.GetProblem() != "" || f.GetExpireSkipped() != "" || f.GetOrphansSkipped() != ""
}

// Removal counts the snapshots and bytes that a table's next run would remove, in addition to the files that already
// await deletion.
type Removal struct {
	Snapshots, ExpiredBytes, OrphanBytes int64
	// WrittenBytes is the estimated size of the files that the run's compaction would write.
	WrittenBytes int64
	// Skipped is the first reason why a part would not run.
	Skipped string
}

// Removal forecasts what the table's next run would remove if the given parts were enabled for the warehouse. The result ok is false if the
// table has neither a stored forecast nor a problem to report.
func (t *TableUsage) Removal(parts []worker.Part) (r Removal, ok bool) {
	f := t.Stats.Forecast
	if f == nil {
		return Removal{Skipped: t.Stats.Problem}, t.Stats.Problem != ""
	}
	if f.Setting != "" {
		var err error
		if parts, err = worker.ParseParts(f.Setting); err != nil {
			return Removal{Skipped: fmt.Sprintf("the property %s is invalid: %v", catalog.PropMaintenance, err)}, true
		}
	}
	if slices.Contains(parts, worker.Compact) {
		r.WrittenBytes = f.WrittenBytes
	}
	metadata := f.MetadataBytes
	if slices.Contains(parts, worker.Expire) {
		if r.Skipped = f.ExpireSkipped; r.Skipped == "" {
			r.Snapshots, r.ExpiredBytes, metadata = f.Snapshots, f.ExpiredBytes+metadata, 0
		}
	}
	if slices.Contains(parts, worker.Orphans) {
		if r.Skipped = cmp.Or(r.Skipped, f.OrphansSkipped); f.OrphansSkipped == "" {
			r.OrphanBytes = f.OrphanBytes + metadata
		}
	}
	return r, true
}

// Measure creates the task that measures the tables of a warehouse or below a namespace. If such a task is still
// unfinished, it returns that task instead.
func (s *Schedule) Measure(ctx context.Context, ch ledger.Change, warehouse string, below catalog.Namespace) (*tasks.Info, error) {
	var task *state.Task
	res, err := s.Ledger.Transact(ctx, ch.In(warehouse).On(state.TasksDue(state.TaskKindMeasure).Start), func(_ context.Context, p *ledger.Plan) error {
		tx, err := s.Catalog.Begin(p, warehouse)
		if err != nil {
			return err
		}
		unfinished, err := unfinishedMeasurements(tx)
		if err != nil {
			return err
		}
		if err := tx.CheckNamespace(below); err != nil {
			return err
		}
		task = &state.Task{Kind: state.TaskKindMeasure, Principal: ch.Principal, Warehouse: tx.Warehouse.Name, Namespace: below}
		if i := slices.IndexFunc(unfinished, func(other *state.Task) bool { return slices.Equal(other.Namespace, below) }); i >= 0 {
			task, p.Nothing = unfinished[i], true
		} else {
			err = s.Tasks.Add(p, task)
		}
		p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_TaskId{TaskId: task.Id}}
		return err
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil {
		task = &state.Task{Id: res.IdempotencyRecord.GetTaskId()}
	}
	return s.Measurement(ctx, ledger.Read{}, warehouse, tasks.IDOf(task))
}

// Measurement returns a task that Measure has created. A task of another warehouse is reported as not found.
func (s *Schedule) Measurement(ctx context.Context, read ledger.Read, warehouse, task string) (*tasks.Info, error) {
	wh, err := s.Catalog.Warehouse(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	info, err := s.Tasks.Get(ctx, read, task)
	if err == nil && (info.Kind != state.TaskKindMeasure || info.Warehouse != wh.Name) {
		return nil, ledger.Refuse(ledger.KindNoSuchTask, "Task does not exist: %s", usertext.Excerpt(task))
	}
	return info, err
}

func unfinishedMeasurements(tx *catalog.Tx) ([]*state.Task, error) {
	all, err := unfinishedTasks(tx.View, state.TaskKindMeasure)
	return slices.DeleteFunc(all, func(t *state.Task) bool { return t.GetWarehouse() != tx.Warehouse.Name || t.FinishedMs != 0 }), err
}
