package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// measureTimeSlice limits how long a measurement occupies a worker without a break. After that time, the measurement gives way to
	// maintenance runs that are waiting for the worker.
	measureTimeSlice = 5 * time.Second
)

// MeasureKind returns the kind of task that measures the tables of a warehouse or of a namespace.
func (m Maintain) MeasureKind() tasks.Kind {
	m.search = newSearch(m.Catalog, m.Ledger)
	return tasks.Kind{Name: state.TaskKindMeasure, Run: m.measure, Takes: m.Workers.takes}
}

// measurement is one attempt at a task of MeasureKind. It measures each table by a dry run with no maintenance parts
// enabled. One worker handles many tables.
type measurement struct {
	attempt *tasks.Attempt
	access  *Access
	// left has the tables that wait for a worker. lanes has the tables that the running worker measures, by the numbers of its lanes.
	left  []measured
	lanes map[int]measured
	total int
	// begun is the time at which the running worker has asked for its order.
	begun time.Time
}

// measured is one of the tables that a measurement covers.
type measured struct {
	*run
	dropped bool
	// alone is true if a worker has died while it measured this table together with others.
	alone bool
}

func (m Maintain) measure(ctx context.Context, attempt *tasks.Attempt) error {
	s := &measurement{attempt: attempt, lanes: map[int]measured{}}
	err := readIn(ctx, m.Ledger, m.Catalog, ledger.Read{}, attempt.Task.Warehouse, func(tx *catalog.Tx) error { return s.findTables(m, tx) })
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return nil
	}
	if err == nil {
		s.access, err = m.Stores(ctx, attempt.Task.Warehouse)
	}
	for err == nil && len(s.left) > 0 {
		err = s.startWorker(ctx, m.Workers)
	}
	if err == nil && len(attempt.Task.Namespace) == 0 {
		return m.measureUnowned(ctx, attempt, s.access)
	}
	return err
}

// findTables collects the tables to measure, except those that an earlier attempt has measured.
func (s *measurement) findTables(m Maintain, tx *catalog.Tx) error {
	return tx.EachTable(s.attempt.Task.Namespace, func(t *catalog.StoredTable, _ *catalog.Dropped) error {
		table, err := readScheduled(tx.View, t.Record.Id)
		if err != nil {
			return err
		}
		s.total++
		if usage := table.schedule.Usage; usage.GetForecast() == nil || usage.MeasuredMs <= s.attempt.Task.CreatedMs {
			input := &state.MaintenanceInput{TableId: t.Record.Id, DryRun: true}
			r := &run{Maintain: m, attempt: s.attempt, input: input, name: t.Name, measuresOnly: true}
			s.left = append(s.left, measured{run: r, dropped: t.Dropped})
		}
		return nil
	})
}

// startWorker runs a worker until it exits.
func (s *measurement) startWorker(ctx context.Context, workers *Workers) error {
	remote := s.doRemote
	if s.access.OwnCredentials {
		remote = nil
	}
	s.assign(0)
	err := workers.work(ctx, s.do, remote)
	switch {
	case errors.Is(err, worker.ErrDied):
		return s.afterDeath(ctx, err)
	case err == nil && len(s.lanes) > 0:
		return errors.New("the worker can't measure tables; upgrade floeberg worker")
	}
	return err
}

// assign gives the next table to a lane.
func (s *measurement) assign(lane int) {
	s.left[0].access = s.access
	s.lanes[lane], s.left = s.left[0], s.left[1:]
}

// afterDeath handles the tables of a worker that has died. A single table gets the cause as its problem. Several tables are measured again,
// one at a time, because any of them can be the cause, or they may only have needed too much memory together.
func (s *measurement) afterDeath(ctx context.Context, cause error) error {
	for lane, table := range s.lanes {
		if len(s.lanes) == 1 {
			return s.accept(ctx, lane, &state.TableUsage{Problem: cause.Error()})
		}
		table.alone = true
		s.left = slices.Insert(s.left, 0, table)
	}
	clear(s.lanes)
	return nil
}

func (s *measurement) doRemote(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	reply, err := s.do(ctx, c)
	if err == nil && reply.Order != nil {
		reply.Order.Storage = reply.Order.Storage.WithoutCredentials()
	}
	return reply, err
}

