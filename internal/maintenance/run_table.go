package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// refusalOf checks whether err is only a reason to skip the table. If so, it returns that reason as text, and a nil error. It returns any
// other error unchanged.
func refusalOf(err error) (string, error) {
	if errors.Is(err, formaterr.ErrCorrupt) {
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

// find returns the run's table, unless it is dropped. It follows the table through renames.
func (r *run) find(tx *catalog.Tx) (*maintained, error) {
	stored, err := catalog.LocateTable(tx.View, tx.Warehouse.Name, r.input.TableId, r.name.Path())
	if err != nil {
		return nil, err
	}
	if stored == nil || stored.Dropped && !r.measuresOnly {
		return nil, catalog.NoSuchTable(r.name)
	}
	r.name = stored.Name
	s, err := readScheduled(tx.View, r.input.TableId)
	return &maintained{tx, stored, s}, err
}

// read calls fn with the table from a linearizable read.
func (r *run) read(ctx context.Context, fn func(*maintained) error) error {
	return readIn(ctx, r.Ledger, r.Catalog, ledger.Read{}, r.attempt.Task.Warehouse, func(tx *catalog.Tx) error {
		m, err := r.find(tx)
		if err != nil {
			return err
		}
		return fn(m)
	})
}

// Maintenance commits use commitQueue, the same queue as clients' commits. Changes of only the maintenance records use
// recordsQueue, so that they don't wait behind commits.
const commitQueue, recordsQueue = "", "maintain"

// changeTable calls announce, and then commits a change to the table while holding the task's lease.
func (r *run) changeTable(ctx context.Context, plan func(context.Context, *maintained, *iceberg.Table) error) error {
	if err := r.announce(ctx); err != nil {
		return err
	}
	return r.attempt.Guard(ctx, func(ctx context.Context) error { return r.change(ctx, commitQueue, plan) })
}

// changeRecords changes only the table's maintenance records, under the lease.
func (r *run) changeRecords(ctx context.Context, plan func(*maintained) error) error {
	return r.attempt.Guard(ctx, func(ctx context.Context) error {
		return r.change(ctx, recordsQueue, func(_ context.Context, m *maintained, _ *iceberg.Table) error { return plan(m) })
	})
}

// change applies a change to the table or its maintenance records, after checking that maintenance is still allowed.
func (r *run) change(ctx context.Context, queue string, plan func(context.Context, *maintained, *iceberg.Table) error) error {
	ch := ledger.Change{Principal: r.attempt.Task.Principal, PrincipalName: r.attempt.Task.PrincipalName}
	_, err := r.Catalog.ChangeTable(ctx, ch, r.attempt.Task.Warehouse, r.name, queue, func(ctx context.Context, tx *catalog.Tx) error {
		m, err := r.find(tx)
		if err != nil {
			return err
		}
		t, err := r.admit(m, true)
		if err != nil {
			return err
		}
		// Reject the transaction if any of these events happens in the meantime: maintenance is paused, a backup is restored, the table is marked
		// as damaged, or the table is removed.
		for _, key := range [][]byte{state.MaintenanceSettingsKey(), state.ClusterKey(), state.TableProblemKey(state.ProblemDamaged, m.id), state.MaintenanceKey(m.id)} {
			if _, err := m.tx.RequireUnchanged(key); err != nil {
				return err
			}
		}
		return plan(ctx, m, t)
	})
	return err
}

// admit checks that the run may continue, and returns the table's metadata. If the caller is about to modify the table or delete files, it
// must pass changes=true. A dry run may also read a table that a real run would have to skip.
func (r *run) admit(m *maintained, changes bool) (*iceberg.Table, error) {
	if err := m.tx.Warehouse.CheckInside(m.Name, m.Record.Location); err != nil {
		return nil, err
	}
	t, err := m.metadata()
	switch {
	case err != nil:
		return nil, err
	case r.input.DryRun && changes:
		return nil, skip("a dry run changes nothing")
	}
	refusal := m.refusal(t, len(r.order.Parts) > 0 && r.order.Parts[0].IsCleanup())
	if r.input.DryRun && r.readsDespite(refusal, t) {
		return t, nil
	}
	interruption, err := r.interruption(m)
	if err != nil {
		return nil, err
	}
	if interruption != "" {
		r.interrupted = true
		return nil, skip("%s", interruption)
	}
	return t, refusal
}

// readsDespite reports whether a dry run reads a table in spite of a refusal. Kafka's table is only measured, because no real run would follow.
func (r *run) readsDespite(refusal error, t *iceberg.Table) bool {
	if t.UsesEncryption() || refusalCode(refusal) == string(deletion.Damaged) {
		return false
	}
	return r.measuresOnly || !t.HasKafkaSegments()
}

// interruption returns a reason if maintenance is paused, or if a part of a scheduled run has been switched off.
func (r *run) interruption(m *maintained) (string, error) {
	settings, err := readSettings(m.tx.View)
	if err != nil {
		return "", err
	}
	if settings.paused != "" || !r.attempt.Task.Scheduled {
		return settings.paused, nil
	}
	on, err := m.scheduledParts()
	if err != nil {
		return "", err
	}
	for _, part := range r.parts {
		if !slices.Contains(on, part) {
			return fmt.Sprintf("%s was switched off during the run", part), nil
		}
	}
	return "", nil
}

// prepare sets the run's parts, and the worker.Order for its workers. A scheduled run searches for orphan files or expired rows
// only when that search is due.
func (r *run) prepare(m *maintained) error {
	r.order = worker.Order{DryRun: r.input.DryRun, Force: r.input.Force, Ignore: r.input.Ignore, Engine: m.tx.Warehouse.MaintenanceEngine}
	r.order.MergeAdded = !r.attempt.Task.Scheduled
	if r.attempt.Task.Scheduled {
		r.parts = worker.AllParts()
	}
	t, err := m.metadata()
	if err != nil {
		return err
	}
	r.unadopted = r.input.DryRun && refusalCode(m.exemption(t)) == string(deletion.NotAdopted)
	allowed, err := m.tx.NearestProperty(m.Name.Namespace, t, worker.PropAllowFilterChanges, "")
	if err != nil {
		return err
	}
	r.order.AllowFilterChanges = strings.EqualFold(strings.TrimSpace(allowed), "true")
	r.order.KeepFilters = allowed != "" && !r.order.AllowFilterChanges
	if r.attempt.Task.Scheduled {
		due, err := m.dueTimes(t)
		if err != nil {
			return err
		}
		r.parts = slices.DeleteFunc(r.parts, func(part worker.Part) bool {
			at, on := due[part]
			return !on || part == worker.Orphans && at > m.tx.NowMs() && t.OwnsFiles()
		})
		if at, on := due[worker.Retain]; on && at <= m.tx.NowMs() {
			r.parts = slices.Insert(r.parts, 0, worker.Retain)
		}
		unused, err := readUnused(m.tx.View, m.id)
		if err != nil {
			return err
		}
		r.avoidJobs(m, unused.clusterSettings)
		r.order.Brief = r.isBrief(m, unused, due[worker.Expire])
	}
	r.prepareErasure(m, t)
	if rule, err := m.retention(t); err == nil && slices.Contains(r.withoutResult(r.parts), worker.Retain) { // If this fails, the part reports the error.
		r.order.Retention, rule.order.Scheduled = rule.order, r.attempt.Task.Scheduled
	}
	r.order.Measure = !r.input.DryRun && !r.order.Brief
	_, err = r.admit(m, false)
	return err
}

// finish records the results of a run, and schedules the next one.
func (r *run) finish(ctx context.Context) error {
	if r.input.DryRun {
		return nil
	}
	_, err := r.Ledger.Transact(ctx, ledger.Change{}.On(state.MaintenanceKey(r.input.TableId)), func(_ context.Context, p *ledger.Plan) error {
		tx, err := r.Catalog.Begin(p, r.attempt.Task.Warehouse)
		if err != nil {
			return err
		}
		m, err := r.find(tx)
		if err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(state.WarehouseKey(tx.Warehouse.Name), tx.Warehouse.Revision), command.KeyPresent(m.Key))
		m.schedule.Name = &state.KnownName{Warehouse: m.tx.Warehouse.Name, Path: m.Name.Path()}
		m.schedule.RanMs, m.schedule.Results = m.tx.NowMs(), mergeResults(m.schedule.Results, r.results)
		// Drop the old results of parts that are now switched off. If scheduledParts fails, nextRun handles the error.
		if on, err := m.scheduledParts(); err == nil && r.attempt.Task.Scheduled {
			m.schedule.Results = slices.DeleteFunc(m.schedule.Results, func(old *state.JobResult) bool { return !slices.Contains(on, worker.Part(old.Job)) })
		}
		r.recordPostponed(m)
		r.finishErasure(m)
		r.finishRetention(m)
		next, err := m.nextRun(r.results, r.interrupted, r.order.Brief)
		return errors.Join(err, m.save(m.tx.Plan, next))
	})
	if kind := ledger.KindOf(err); err == nil || kind == ledger.KindNoSuchTable || kind == ledger.KindNoSuchWarehouse {
		return nil
	}
	return fmt.Errorf("recording the result: %w", err)
}

// mergeResults combines new results with earlier ones. A new result replaces the earlier result of the same part.
func mergeResults(earlier, results []*state.JobResult) []*state.JobResult {
	return append(slices.DeleteFunc(earlier, func(old *state.JobResult) bool {
		return slices.ContainsFunc(results, func(r *state.JobResult) bool { return r.Job == old.Job })
	}), results...)
}
