package maintenance

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxMessageBytes bounds the message of a result and of a step. They are stored.
const maxMessageBytes = 1500

// Run is the catalog's side of a run.
type Run interface {
	// Do carries out a worker's call as far as it concerns the catalog.
	Do(ctx context.Context, c *worker.Call) (*worker.Reply, error)
	// Jobs returns the jobs that a refusal of worker.OpBegin is about.
	Jobs() []worker.Job
	// HandOver calls compact, and adds to a result what that has replaced. It returns a reason if it must not.
	HandOver(ctx context.Context, result *state.JobResult, compact func(engine.Table)) (refused string, err error)
	// Finish records the results, and schedules the next run.
	Finish(ctx context.Context, results []*state.JobResult) error
}

// Access holds a warehouse's open store, and the settings with which a worker opens the same store.
type Access struct {
	Store  Store
	Root   string
	Config storage.Config
	// OwnCredentials is true if the warehouse does not use the nodes' credentials. Its owner has chosen the endpoint then, so a
	// remote worker must not send its own there.
	OwnCredentials bool
}

// Maintain runs the maintenance jobs of a table: a worker decides, and this node commits and deletes.
type Maintain struct {
	// Runs returns the run of a task. Required.
	Runs func(*state.Task) (Run, error)
	// Stores returns the store of a warehouse. Required.
	Stores func(ctx context.Context, warehouse string) (*Access, error)
	// Workers are those of this node. Required.
	Workers *Workers
	// EngineSecret is the token or password for the warehouses' engines. Optional.
	EngineSecret string
	// Announce records that a job is about to change a table or delete files. It must not if that fails. ended gets the
	// job's result. Optional.
	Announce func(context.Context, *state.Task) (ended func(*state.JobResult), err error)
	// Ended is called with each result, and Deleted with the number of files after each deletion. Optional.
	Ended   func(*state.JobResult)
	Deleted func(n int)
}

// Kind returns the kind of task.
func (m Maintain) Kind() tasks.Kind {
	return tasks.Kind{Name: state.TaskKindMaintain, Run: m.run, Takes: m.Workers.takes}
}

// attempt is the state of one attempt at a task.
type attempt struct {
	Maintain
	job    *tasks.Job
	run    Run
	access *Access
	// order has the jobs without a result.
	order   worker.Order
	results []*state.JobResult
	// forEngine is the result of a compaction that the engine is to complete.
	forEngine *state.JobResult
	// announced gets the result of the next job. It is nil until that job is announced.
	announced func(*state.JobResult)
}

func (m Maintain) run(ctx context.Context, job *tasks.Job) (err error) {
	a := &attempt{Maintain: m, job: job}
	if a.run, err = m.Runs(job.Task); err != nil {
		return err
	}
	job.Progress(func(p *state.TaskProgress) { // The jobs that an earlier attempt has done are not repeated.
		p.Results = slices.DeleteFunc(p.Results, func(r *state.JobResult) bool { return r.Outcome != worker.Done })
		a.results = slices.Clone(p.Results)
	})
	begun, err := a.run.Do(ctx, &worker.Call{Op: worker.OpBegin})
	if err != nil {
		return err
	}
	if begun.Refused != "" {
		for _, name := range a.withoutResult(a.run.Jobs()) {
			a.end(&state.JobResult{Job: string(name), Outcome: worker.Skipped, Message: begun.Refused})
		}
	} else if err := a.work(ctx, begun.Order); err != nil {
		if a.announced != nil {
			a.announced(&state.JobResult{Job: string(a.order.Jobs[0]), Outcome: worker.Failed, Message: tasks.Shorten(err.Error(), maxMessageBytes)})
		}
		return err
	}
	return job.Guard(ctx, func(ctx context.Context) error { return a.run.Finish(ctx, a.results) })
}

func (a *attempt) withoutResult(jobs []worker.Job) []worker.Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(job worker.Job) bool {
		return slices.ContainsFunc(a.results, func(r *state.JobResult) bool { return r.Job == string(job) })
	})
}

// work has workers do the jobs of an order. The death of one fails its job, and the next worker does the others.
func (a *attempt) work(ctx context.Context, order *worker.Order) (err error) {
	a.order = *order
	if a.order.Jobs = a.withoutResult(order.Jobs); len(a.order.Jobs) == 0 {
		return nil
	}
	if a.access, err = a.Stores(ctx, a.job.Task.Warehouse); err != nil {
		return err
	}
	a.order.Root, a.order.Storage = a.access.Root, a.access.Config
	for len(a.order.Jobs) > 0 {
		if err := a.startWorker(ctx); err != nil {
			return err
		}
	}
	return nil
}

