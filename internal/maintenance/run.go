package maintenance

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxMessageBytes limits the message of a result or a step, because these messages are stored in the replicated state.
const maxMessageBytes = 1500

// Access holds a warehouse's open store, and the settings with which a worker opens the same store.
type Access struct {
	Store  Store
	Root   string
	Config storage.Config
	// OwnCredentials is true if the warehouse does not use the nodes' credentials. The warehouse's owner has then
	// chosen the endpoint, so a remote worker must not send its own credentials there.
	OwnCredentials bool
}

// Maintain runs the maintenance parts of a table (see worker.Part). A worker decides what to do, and this node makes the commits and
// deletes the files.
type Maintain struct {
	// Catalog and Ledger are required.
	Catalog *catalog.Catalog
	Ledger  *ledger.Ledger
	// Stores returns the store of a warehouse. Required.
	Stores func(ctx context.Context, warehouse string) (*Access, error)
	// Workers provides the local and remote workers that this node can use. Required.
	Workers *Workers
	// OldestBackup returns the time of the oldest backup, or zero if there is none. Optional.
	OldestBackup func(context.Context) (time.Time, error)
	// EngineSecret is the token or password for the warehouses' engines. Optional.
	EngineSecret string
	// Announce records that a maintenance part is about to change a table or delete files. If Announce fails, the part must not proceed.
	// Announce returns a function, which is called with the part's result when the part ends. Optional.
	Announce func(context.Context, *state.Task) (ended func(*state.JobResult), err error)
	// Ended is called with the result of each maintenance part. Deleted is called after each deletion, with the number of deleted files. Both
	// are optional.
	Ended   func(*state.JobResult)
	Deleted func(n int)

	search  *search
	outages *outages
}

// Kind returns the kind of task that performs a table's maintenance run.
func (m Maintain) Kind() tasks.Kind {
	m.search = newSearch(m.Catalog, m.Ledger)
	m.outages = &outages{}
	return tasks.Kind{Name: state.TaskKindMaintain, Run: m.run, Takes: m.Workers.takes}
}

// run is one attempt at a maintenance task.
type run struct {
	Maintain
	attempt *tasks.Attempt
	input   *state.MaintenanceInput
	name    catalog.Identifier // as last seen
	access  *Access
	// parts lists the requested or scheduled parts. order.Parts lists those that have no result yet.
	parts   []worker.Part
	order   worker.Order
	results []*state.JobResult
	// interrupted is true if a pause or a change of the schedule has stopped a part.
	interrupted bool
	// postponed is true if a part must wait for a gap between the table's updates.
	postponed bool
	// measuresOnly is true if the run only measures the table. Such a run also accepts a dropped table.
	measuresOnly bool
	// orphansDue is true if the recorded orphan files were due for deletion at the last load.
	orphansDue bool
	// seen describes the table as the worker last loaded it. The worker's next commit is validated against it.
	seen seenTable
	// unadopted is true in a dry run if a real run would skip the table because the table is not adopted. A registered table is adopted once an
	// operator confirms that no other catalog uses it.
	unadopted bool
	// others describes the other tables that use this table's files. It is nil until a part has found unused files.
	others *claimants
	// kept has the files that the current part has kept for these tables.
	kept keptFiles
	// forEngine is the worker's result for a compaction that the external engine must take over. It is nil if there is no such compaction.
	forEngine *state.JobResult
	// fitForEngine is true if the table may be passed to the external engine in case the worker runs out of memory.
	fitForEngine bool
	// rewritten is true if the run has begun a round of erasure.
	rewritten bool
	// announced is the function that Announce has returned for the current part, and that receives the part's result. It is nil until Announce
	// is called for that part.
	announced func(*state.JobResult)
}

func (m Maintain) run(ctx context.Context, attempt *tasks.Attempt) error {
	r := &run{Maintain: m, attempt: attempt, input: &state.MaintenanceInput{}, name: catalog.Identifier{Namespace: attempt.Task.Namespace, Name: attempt.Task.Name}}
	if err := state.Decode(state.Value{Data: attempt.Task.Input}, r.input); err != nil {
		return err
	}
	for _, name := range r.input.Jobs {
		r.parts = append(r.parts, worker.Part(name))
	}
	attempt.Progress(func(p *state.TaskProgress) { // The parts that an earlier attempt has done are not repeated.
		p.Results = slices.DeleteFunc(p.Results, func(result *state.JobResult) bool { return result.Outcome != worker.Done })
		r.results = slices.Clone(p.Results)
	})
	unprepared := r.read(ctx, r.prepare)
	refused, err := refusalOf(unprepared)
	if err != nil {
		return err
	}
	if r.order.Parts = r.withoutResult(r.parts); refused != "" {
		for _, name := range r.order.Parts {
			r.end(&state.JobResult{Job: string(name), Outcome: worker.Skipped, Code: refusalCode(unprepared), Message: refused})
		}
		r.recordHealth(ctx, nil)
		return attempt.Guard(ctx, r.finish)
	}
	if err := r.work(ctx); err != nil {
		if r.announced != nil {
			r.announced(r.failure(err))
		}
		return err
	}
	r.recordHealth(ctx, r.results)
	return attempt.Guard(ctx, r.finish)
}

func (r *run) withoutResult(parts []worker.Part) []worker.Part {
	return slices.DeleteFunc(slices.Clone(parts), func(part worker.Part) bool {
		return slices.ContainsFunc(r.results, func(result *state.JobResult) bool { return result.Job == string(part) })
	})
}

