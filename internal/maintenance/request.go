package maintenance

import (
	"bytes"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Request is a request for a run.
type Request struct {
	catalog.Identifier
	// Parts lists the parts to run. If the list is empty, all parts run, including Retain if the table has a retention rule.
	Parts []worker.Part
	// If DryRun is set, the run changes nothing. Force overrides most of the safety guards, and Ignore lists individual guards to override. See
	// worker.Order for details.
	DryRun, Force bool
	Ignore        []string
	// Adopt confirms that no other catalog uses a registered table.
	Adopt bool
	// Rewrite requests a rewrite of all files with deleted rows or dropped columns.
	Rewrite bool
}

// Start creates a task for a maintenance run that a user has requested, regardless of the schedule.
func (s *Schedule) Start(ctx context.Context, ch ledger.Change, warehouse string, req Request) (*tasks.Info, error) {
	var task *state.Task
	res, err := s.Catalog.ChangeTable(ctx, ch, warehouse, req.Identifier, recordsQueue, func(_ context.Context, tx *catalog.Tx) error {
		task = &state.Task{Principal: ch.Principal, PrincipalName: ch.PrincipalName}
		err := s.planRequest(tx, req, task)
		tx.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_TaskId{TaskId: task.Id}}
		return err
	})
	if err != nil {
		return nil, catalog.WithoutConflict(req.Identifier, err)
	}
	if res.IdempotencyRecord != nil {
		task = &state.Task{Id: res.IdempotencyRecord.GetTaskId()}
	}
	return s.Tasks.Get(ctx, ledger.Read{}, tasks.IDOf(task))
}

// planRequest plans a run that a user has requested, and fills in task.
func (s *Schedule) planRequest(tx *catalog.Tx, req Request, task *state.Task) error {
	m, err := requestedTable(tx, req.Identifier)
	if err != nil {
		return err
	}
	if len(req.Parts) == 0 {
		req.Parts = worker.AllParts()
		if on, _ := m.scheduledParts(); slices.Contains(on, worker.Retain) { // If this fails, the run reports the error.
			req.Parts = slices.Insert(req.Parts, 0, worker.Retain)
		}
	}
	if req.Rewrite && !slices.Contains(req.Parts, worker.Compact) {
		return ledger.Refuse(ledger.KindInvalid, "A rewrite needs the part compact; add it to the parts")
	}
	input := &state.MaintenanceInput{DryRun: req.DryRun, Force: req.Force, Rewrite: req.Rewrite, Ignore: slices.Compact(slices.Sorted(slices.Values(req.Ignore)))}
	for _, part := range req.Parts {
		input.Jobs = append(input.Jobs, string(part))
	}
	if err := s.addRun(m, task, input); err != nil || req.DryRun {
		return err
	}
	settings, err := readSettings(tx.View)
	if err != nil {
		return err
	}
	if settings.paused != "" {
		return ledger.Refuse(ledger.KindUnprocessable, "Nothing was started: %s", settings.paused)
	}
	switch other, err := m.running(tx.View); {
	case err != nil:
		return err
	case other != nil:
		return ledger.Refuse(ledger.KindAlreadyExists, "Table %s is being maintained by task %s; wait for it or cancel it", req.Identifier, tasks.IDOf(other))
	}
	m.schedule.Name, m.schedule.TaskId = &state.KnownName{Warehouse: tx.Warehouse.Name, Path: req.Path()}, task.Id
	if req.Adopt {
		m.adopt()
	}
	if err := tx.MarkChanged(m.StoredTable); err != nil { // this run may omit some of the table's scheduled parts
		return err
	}
	return m.save(tx.Plan, m.schedule.DueMs)
}

// addRun fills in the task for a table's run, and adds it to the plan.
func (s *Schedule) addRun(m *maintained, task *state.Task, input *state.MaintenanceInput) (err error) {
	task.Kind, task.Warehouse, task.Namespace, task.Name = state.TaskKindMaintain, m.tx.Warehouse.Name, m.Name.Namespace, m.Name.Name
	input.TableId = m.id
	if task.Input, err = state.Encode(input); err != nil {
		return err
	}
	return s.Tasks.Add(m.tx.Plan, task)
}

// Task returns a task that Start has created. A task of another table is reported as not found.
func (s *Schedule) Task(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, task string) (*tasks.Info, error) {
	if err := catalog.CheckIdentifier(id); err != nil {
		return nil, err
	}
	var table *catalog.StoredTable
	err := readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) (err error) {
		table, err = tx.Table(id)
		warehouse = tx.Warehouse.Name
		return err
	})
	if err != nil {
		return nil, err
	}
	info, err := s.Tasks.Get(ctx, read, task)
	if err != nil {
		return nil, err
	}
	input := &state.MaintenanceInput{}
	if info.Kind != state.TaskKindMaintain || info.Warehouse != warehouse || state.Decode(state.Value{Data: info.Input}, input) != nil || !bytes.Equal(input.TableId, table.Record.Id) {
		return nil, ledger.Refuse(ledger.KindNoSuchTask, "Task does not exist: %s", usertext.Excerpt(task))
	}
	return info, nil
}
