package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
)

// Run is the catalog's side of one attempt at a maintenance task. It follows its table through renames.
type Run struct {
	catalog *Catalog
	task    *state.Task
	input   *state.MaintenanceInput
	name    Identifier // as last seen
	jobs    []worker.Job
	// interrupted is true if a pause or a change of the schedule has stopped a job.
	interrupted bool
	// orphansDue is true if the recorded orphan files were due for deletion at the last load.
	orphansDue bool
}

// RunOf returns the run of a task of the kind "maintain".
func (c *Catalog) RunOf(task *state.Task) (*Run, error) {
	r := &Run{catalog: c, task: task, input: &state.MaintenanceInput{}, name: Identifier{task.Namespace, task.Name}}
	err := state.Decode(state.Value{Data: task.Input}, r.input)
	for _, job := range r.input.Jobs {
		r.jobs = append(r.jobs, worker.Job(job))
	}
	return r, err
}

// Jobs returns the jobs of the request, or after worker.OpBegin those that the schedule demands.
func (r *Run) Jobs() []worker.Job { return r.jobs }

// Do carries out a worker's call as far as it concerns the catalog. It only checks the files of a deletion. The order of
// worker.OpBegin has no store.
func (r *Run) Do(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	reply := &worker.Reply{}
	var err error
	switch c.Op {
	case worker.OpBegin:
		err = r.read(ctx, func(p *plan, m *maintained) (err error) { reply.Order, err = r.order(p, m); return err })
	case worker.OpLoad, worker.OpLoadUnused:
		reply.Table, err = r.load(ctx, c.Op == worker.OpLoadUnused)
	case worker.OpDelete:
		err = r.read(ctx, func(p *plan, m *maintained) error { return r.checkDeletion(p, m, c.Files) })
	case worker.OpCommit:
		reply.Conflict, err = r.commit(ctx, c.Snapshot)
	case worker.OpExpire:
		err = r.change(ctx, "", func(ctx context.Context, p *plan, m *maintained, t *iceberg.Table) (err error) {
			reply.Expired, err = p.expire(ctx, m, t)
			return err
		})
	case worker.OpForget:
		err = r.change(ctx, "maintain", func(_ context.Context, p *plan, m *maintained, _ *iceberg.Table) error {
			p.forgetExpired(m, c.ThroughMs)
			return nil
		})
	case worker.OpOrphans:
		err = r.change(ctx, "maintain", func(_ context.Context, p *plan, m *maintained, _ *iceberg.Table) error {
			return p.recordOrphans(m, c.Digests, r.orphansDue)
		})
	default:
		err = skip("this node does not know the operation %.40q; upgrade it", c.Op)
	}
	if err == nil {
		return reply, nil
	}
	refused, err := refusalOf(err)
	return &worker.Reply{Refused: refused}, err
}

// refusalOf returns the reason why a table is skipped, or an error after which the task is retried.
func refusalOf(err error) (string, error) {
	if errors.Is(err, iceberg.ErrCorrupt) {
		return "the table's metadata is damaged; run floeberg table verify", nil
	}
	switch ledger.KindOf(err) {
	case ledger.KindUnprocessable, ledger.KindInvalid, ledger.KindForbiddenLocation, ledger.KindTooLarge, ledger.KindUnsupported,
		ledger.KindNoSuchWarehouse, ledger.KindNoSuchTable, ledger.KindReadOnly:
		return ledger.MessageOf(err), nil
	}
	return "", err
}

func skip(format string, args ...any) error {
	return ledger.Refuse(ledger.KindUnprocessable, format, args...)
}

// find returns the run's table, unless it is dropped.
func (r *Run) find(p *plan) (*maintained, error) {
	o, err := locate(p.View, p.wh.Name, TableObject, r.input.TableId, r.name.path())
	if err != nil {
		return nil, err
	}
	if o == nil || o.dropped != nil {
		return nil, NoSuchTable(r.name)
	}
	r.name = o.path.Identifier()
	s, err := readScheduled(p.View, r.input.TableId)
	return &maintained{r.name, o.asTable(), s}, err
}

