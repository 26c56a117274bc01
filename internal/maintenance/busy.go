package maintenance

import (
	"cmp"
	"errors"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const (
	// A table is busy if main has received one of the following since the table's last run began:
	//   - busyCommits commits,
	//   - busyDeleteFiles delete files,
	//   - deletes for 1/busyDeletedShare of the rows.
	busyCommits, busyDeleteFiles, busyDeletedShare = 100, 20, 10
	// After a run, a busy table waits at least 1/busyShare of the maintenance interval.
	busyShare = 12
	// busyLookBack limits how many of a table's newest snapshots recentActivity reads. Snapshots from maintenance and from other
	// branches count toward the limit too.
	busyLookBack = 256
)

// busyDue returns the time of the table's next run: dueMs, or an earlier time if the table is busy.
// It does not check whether compaction is enabled for the table.
func (s *scheduled) busyDue(v *state.View, settings *clusterSettings, nowMs, dueMs uint64) (uint64, error) {
	if slices.ContainsFunc(s.schedule.Results, func(r *state.JobResult) bool { return r.Job == string(worker.Compact) && r.Outcome != worker.Done }) {
		return dueMs, nil
	}
	task, _, known, err := v.Task(s.schedule.TaskId)
	if err != nil {
		return 0, ledger.Unreadable(err)
	}
	beganMs, endedMs := cmp.Or(s.schedule.StartedMs, s.schedule.RanMs), s.schedule.RanMs
	if known {
		beganMs, endedMs = task.CreatedMs, max(endedMs, task.FinishedMs)
	}
	// Wait at least twice as long as the last run took, so that a table is under maintenance at most a third of the time.
	early := max(nowMs, cmp.Or(endedMs, nowMs)+max(settings.intervalMs/busyShare, 2*(endedMs-min(beganMs, endedMs))))
	if early >= dueMs || !isBusy(v, s.id, int64(beganMs)) {
		return dueMs, nil
	}
	return early, nil
}

// recentActivity yields the newest snapshots of main, from its head on. It reads only their summaries, and decodes no table. If the
// table is damaged, it stops without an error, because the table's regular run reports the damage.
func recentActivity(v *state.View, tableID []byte) iter.Seq[iceberg.Activity] {
	return func(yield func(iceberg.Activity) bool) {
		head, err := metadata.ReadHeadOverview(v, tableID)
		if err != nil {
			return
		}
		next := head.CurrentSnapshotID
		for part, err := range metadata.NewestSnapshots(v, tableID, head.NextSnapshot, busyLookBack) {
			if err != nil {
				return
			}
			if s := iceberg.ReadActivity(part); s.ID == next {
				if next = s.ParentID; !yield(s) {
					return
				}
			}
		}
	}
}

func isBusy(v *state.View, tableID []byte, sinceMs int64) bool {
	var commits, deleteFiles, deletes, records int64
	for s := range recentActivity(v, tableID) {
		if s.TimestampMs < sinceMs {
			return false
		}
		records = cmp.Or(records, s.TotalRecords)
		if !s.Maintenance {
			commits, deleteFiles, deletes = commits+1, deleteFiles+s.DeleteFiles, deletes+s.Deletes
		}
		if commits >= busyCommits || deleteFiles >= busyDeleteFiles || records > 0 && deletes*busyDeletedShare >= records {
			return true
		}
	}
	return false
}

// hasten returns the due time of a table that is marked as changed. The result can be earlier than dueMs in two cases:
//   - The table is busy and has compaction enabled.
//   - The table's run was postponed, and waits for a gap between writers' jobs.
func (s *scheduler) hasten(p *ledger.Plan, settings *clusterSettings, table *scheduled, name *state.KnownName, dueMs uint64) (uint64, error) {
	if running, err := table.running(p.View); err != nil || running != nil {
		return dueMs, err // The end of the run decides.
	}
	if table.schedule.PostponedMs != 0 {
		return min(dueMs, table.writeGaps(p.View, settings, s.Ledger.NowMs()).next()), nil
	}
	early, err := table.busyDue(p.View, settings, s.Ledger.NowMs(), dueMs)
	if err != nil || early == dueMs || !s.isCompacted(p, table.id, name) {
		return dueMs, err
	}
	return early, nil
}

// isCompacted reports whether compaction is switched on for a table. After an error it returns false, because the table's regular
// run will hit the same error.
func (s *scheduler) isCompacted(p *ledger.Plan, tableID []byte, name *state.KnownName) bool {
	tx, errBegin := s.Catalog.Begin(p, name.Warehouse)
	t, err := metadata.ReadOutline(p.View, tableID, nil)
	if errors.Join(errBegin, err) != nil {
		return false
	}
	parts, err := partsOf(tx, catalog.Path(name.Path).Identifier().Namespace, t)
	return err == nil && slices.Contains(parts, worker.Compact)
}
