package maintenance

import (
	"cmp"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

// noWorkerAfterMs is how long runs may wait without any worker activity before a problem is reported. It is long enough
// for a worker to restart.
const noWorkerAfterMs = uint64(2 * time.Minute / time.Millisecond)

// checkWorkers reports a problem if maintenance runs are waiting and no worker takes them. It infers this from the tasks, because a node knows
// only the workers that ask this node for work.
func (s *Schedule) checkWorkers(v *state.View) ([]health.Problem, error) {
	settings, err := readSettings(v)
	if err != nil || settings.paused != "" {
		return nil, err
	}
	runs, err := unfinishedTasks(v, state.TaskKindMaintain)
	if err != nil {
		return nil, err
	}
	sinceMs := s.Ledger.NowIn(v) - noWorkerAfterMs
	if slices.ContainsFunc(runs, func(task *state.Task) bool { return hadWorker(task, sinceMs) }) {
		return nil, nil
	}
	for _, task := range runs {
		if task == nil || max(task.CreatedMs, task.RetryMs) > sinceMs || !s.isStillWanted(v, task) {
			continue
		}
		active, err := anyTaskHadWorker(v, task, sinceMs)
		if err != nil || active {
			return nil, err
		}
		return []health.Problem{kindNoWorker.Problemf("maintenance is on, but no worker takes its runs: give the nodes a worker with --worker-memory-mb, or start floeberg worker")}, nil
	}
	return nil, nil
}

func hadWorker(task *state.Task, sinceMs uint64) bool {
	needsWorker := task.GetKind() == state.TaskKindMaintain || task.GetKind() == state.TaskKindMeasure
	finished := task.GetStatus() == state.TaskStatus_TASK_STATUS_DONE && task.GetFinishedMs() > sinceMs
	return needsWorker && (finished || task.GetLease().GetUntilMs() > sinceMs)
}

// anyTaskHadWorker reports whether any task has had a worker since sinceMs. It decodes only the tasks that were
// modified after the waiting task.
func anyTaskHadWorker(v *state.View, waiting *state.Task, sinceMs uint64) (found bool, failed error) {
	_, revision, _, err := v.Task(waiting.Id)
	if err != nil {
		return false, err
	}
	err = v.Scan(state.SpaceRange(state.SpaceTask), func(_ []byte, value state.Value) bool {
		if value.Revision <= revision {
			return true
		}
		task := &state.Task{}
		failed = state.Decode(value, task)
		found = hadWorker(task, sinceMs)
		return !found && failed == nil
	})
	return found, cmp.Or(err, failed)
}

// isStillWanted reports whether the table of a run exists and is maintained. Obsolete runs also remain queued until a
// worker ends them, but they need no warning.
func (s *Schedule) isStillWanted(v *state.View, task *state.Task) bool {
	input := &state.MaintenanceInput{}
	tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, task.Warehouse)
	if err != nil || state.Decode(state.Value{Data: task.Input}, input) != nil {
		return false
	}
	table, err := catalog.LocateTable(v, task.Warehouse, input.TableId, catalog.Identifier{Namespace: task.Namespace, Name: task.Name}.Path())
	if err != nil || table == nil || table.Dropped {
		return false
	}
	outline, err := metadata.ReadOutline(v, input.TableId, nil)
	if err != nil {
		return false
	}
	on, err := tx.IsMaintained(table.Name.Namespace, outline)
	return err == nil && on
}