// read calls fn with the table in a state that is proven current.
func (r *Run) read(ctx context.Context, fn func(*plan, *maintained) error) error {
	v, wh, err := r.catalog.view(ctx, ledger.Read{}, r.task.Warehouse)
	if err != nil {
		return err
	}
	defer v.Close()
	p := r.catalog.trial(v, wh)
	m, err := r.find(p)
	if err != nil {
		return err
	}
	return fn(p, m)
}

// change changes the table or its records, if maintenance still may.
func (r *Run) change(ctx context.Context, queue string, attempt func(context.Context, *plan, *maintained, *iceberg.Table) error) error {
	ch := ledger.Change{Principal: r.task.Principal, PrincipalName: r.task.PrincipalName}
	_, err := tables.change(ctx, r.catalog, ch, r.task.Warehouse, r.name, queue, func(ctx context.Context, p *plan) error {
		m, err := r.find(p)
		if err != nil {
			return err
		}
		t, err := r.admit(p, m, true)
		if err != nil {
			return err
		}
		// A pause, a restore and the end of the table each make the plan fail.
		for _, key := range [][]byte{state.MaintenanceSettingsKey(), state.ClusterKey(), state.MaintenanceKey(m.id)} {
			if _, err := p.RequireUnchanged(key); err != nil {
				return err
			}
		}
		return attempt(ctx, p, m, t)
	})
	return err
}

// admit returns the table's metadata, or the reason why the run must not go on. A dry run may read what others may not change.
func (r *Run) admit(p *plan, m *maintained, changes bool) (*iceberg.Table, error) {
	if err := p.wh.CheckInside(m.name, m.table.record.Location); err != nil {
		return nil, err
	}
	t, err := p.cache.Table(p.View, m.table.record.Id, m.table.revision)
	switch {
	case err != nil:
		return nil, err
	case r.input.DryRun && changes:
		return nil, skip("a dry run changes nothing")
	case r.input.DryRun && !t.UsesEncryption():
		return t, nil
	}
	interruption, err := r.interruption(p, m)
	if err != nil {
		return nil, err
	}
	r.interrupted = r.interrupted || interruption != ""
	if reason := cmp.Or(interruption, p.exemption(m, t)); reason != "" {
		return nil, skip("%s", reason)
	}
	return t, nil
}

// interruption returns a reason if maintenance is paused, or if a job of a scheduled run has been switched off.
func (r *Run) interruption(p *plan, m *maintained) (string, error) {
	settings, err := readMaintenanceSettings(p.View)
	if err != nil {
		return "", err
	}
	if settings.paused != "" || !r.task.Scheduled {
		return settings.paused, nil
	}
	on, err := p.scheduledJobs(m)
	if err != nil {
		return "", err
	}
	for _, job := range r.jobs {
		if !slices.Contains(on, job) {
			return fmt.Sprintf("%s was switched off during the run", job), nil
		}
	}
	return "", nil
}

// order returns the jobs of the run. A scheduled run searches for orphan files only when that is due.
func (r *Run) order(p *plan, m *maintained) (*worker.Order, error) {
	order := &worker.Order{DryRun: r.input.DryRun, Force: r.input.Force, Engine: p.wh.MaintenanceEngine}
	if r.task.Scheduled {
		r.jobs = worker.AllJobs()
	}
	t, err := p.cache.Table(p.View, m.table.record.Id, m.table.revision)
	if err != nil {
		return nil, err
	}
	allowed, err := p.nearestProperty(m.name.Namespace, t, worker.PropAllowFilterChanges, "false")
	if err != nil {
		return nil, err
	}
	order.AllowFilterChanges = strings.EqualFold(strings.TrimSpace(allowed), "true")
	if r.task.Scheduled {
		due, err := p.dueTimes(m, t)
		if err != nil {
			return nil, err
		}
		r.jobs = slices.DeleteFunc(r.jobs, func(job worker.Job) bool {
			at, on := due[job]
			return !on || job == worker.Orphans && at > p.nowMs() && t.OwnsFiles()
		})
	}
	order.Jobs = slices.Clone(r.jobs)
	_, err = r.admit(p, m, false)
	return order, err
}