// work starts workers to execute the parts of the order. A failure ends only the current part, and a later scheduled run retries
// that part. work returns an error only if the attempt was interrupted. The error causes this node or another one to continue the
// task.
func (r *run) work(ctx context.Context) error {
	if len(r.order.Parts) == 0 {
		return nil
	}
	if err := r.openStore(ctx); err != nil {
		if isInterruption(ctx, err) {
			return err
		}
		for len(r.order.Parts) > 0 {
			r.end(r.failure(err))
		}
		return nil
	}
	for len(r.order.Parts) > 0 {
		switch err := r.startWorker(ctx); {
		case err == nil:
		case isInterruption(ctx, err):
			return err
		case len(r.order.Parts) == 0:
			r.attempt.Logger.Warn("failed to measure a table or to prove its erasure; a later run retries", "table", r.name.String(), "error", err)
		default:
			r.end(r.failure(err))
		}
	}
	if slices.ContainsFunc(r.results, hasFailed) {
		r.checkForOutage(ctx)
	}
	return nil
}

// openStore opens the warehouse's store, and adds its settings to the worker's order.
func (r *run) openStore(ctx context.Context) (err error) {
	if err := r.outages.recent(r.attempt.Task.Warehouse); err != nil && r.attempt.Task.Scheduled {
		return err
	}
	if r.access, err = r.Stores(ctx, r.attempt.Task.Warehouse); err != nil {
		return err
	}
	r.order.Root, r.order.Storage = r.access.Root, r.access.Config
	if r.order.Erases && !r.order.DryRun { // Files outside of the table's directories block the verification of erasure.
		if _, err := r.search.ownWarehouse(ctx, r.attempt); err != nil {
			r.checkForOutage(ctx)
			return err
		}
	}
	return nil
}

func (r *run) checkForOutage(ctx context.Context) {
	warehouse := r.attempt.Task.Warehouse
	r.outages.record(warehouse, probeStore(ctx, r.Ledger, r.Catalog, warehouse))
}

// isInterruption reports whether err interrupts the task for a reason that has nothing to do with the table, such as a shutdown or
// the lack of a free worker.
func isInterruption(ctx context.Context, err error) bool {
	return ctx.Err() != nil || tasks.IsInterruption(err) || errors.Is(err, errNoFreeWorker)
}

// failure returns a failed result for the current part.
func (r *run) failure(err error) *state.JobResult {
	return &state.JobResult{Job: string(r.order.Parts[0]), Outcome: worker.Failed, Code: worker.CodeOther, Message: tasks.Shorten(err.Error(), maxMessageBytes)}
}

func hasFailed(result *state.JobResult) bool { return result.Outcome == worker.Failed }

// mayHandOver reports whether the current part may be delegated to an external engine.
func (r *run) mayHandOver() bool {
	return r.order.Engine != "" && r.order.Parts[0] == worker.Compact
}

// takesOnePart reports whether the next worker gets only one part of the order. This is the case if an external engine may take
// over the compaction, because no worker should run while the engine compacts.
func (r *run) takesOnePart() bool {
	return r.order.Engine != "" && slices.Contains(r.order.Parts, worker.Compact)
}

// startWorker runs one worker and waits for it to exit. If startWorker returns nil, at least one more part has a result.
func (r *run) startWorker(ctx context.Context) error {
	remote, left, mayHandOver, onePart := r.doRemote, len(r.order.Parts), r.mayHandOver(), r.takesOnePart()
	if r.access.OwnCredentials {
		remote = nil
	}
	err := r.Workers.work(ctx, r.do, remote)
	if err != nil && !errors.Is(err, worker.ErrDied) {
		return err
	}
	if len(r.order.Parts) == 0 || onePart && len(r.order.Parts) < left {
		return nil
	}
	result := cmp.Or(r.forEngine, r.failure(cmp.Or(err, worker.ErrDied)))
	// The check for an erasure allows files without field ids, so it no longer counts after the erasure. The next run repeats it.
	isCheckOutdated := r.rewritten && r.attempt.Task.Scheduled
	needsEngine := r.fitForEngine && !isCheckOutdated && errors.Is(err, worker.ErrOutOfMemory)
	if mayHandOver && (r.forEngine != nil || needsEngine) {
		if err := r.handOver(ctx, result); err != nil {
			return err
		}
	}
	r.end(result)
	return nil
}

// announce calls Announce once for the current part. Call it before each commit or deletion.
func (r *run) announce(ctx context.Context) (err error) {
	if len(r.order.Parts) == 0 {
		return errors.New("the worker has gone on after its last part")
	}
	if r.Announce != nil && r.announced == nil {
		r.announced, err = r.Announce(ctx, r.attempt.Task)
	}
	return err
}

// end records the result of the current part.
func (r *run) end(result *state.JobResult) {
	result.Message = tasks.Shorten(result.Message, maxMessageBytes)
	r.results = append(r.results, result)
	r.forEngine, r.kept = nil, keptFiles{}
	r.order.Parts, r.seen = r.withoutResult(r.order.Parts), seenTable{}
	r.attempt.Progress(func(p *state.TaskProgress) { p.Step, p.Results = "", slices.Clone(r.results) })
	log := r.attempt.Logger.Info
	if result.Outcome != worker.Done {
		log = r.attempt.Logger.Warn
	}
	log("maintenance job ended", "warehouse", r.attempt.Task.Warehouse, "namespace", r.attempt.Task.Namespace, "table", r.attempt.Task.Name,
		"job", result.Job, "outcome", result.Outcome, "details", result.Message)
	if r.announced != nil {
		r.announced(result)
		r.announced = nil
	}
	if r.Ended != nil && !r.order.DryRun {
		r.Ended(result)
	}
}
