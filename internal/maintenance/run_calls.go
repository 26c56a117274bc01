package maintenance

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// doRemote implements worker.Node for a worker on another machine.
func (r *run) doRemote(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	reply, err := r.do(ctx, c)
	if err == nil && reply.Order != nil {
		reply.Order.Storage = reply.Order.Storage.WithoutCredentials()
		r.attempt.Logger.Info("a remote worker has taken the run")
	}
	return reply, err
}

// do implements worker.Node.
func (r *run) do(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
	reply := &worker.Reply{}
	var err error
	switch c.Op {
	case worker.OpBegin:
		order := r.order
		if order.Parts = slices.Clone(order.Parts); r.takesOnePart() {
			order.Parts, order.Measure = order.Parts[:1], order.Measure && len(order.Parts) == 1
		}
		reply.Order = &order
	case worker.OpStep:
		r.fitForEngine = r.fitForEngine || c.FitForEngine
		r.attempt.Progress(func(p *state.TaskProgress) { p.Step = tasks.Shorten(c.Step, maxMessageBytes) })
	case worker.OpResult:
		err = r.accept(c)
	case worker.OpLoad, worker.OpLoadUnused:
		err = r.attempt.Guard(ctx, func(ctx context.Context) (err error) {
			reply.Table, err = r.load(ctx, c.Op == worker.OpLoadUnused)
			return err
		})
	case worker.OpDelete:
		err = r.delete(ctx, c.Files)
	case worker.OpCommit:
		reply.Conflict, err = r.commit(ctx, c.Snapshot)
		reply.Postponed = reply.Conflict && r.postponed
	case worker.OpClaimed:
		err = r.refreshClaimants(ctx)
		reply.Files = slices.DeleteFunc(c.Files, func(file string) bool { return err != nil || !r.others.reach(file) })
		r.kept.add(reply.Files, err == nil && r.others.unknown)
	case worker.OpExpire:
		reply.Expired, err = r.expire(ctx)
	case worker.OpForget:
		err = r.changeRecords(ctx, func(m *maintained) error { m.forgetExpired(c.ThroughMs); return m.recordKept(&r.kept) })
	case worker.OpOrphans:
		err = r.changeRecords(ctx, func(m *maintained) error { return m.recordOrphans(c.Digests, &r.kept, r.orphansDue, &r.order) })
	case worker.OpRewritten, worker.OpRounds, worker.OpErased:
		err = r.doErasure(ctx, c, reply)
	case worker.OpUsage:
		err = r.saveUsage(ctx, c.Usage)
	default:
		err = skip("this node does not know the operation %.40q; upgrade it", c.Op)
	}
	if err == nil {
		return reply, nil
	}
	reply = &worker.Reply{RefusedCode: refusalCode(err)}
	reply.Refused, err = refusalOf(err)
	return reply, err
}

// accept records the result that a worker reports for the current part.
func (r *run) accept(c *worker.Call) error {
	switch {
	case len(r.order.Parts) == 0 || c.Result.GetJob() != string(r.order.Parts[0]):
		return errors.New("the worker has sent the result of another part")
	case c.HandOver && r.mayHandOver():
		r.forEngine = c.Result
		return nil
	case c.HandOver:
		c.Result.Message += "; warehouse update --maintenance-engine lets Spark or Trino compact it"
	}
	if c.Result.Job == string(worker.Compact) && c.Result.Outcome == worker.Done && r.order.Rewrite && !r.rewritten && !r.order.DryRun {
		c.Result.Outcome = worker.Partial
		c.Result.Message += "; this worker can't erase deleted data: upgrade it"
	}
	if r.unadopted && c.Result.Outcome != worker.Failed {
		c.Result.Message += "; a real run needs --adopt, because the table was registered or imported"
	}
	r.end(c.Result)
	return nil
}

func (r *run) load(ctx context.Context, withUnused bool) (out *worker.Table, err error) {
	var unused *unusedFiles
	readMs := int64(r.Ledger.NowMs())
	err = r.read(ctx, func(m *maintained) error {
		t, err := r.admit(m, false)
		if err == nil {
			err = r.requireRule(m, t)
		}
		if err != nil {
			return err
		}
		r.see(t)
		out = &worker.Table{
			Metadata: t.Document(), MetadataLocation: m.Record.MetadataLocation, NowMs: int64(m.tx.NowMs()), MetadataVersion: int(m.schedule.MetadataVersion),
			Gaps: m.tx.View.Calendar.Gaps, CreatedMs: int64(m.Record.CreatedMs), RanMs: int64(m.schedule.RanMs), ReadMs: readMs,
		}
		if out.Own, err = provenance.OwnOf(m.tx.View, m.Record); err != nil {
			return err
		}
		added, err := m.tx.Folders.Added(m.Record)
		if err != nil {
			return err
		}
		out.AddedFolders, out.SourceFolders = added.Locations(), m.Record.Source.GetDirectories()
		if out.Folders, err = m.soleFolders(); err != nil || !withUnused {
			return err
		}
		unused, err = readUnused(m.tx.View, m.id)
		return err
	})
	if err != nil || !withUnused {
		return out, err
	}
	// The call of deletable may contact the backup store. Make it only after the view of the state is closed, so that a slow backup store can't
	// keep the view open.
	unused.describe(out, r.deletable(ctx, unused, uint64(out.NowMs)), r.attempt.Task.Scheduled)
	r.orphansDue = out.OrphansDue
	return out, r.closeToUndo(ctx, out.Expired[:out.Due])
}