// soleFolders returns the folders in which maintenance reads, writes and deletes.
func (p *plan) soleFolders(m *maintained) ([]string, error) {
	rec := m.table.record
	switch shared, err := p.folders.IsShared(rec.Location, rec.Id); {
	case err != nil:
		return nil, err
	case shared:
		return nil, skip("another table has files in the table's location; floeberg cluster status names it")
	}
	own, err := p.folders.Own(rec)
	return own.Locations(), err
}

func (r *Run) load(ctx context.Context, withUnused bool) (out *worker.Table, err error) {
	var unused *unusedFiles
	err = r.read(ctx, func(p *plan, m *maintained) error {
		t, err := r.admit(p, m, false)
		if err != nil {
			return err
		}
		out = &worker.Table{
			Metadata: t.Document(), MetadataLocation: m.table.record.MetadataLocation, NowMs: int64(p.nowMs()), MetadataVersion: int(m.schedule.MetadataVersion),
		}
		if out.Folders, err = p.soleFolders(m); err != nil || !withUnused {
			return err
		}
		unused, err = readUnused(p.View, m.id)
		return err
	})
	if err == nil && withUnused { // The state is closed by now: a slow backup store must not hold it.
		unused.describe(out, r.catalog.deletable(ctx, unused, uint64(out.NowMs)), r.task.Scheduled)
		r.orphansDue = out.OrphansDue
	}
	return out, err
}

// checkDeletion refuses files that are not the table's alone, whatever a worker has concluded.
func (r *Run) checkDeletion(p *plan, m *maintained, files []string) error {
	if _, err := r.admit(p, m, true); err != nil {
		return err
	}
	folders, err := p.soleFolders(m)
	if err != nil {
		return err
	}
	current, _ := storage.CanonicalObject(m.table.record.MetadataLocation)
	for _, location := range files {
		if canonical, err := storage.CanonicalObject(location); err != nil || canonical != location || !worker.Inside(folders, location) || location == current {
			return skip("%q is not a file that maintenance may delete", usertext.Excerpt(location))
		}
	}
	return nil
}

// commit makes a snapshot that changes no rows the head of the main branch. conflict is true if it certainly was not applied.
func (r *Run) commit(ctx context.Context, snapshot []byte) (conflict bool, err error) {
	err = r.change(ctx, "", func(ctx context.Context, p *plan, m *maintained, t *iceberg.Table) error {
		requirements, updates, err := t.ReplaceCommit(ctx, snapshot)
		if err != nil {
			return metadata.Refusal(err)
		}
		_, err = p.commitTable(ctx, CommitTable{Identifier: m.name, Requirements: requirements, Updates: updates})
		return err
	})
	if ledger.KindOf(err) == ledger.KindCommitFailed {
		return true, nil
	}
	return false, err
}

// Finish records the results of a run, and schedules the next one.
func (r *Run) Finish(ctx context.Context, results []*state.JobResult) error {
	if r.input.DryRun {
		return nil
	}
	_, err := r.catalog.ledger.Transact(ctx, ledger.Change{}.On(state.MaintenanceKey(r.input.TableId)), func(_ context.Context, lp *ledger.Plan) error {
		p, err := r.catalog.plan(lp, r.task.Warehouse)
		if err != nil {
			return err
		}
		m, err := r.find(p)
		if err != nil {
			return err
		}
		p.Require(command.KeyPresent(m.table.key))
		m.schedule.Name = &state.KnownName{Warehouse: p.wh.Name, Path: m.name.path()}
		m.schedule.RanMs, m.schedule.Results = p.nowMs(), mergeResults(m.schedule.Results, results)
		// The reasons of jobs that are off no longer matter. nextRun deals with the error.
		if on, err := p.scheduledJobs(m); err == nil && r.task.Scheduled {
			m.schedule.Results = slices.DeleteFunc(m.schedule.Results, func(old *state.JobResult) bool { return !slices.Contains(on, worker.Job(old.Job)) })
		}
		next, err := p.nextRun(m, results, r.interrupted)
		return errors.Join(err, m.save(p.Plan, next))
	})
	if kind := ledger.KindOf(err); err == nil || kind == ledger.KindNoSuchTable || kind == ledger.KindNoSuchWarehouse {
		return nil
	}
	return fmt.Errorf("recording the result: %w", err)
}
