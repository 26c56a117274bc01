package catalog

import (
	"bytes"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maintenancePrincipal is the author of scheduled runs and of their commits.
const maintenancePrincipal = "maintenance"

// maintained is a table with its maintenance record.
type maintained struct {
	name  Identifier
	table *tableEntry
	*scheduled
}

// scheduled is a table's maintenance record in one state. Its revision is 0 if the table has none yet.
type scheduled struct {
	id       []byte
	schedule *state.TableMaintenance
	revision uint64
}

func readScheduled(v *state.View, id []byte) (*scheduled, error) {
	rec, revision, err := v.TableMaintenance(id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return &scheduled{id, rec, revision}, nil
}

// save writes the record with the time of the next run. A dueMs of 0 schedules no run.
func (s *scheduled) save(p *ledger.Plan, dueMs uint64) error {
	if s.schedule.DueMs != dueMs {
		if s.schedule.DueMs != 0 {
			p.Write(command.DeleteKey(state.MaintenanceDueKey(s.schedule.DueMs, s.id)))
		}
		if s.schedule.DueMs = dueMs; dueMs != 0 {
			p.Write(command.PutValue(state.MaintenanceDueKey(dueMs, s.id), nil))
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(s.id), s.revision))
	return p.Put(state.MaintenanceKey(s.id), s.schedule)
}

// running returns the unfinished task of the table, or nil.
func (s *scheduled) running(v *state.View) (*state.Task, error) {
	task, _, ok, err := v.Task(s.schedule.TaskId)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok || task.FinishedMs != 0 {
		return nil, nil
	}
	return task, nil
}

// forgetMaintenance deletes the maintenance records of a table that ends. A purge needs its unused files, and deletes
// their records itself.
func (p *plan) forgetMaintenance(tableID []byte, purged bool) error {
	s, err := readScheduled(p.View, tableID)
	if err != nil || s.revision == 0 {
		return err
	}
	p.Write(command.DeleteKey(state.MaintenanceKey(tableID)), command.DeleteKey(state.MaintenanceDueKey(s.schedule.DueMs, tableID)), command.DeleteKey(state.TableChangedKey(tableID)))
	if unused := state.UnusedFilesOf(tableID); !purged {
		p.Write(command.DeleteKeys(unused.Start, unused.End))
	}
	return nil
}

// MaintainTable is a request for a run.
type MaintainTable struct {
	Identifier
	// Jobs are all jobs if it is empty.
	Jobs []worker.Job
	// DryRun and Force are those of worker.Order.
	DryRun, Force bool
	// Adopt confirms that no other catalog uses a registered table.
	Adopt bool
}

// MaintainTable creates the task of a run, whatever the schedule is.
func (c *Catalog) MaintainTable(ctx context.Context, ch ledger.Change, warehouse string, req MaintainTable) (*tasks.Info, error) {
	input := &state.MaintenanceInput{DryRun: req.DryRun, Force: req.Force}
	if len(req.Jobs) == 0 {
		req.Jobs = worker.AllJobs()
	}
	for _, job := range req.Jobs {
		input.Jobs = append(input.Jobs, string(job))
	}
	var id []byte
	res, err := tables.change(ctx, c, ch, warehouse, req.Identifier, "maintain", func(_ context.Context, p *plan) (err error) {
		id, err = p.maintain(req, input)
		p.Answer = &state.Answer{Outcome: &state.Answer_TaskId{TaskId: id}}
		return err
	})
	if err != nil {
		return nil, withoutConflict(req.Identifier, err)
	}
	if res.Answer != nil {
		id = res.Answer.GetTaskId()
	}
	return c.opts.Tasks.Get(ctx, ledger.Read{}, idText(id))
}

// maintain plans a run on request, and returns the id of its task.
func (p *plan) maintain(req MaintainTable, input *state.MaintenanceInput) ([]byte, error) {
	if err := requireMaintenance(p.View); err != nil {
		return nil, err
	}
	e, err := tables.find(p.View, p.wh.Name, req.Identifier)
	if err != nil {
		return nil, err
	}
	p.Require(command.KeyPresent(e.key))
	s, err := readScheduled(p.View, e.record.Id)
	if err != nil {
		return nil, err
	}
	input.TableId = e.record.Id
	task := &state.Task{Principal: p.principal, PrincipalName: p.principalName, Warehouse: p.wh.Name, Namespace: req.Namespace, Name: req.Name}
	if err := p.addRun(task, input); err != nil || req.DryRun {
		return task.Id, err
	}
	settings, err := readMaintenanceSettings(p.View)
	if err != nil {
		return nil, err
	}
	if settings.paused != "" {
		return nil, ledger.Refuse(ledger.KindUnprocessable, "Nothing was started: %s", settings.paused)
	}
	switch other, err := s.running(p.View); {
	case err != nil:
		return nil, err
	case other != nil:
		return nil, ledger.Refuse(ledger.KindAlreadyExists, "Table %s is being maintained by task %s; wait for it or cancel it", req.Identifier, idText(other.Id))
	}
	s.schedule.Name, s.schedule.TaskId = &state.KnownName{Warehouse: p.wh.Name, Path: req.path()}, task.Id
	if req.Adopt {
		s.schedule.Adopted = true
		s.schedule.Results = slices.DeleteFunc(s.schedule.Results, func(r *state.JobResult) bool { return r.Message == notAdopted })
	}
	if err := p.markStored(req.Identifier, s.id); err != nil { // the run may have only some of the table's jobs
		return nil, err
	}
	return task.Id, s.save(p.Plan, s.schedule.DueMs)
}

// addRun completes the task of a run and adds it to the plan.
func (p *plan) addRun(task *state.Task, input *state.MaintenanceInput) (err error) {
	task.Kind = state.TaskKindMaintain
	if task.Input, err = state.Encode(input); err != nil {
		return err
	}
	return p.tasks.Add(p.Plan, task)
}

// MaintenanceTask returns a task of MaintainTable. Those of other tables do not exist for the caller.
func (c *Catalog) MaintenanceTask(ctx context.Context, read ledger.Read, warehouse string, id Identifier, task string) (*tasks.Info, error) {
	wh, e, _, err := tables.lookup(ctx, c, read, warehouse, id)
	if err != nil {
		return nil, err
	}
	info, err := c.opts.Tasks.Get(ctx, read, task)
	if err != nil {
		return nil, err
	}
	input := &state.MaintenanceInput{}
	if info.Kind != state.TaskKindMaintain || info.Warehouse != wh.Name || state.Decode(state.Value{Data: info.Input}, input) != nil || !bytes.Equal(input.TableId, e.record.Id) {
		return nil, ledger.Refuse(ledger.KindNoSuchTask, "Task does not exist: %s", usertext.Excerpt(task))
	}
	return info, nil
}

// mergeResults replaces the results of some jobs.
func mergeResults(earlier, results []*state.JobResult) []*state.JobResult {
	return append(slices.DeleteFunc(earlier, func(old *state.JobResult) bool {
		return slices.ContainsFunc(results, func(r *state.JobResult) bool { return r.Job == old.Job })
	}), results...)
}