// closeToUndo marks the given ExpiredFiles records, because the worker is about to delete their files. After that, no undo can restore the
// snapshots in these records. If an undo has happened before the marking, the restored files are safe too, because the worker loads the table
// again before deleting.
func (r *run) closeToUndo(ctx context.Context, due []*state.ExpiredFiles) error {
	expires := !r.input.DryRun && len(r.order.Parts) > 0 && r.order.Parts[0] == worker.Expire
	if !expires || !slices.ContainsFunc(due, func(e *state.ExpiredFiles) bool { return !e.Deleting }) {
		return nil
	}
	return r.change(ctx, recordsQueue, func(_ context.Context, m *maintained, _ *iceberg.Table) error {
		return m.beginDeletion(due[len(due)-1].ExpiredMs)
	})
}

func (r *run) expire(ctx context.Context) (expired int, err error) {
	if err := r.search.beforeExpiry(ctx, r.attempt, r.input.TableId); err != nil {
		return 0, err
	}
	err = r.changeTable(ctx, func(ctx context.Context, m *maintained, t *iceberg.Table) (err error) {
		expired, err = m.expire(ctx, t)
		return err
	})
	if err == nil && expired > 0 {
		r.repeatFailedSearch(ctx)
	}
	return expired, err
}

// repeatFailedSearch reads the table again if the search has failed on it, because an expiry may have removed the cause.
func (r *run) repeatFailedSearch(ctx context.Context) {
	var failed *catalog.Unsearched
	err := r.read(ctx, func(m *maintained) (err error) {
		failed, err = m.tx.FailedSearch(m.Name)
		return err
	})
	if err == nil && failed != nil {
		err = r.search.again(ctx, r.attempt.Logger, r.attempt.Task.Warehouse, failed)
	}
	if err != nil {
		r.attempt.Logger.Warn("failed to search the table again after its expiry; a later search repeats it", "error", err)
	}
}

// refreshClaimants finds the files that other tables need now. A dry run does not search for new claims, and uses the result of the last search.
func (r *run) refreshClaimants(ctx context.Context) error {
	if r.others == nil {
		r.others = newClaimants(r.search, r.attempt, r.input.TableId)
	}
	ignored := r.order.Ignore
	var directories []string
	err := r.read(ctx, func(m *maintained) error {
		t, err := m.metadata()
		if err != nil {
			return err
		}
		_, mapped := t.Property(iceberg.PropNameMapping)
		r.others.tookFiles = (mapped || deletion.WasRegistered(m.Record, t)) && !m.schedule.Adopted
		orphans, err := m.tx.View.OrphanFiles(m.id)
		if err != nil {
			return err
		}
		if len(r.order.Parts) > 0 && r.order.Parts[0] == worker.Orphans {
			ignored = slices.Concat(ignored, orphans.Ignored)
		}
		directories, err = m.soleFolders()
		return err
	})
	// A rewrite needs no search for claims: it deletes only its own new files, after a refused commit.
	rewrites := len(r.order.Parts) > 0 && !r.order.Parts[0].IsCleanup()
	if err == nil && !r.input.DryRun && !rewrites {
		err = r.search.beforeDeletion(ctx, r.attempt)
	}
	if errors.Is(err, errDeletionHeld) {
		return skipAs(worker.CodeUnreadableTable, "no files are deleted: "+err.Error())
	}
	if err != nil {
		return err
	}
	return r.others.refresh(ctx, directories, slices.Contains(ignored, string(worker.GuardOtherTable)))
}

// delete deletes the files that a worker has found unused.
func (r *run) delete(ctx context.Context, files []string) error {
	if err := r.announce(ctx); err != nil {
		return err
	}
	allow := func(ctx context.Context, files []string) error {
		return r.read(ctx, func(m *maintained) error { return r.checkDeletion(m, files) })
	}
	spare := func(ctx context.Context, _ int, files []string) ([]string, error) {
		if err := r.refreshClaimants(ctx); err != nil {
			return nil, err
		}
		return slices.DeleteFunc(files, r.others.reach), nil
	}
	err := (&deleter{attempt: r.attempt, store: r.access.Store, spare: spare, allow: allow, waiting: [][]string{files}, deleted: r.Deleted}).flush(ctx)
	if errors.Is(err, storage.ErrDenied) {
		return skipAs(worker.CodeFile, err.Error())
	}
	return err
}

// checkDeletion refuses the deletion of protected files, regardless of the worker's decision.
func (r *run) checkDeletion(m *maintained, files []string) error {
	t, err := r.admit(m, true)
	if err != nil {
		return err
	}
	req := m.deletion(t)
	req.Files = files
	if req.Directories, err = m.soleFolders(); err != nil {
		return err
	}
	return requireNoHold(m.tx.View, req)
}