// mayHandOver reports whether the next job may go to an engine. Its worker gets no other job then.
func (a *attempt) mayHandOver() bool {
	return a.order.Engine != "" && a.order.Jobs[0] == worker.Compact
}

// startWorker returns when a worker has ended, and at least one more job has a result.
func (a *attempt) startWorker(ctx context.Context) error {
	remote, left, mayHandOver := a.doRemote, len(a.order.Jobs), a.mayHandOver()
	if a.access.OwnCredentials {
		remote = nil
	}
	err := a.Workers.work(ctx, a.do, remote)
	if err != nil && !errors.Is(err, worker.ErrDied) {
		return err
	}
	if len(a.order.Jobs) == 0 || mayHandOver && len(a.order.Jobs) < left {
		return nil
	}
	result := cmp.Or(a.forEngine, &state.JobResult{Job: string(a.order.Jobs[0]), Outcome: worker.Failed, Message: cmp.Or(err, worker.ErrDied).Error()})
	if mayHandOver && (a.forEngine != nil || worker.OutOfMemory(err)) {
		if err := a.handOver(ctx, result); err != nil {
			return err
		}
	}
	a.forEngine = nil
	a.end(result)
	return nil
}

// doRemote implements worker.Node for a worker on another machine.
func (a *attempt) doRemote(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	reply, err := a.do(ctx, c)
	if err == nil && reply.Order != nil {
		reply.Order.Storage = reply.Order.Storage.WithoutCredentials()
		a.job.Logger.Info("a remote worker has taken the run")
	}
	return reply, err
}

// do implements worker.Node.
func (a *attempt) do(ctx context.Context, c *worker.Call) (reply *worker.Reply, err error) {
	switch c.Op {
	case worker.OpBegin:
		order := a.order
		if order.Jobs = slices.Clone(order.Jobs); len(order.Jobs) > 0 && a.mayHandOver() {
			order.Jobs = order.Jobs[:1]
		}
		return &worker.Reply{Order: &order}, nil
	case worker.OpStep:
		a.job.Progress(func(p *state.TaskProgress) { p.Step = tasks.Shorten(c.Step, maxMessageBytes) })
		return &worker.Reply{}, nil
	case worker.OpResult:
		if len(a.order.Jobs) == 0 || c.Result.GetJob() != string(a.order.Jobs[0]) {
			return nil, errors.New("the worker has sent the result of another job")
		}
		a.accept(c)
		return &worker.Reply{}, nil
	case worker.OpCommit, worker.OpExpire, worker.OpDelete:
		if err := a.announce(ctx); err != nil {
			return nil, err
		}
	}
	err = a.job.Guard(ctx, func(ctx context.Context) (err error) { reply, err = a.run.Do(ctx, c); return err })
	if err != nil || reply.Refused != "" || c.Op != worker.OpDelete {
		return reply, err
	}
	files := &deleter{job: a.job, store: a.access.Store, waiting: [][]string{c.Files}, deleted: a.Deleted}
	if err = files.flush(ctx); errors.Is(err, storage.ErrDenied) {
		return &worker.Reply{Refused: err.Error()}, nil
	}
	return reply, err
}

// announce precedes each change of the next job.
func (a *attempt) announce(ctx context.Context) (err error) {
	if len(a.order.Jobs) == 0 {
		return errors.New("the worker has gone on after its last job")
	}
	if a.Announce != nil && a.announced == nil {
		a.announced, err = a.Announce(ctx, a.job.Task)
	}
	return err
}

// accept takes a worker's result of the next job.
func (a *attempt) accept(c *worker.Call) {
	switch {
	case c.HandOver && a.mayHandOver():
		a.forEngine = c.Result
		return
	case c.HandOver:
		c.Result.Message += "; warehouse update --maintenance-engine lets Spark or Trino compact it"
	}
	a.end(c.Result)
}

// end records the result of the next job.
func (a *attempt) end(result *state.JobResult) {
	result.Message = tasks.Shorten(result.Message, maxMessageBytes)
	a.results = append(a.results, result)
	a.order.Jobs = a.withoutResult(a.order.Jobs)
	a.job.Progress(func(p *state.TaskProgress) { p.Step, p.Results = "", slices.Clone(a.results) })
	log := a.job.Logger.Info
	if result.Outcome != worker.Done {
		log = a.job.Logger.Warn
	}
	log("maintenance job ended", "warehouse", a.job.Task.Warehouse, "namespace", a.job.Task.Namespace, "table", a.job.Task.Name,
		"job", result.Job, "outcome", result.Outcome, "details", result.Message)
	if a.announced != nil {
		a.announced(result)
		a.announced = nil
	}
	if a.Ended != nil && !a.order.DryRun {
		a.Ended(result)
	}
}