// do implements worker.Node.
func (s *measurement) do(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	table, assigned := s.lanes[c.Lane]
	switch {
	case !assigned:
		return nil, errors.New("the worker has gone on after its last table")
	case c.Op == worker.OpBegin:
		s.begun = time.Now()
		s.showProgress()
		return &worker.Reply{Order: &worker.Order{DryRun: true, Measure: true, Forecast: true, Root: s.access.Root, Storage: s.access.Config}}, nil
	case c.Op == worker.OpStep:
		return &worker.Reply{}, nil
	case c.Op == worker.OpLane:
		if table.alone || len(s.left) == 0 {
			return &worker.Reply{}, nil
		}
		lane := slices.Max(slices.Collect(maps.Keys(s.lanes))) + 1
		s.assign(lane)
		return &worker.Reply{Lane: lane}, nil
	case c.Op == worker.OpUsage:
		if err := s.accept(ctx, c.Lane, c.Usage); err != nil {
			return nil, err
		}
		more := len(s.left) > 0 && s.left[0].alone == table.alone && time.Since(s.begun) <= measureTimeSlice
		if more {
			s.assign(c.Lane)
		}
		return &worker.Reply{More: more}, nil
	}
	reply, err := table.do(ctx, c)
	if err == nil && reply.Table != nil {
		reply.Table.Dropped = table.dropped
	}
	return reply, err
}

// accept stores the result of the table in a lane, and frees the lane.
func (s *measurement) accept(ctx context.Context, lane int, usage *state.TableUsage) error {
	if err := s.lanes[lane].saveUsage(ctx, usage); err != nil {
		return err
	}
	delete(s.lanes, lane)
	s.showProgress()
	return nil
}

func (s *measurement) showProgress() {
	s.attempt.Progress(func(p *state.TaskProgress) {
		p.Step = fmt.Sprintf("measured %d of %d tables", s.total-len(s.left)-len(s.lanes), s.total)
	})
}

// saveUsage stores a worker's measurement, even in a read-only warehouse. A failed measurement keeps the earlier statistics.
func (r *run) saveUsage(ctx context.Context, usage *state.TableUsage) error {
	if usage == nil || r.interrupted {
		return nil
	}
	err := r.attempt.Guard(ctx, func(ctx context.Context) error {
		_, err := r.Ledger.Transact(ctx, ledger.Change{}.On(state.MaintenanceKey(r.input.TableId)), func(_ context.Context, p *ledger.Plan) error {
			tx, err := r.Catalog.Begin(p, r.attempt.Task.Warehouse)
			if err != nil {
				return err
			}
			m, err := r.find(tx)
			if err != nil {
				return err
			}
			p.Require(command.KeyPresent(m.Key))
			return m.setUsage(usage)
		})
		return err
	})
	_, err = refusalOf(err) // ignore a table that was removed meanwhile
	return err
}

func (m *maintained) setUsage(usage *state.TableUsage) error {
	if usage.Problem != "" {
		problem := tasks.Shorten(usage.Problem, maxMessageBytes)
		usage = cmp.Or(m.schedule.Usage, &state.TableUsage{})
		usage.Problem, usage.Forecast = problem, nil
	}
	if usage.Forecast != nil {
		if err := m.completeForecast(usage.Forecast); err != nil {
			return err
		}
	}
	if m.Dropped {
		if err := m.setRemainingBytes(usage.LiveBytes + usage.HeldBytes + usage.WaitingBytes); err != nil {
			return err
		}
	}
	m.schedule.Name, m.schedule.Usage = &state.KnownName{Warehouse: m.tx.Warehouse.Name, Path: m.Name.Path()}, usage
	return m.save(m.tx.Plan, m.schedule.DueMs)
}

// setRemainingBytes corrects the size of a dropped table. The size in the tombstone may be missing, because not every
// snapshot summary reports one.
func (m *maintained) setRemainingBytes(size int64) error {
	tombstone, revision, err := m.tx.View.Tombstone(m.tx.Warehouse.Name, m.id)
	if tombstone == nil || size == 0 || tombstone.Bytes == size {
		return err
	}
	key := state.TombstoneKey(m.tx.Warehouse.Name, m.id)
	tombstone.Bytes = size
	m.tx.Require(command.KeyUnchanged(key, revision))
	return m.tx.Put(key, tombstone)
}

// completeForecast adds to a worker's forecast the facts that only the node knows: the table's maintenance setting, and the reasons
// to skip the table.
func (m *maintained) completeForecast(f *state.Forecast) error {
	t, err := m.metadata()
	if err != nil {
		return err
	}
	setting, err := m.tx.NearestProperty(m.Name.Namespace, t, catalog.PropMaintenance, "")
	if t.NextSnapshotOrdinal() == 0 { // The schedule leaves out a table that has never had a snapshot.
		setting = "off"
	}
	if m.exemption(t) != nil {
		f.WrittenBytes = 0
	}
	exemption, _ := refusalOf(m.refusal(t, true))
	f.Setting = tasks.Shorten(setting, maxMessageBytes)
	f.ExpireSkipped = tasks.Shorten(cmp.Or(exemption, f.ExpireSkipped), maxMessageBytes)
	f.OrphansSkipped = tasks.Shorten(cmp.Or(exemption, f.OrphansSkipped), maxMessageBytes)
	return err
}
