package worker

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// expire deletes the unused files whose delete delay is over, and then removes the snapshots that have expired. It deletes files
// first, because that needs no write and so can free space in a full bucket. If the deletion fails, expire still removes the
// snapshots.
func (w *worker) expire(ctx context.Context, result *state.JobResult) error {
	t, err := w.loadOwner(ctx)
	if err != nil {
		return err
	}
	deleted := &state.JobResult{Job: result.Job}
	defer func() { result.FilesBefore, result.BytesBefore = deleted.FilesBefore, deleted.BytesBefore }()
	var errDelete error
	if t.Due > 0 {
		errDelete = w.deleteExpired(ctx, t, deleted)
		if t, err = w.loadOwner(ctx); err != nil {
			return err
		}
	}
	recordsBefore := len(t.Expired)
	if err := w.expireSnapshots(ctx, t, result); err != nil {
		return err
	}
	if t, err = w.loadOwner(ctx); err != nil {
		return err
	}
	// Delete again: without a delete delay, the newly expired files are due at once. The expiry may also have removed a
	// snapshot that blocked the first deletion.
	if t.Due > 0 && len(t.Expired) > recordsBefore {
		deleted.Message = ""
		errDelete = w.deleteExpired(ctx, t, deleted)
	}
	if deleted.Message != "" {
		report(result, "%s", deleted.Message)
	}
	if errDelete != nil {
		return errDelete
	}
	if t.Due < len(t.Expired) {
		report(result, "unused files wait %s", t.ExpiredWait)
	}
	if t.BackupsHold && result.Outcome == Done {
		result.Code = CodeBackups
	}
	return nil
}

// loadOwner loads the table and its records of unused files. It returns a skipError if gc.enabled is off, because other
// tables may then share the files.
func (w *worker) loadOwner(ctx context.Context) (*table, error) {
	t, err := w.load(ctx, OpLoadUnused)
	if err == nil && !t.meta.OwnsFiles() {
		err = skipOtherf("the property gc.enabled is not true, so other tables may share the files")
	}
	return t, err
}

func (w *worker) expireSnapshots(ctx context.Context, t *table, result *state.JobResult) error {
	expiry, err := t.meta.Expiry(t.NowMs, t.Gaps.End)
	if err != nil {
		return skipOtherf("%v", err)
	}
	expired := len(expiry.Snapshots)
	recordsMetadata := !w.Brief && t.meta.OldestMetadataVersion(t.MetadataLocation) > t.MetadataVersion
	oldStatistics, err := t.meta.StatisticsOfExpired(nil)
	if err != nil {
		return err
	}
	if expiry.HasWork() || (w.Erases && len(oldStatistics) > 0) || recordsMetadata {
		w.step(ctx, "expire: checking the table")
		if err := w.requireSound(ctx, t); err != nil {
			return err
		}
		if !w.DryRun {
			if expired, err = w.commitExpiry(ctx, expired); err != nil {
				return err
			}
		}
	}
	report(result, "%s %s", w.did("expired", "expire"), wording.Counted(expired, "snapshot"))
	switch {
	case !w.DryRun || expired == 0:
	case t.NewWait == "":
		report(result, "would delete the files that only they need at once")
	default:
		report(result, "the files that only they need would wait %s", t.NewWait)
	}
	if len(expiry.Refs) > 0 {
		report(result, "%s %s", w.did("removed", "remove"), wording.Counted(len(expiry.Refs), "reference"))
	}
	if expiry.BlocksUpserts {
		report(result, "%s the ids of expired parents, which stop Flink's upserts", w.did("removed", "remove"))
	}
	if expiry.Held > 0 { // Name only a few keys, because a truncated key would match too much. The next result names more.
		report(result, "kept %s because a writer may look for its last commit there (if none does, add %s to the table property %s)",
			wording.Counted(expiry.Held, "older snapshot"), strings.Join(expiry.HeldBy[:min(len(expiry.HeldBy), 4)], ","), iceberg.PropIgnoreSummaryKeys)
	}
	if expiry.Stalled {
		result.Outcome, result.Code = Partial, CodeSummaryKeys
	}
	if expiry.HeldForBranches > 0 {
		report(result, "kept %s so that main can be fast-forwarded to a branch (publish or drop that branch)",
			wording.Counted(expiry.HeldForBranches, "older snapshot"))
	}
	if staged := expiry.HeldStaged; len(staged) > 0 {
		report(result, "kept %s, such as that with the wap.id %.200q (publish it, or expire its snapshot %d)",
			wording.Counted(len(staged), "staged commit"), staged[0].WapID, staged[0].SnapshotID)
	}
	if expiry.HeldForReaders > 0 {
		report(result, "kept %s for streaming readers (if there are none, set history.expire.min-snapshots-to-keep=1)",
			wording.Counted(expiry.HeldForReaders, "older snapshot"))
	}
	return nil
}

// requireSound returns a skipError if the table is damaged or another catalog seems to use it. In both cases, its old
// snapshots may still be needed.
func (w *worker) requireSound(ctx context.Context, t *table) error {
	if err := w.newWalk(nil).run(ctx, reach.WithCounts(t.meta, t.meta.Heads()), ignore); err != nil {
		return err
	}
	listed, err := w.listMetadata(ctx, t)
	if err != nil {
		return err
	}
	if t, err = w.load(ctx, OpLoad); err != nil {
		return err
	}
	_, err = w.requireAlone(ctx, t, listed, nil)
	return err
}

// commitExpiry asks the node to expire snapshots, repeatedly, until at least the expected number has expired or none is
// left to expire.
func (w *worker) commitExpiry(ctx context.Context, expected int) (expired int, err error) {
	for {
		reply, err := w.call(ctx, &Call{Op: OpExpire})
		if err != nil {
			return expired, err
		}
		if expired += reply.Expired; reply.Expired == 0 || expired >= expected {
			return expired, nil
		}
	}
}

// deleteExpired deletes the files of the expired snapshots for which the delete delay is over. It keeps each file that a live snapshot or a
// more recently expired snapshot still refers to.
func (w *worker) deleteExpired(ctx context.Context, t *table, result *state.JobResult) error {
	w.step(ctx, "expire: searching for unused files")
	due := t.Expired[:t.Due]
	live := w.newLiveFiles()
	if err := live.addTable(ctx, t, ignore); err != nil {
		return err
	}
	if err := live.addExpired(ctx, t.Expired[t.Due:]); err != nil {
		return err
	}
	unused, err := w.unusedIn(ctx, due, live)
	if err != nil {
		return err
	}
	listed, err := w.listMetadata(ctx, t)
	if err != nil {
		return err
	}
	// Reload the table, because a commit may have made some of the files live again.
	if t, err = w.loadOwner(ctx); err != nil {
		return err
	}
	last := due[len(due)-1]
	old := func(o storage.Object) bool {
		version := iceberg.MetadataVersion(o.Location)
		return version >= 0 && version < int(last.MetadataVersion)
	}
	earlier, err := w.requireAlone(ctx, t, listed, old)
	if err != nil {
		return err
	}
	for _, o := range listed {
		if old(o) {
			unused[o.Location] = reach.File{Location: o.Location, Size: o.Size}
		}
	}
	if err := w.spare(ctx, t, earlier, unused); err != nil {
		return err
	}
	claimed, err := w.claimed(ctx, slices.Collect(maps.Keys(unused)), result)
	if err != nil {
		return err
	}
	maps.DeleteFunc(unused, func(location string, _ reach.File) bool { return claimed[location] }) // They become orphans.
	if err := w.deleteUnused(ctx, live, slices.Collect(maps.Values(unused)), result); err != nil || w.DryRun {
		return err
	}
	_, err = w.call(ctx, &Call{Op: OpForget, ThroughMs: last.ExpiredMs})
	return err
}

// spare protects the files that an earlier table in the same directory may need. It removes those files from the given map of unused files.
// The map can contain such files, because this table may have imported them with add_files.
func (w *worker) spare(ctx context.Context, t *table, earlier predecessors, unused map[string]reach.File) error {
	if earlier.last == nil || len(unused) == 0 {
		return nil
	}
	for _, folder := range t.Folders {
		for o, err := range w.store.store.List(ctx, folder) {
			if err != nil {
				return err
			}
			if earlier.mayNeed(o) {
				delete(unused, o.Location)
			}
		}
	}
	return nil
}

// unusedIn returns the files that the given ExpiredFiles records lead to and that are no longer live. It returns only files in the table's
// directories. The result is keyed by location.
func (w *worker) unusedIn(ctx context.Context, expired []*state.ExpiredFiles, live *liveFiles) (map[string]reach.File, error) {
	unused := map[string]reach.File{}
	return unused, w.walkExpired(ctx, expired, maps.Clone(live.known), func(f reach.File) {
		if !live.has(f.Location) && reach.Inside(w.store.folders, f.Location) {
			unused[f.Location] = f
		}
	})
}

// deleteUnused deletes files bottom-up: first data files, then manifests, then manifest lists. Before each batch it
// reads the table again, and skips files that are in use again.
func (w *worker) deleteUnused(ctx context.Context, live *liveFiles, files []reach.File, result *state.JobResult) error {
	slices.SortFunc(files, func(a, b reach.File) int {
		return cmp.Or(cmp.Compare(a.Height, b.Height), cmp.Compare(a.Location, b.Location))
	})
	for total := len(files); len(files) > 0; {
		w.step(ctx, "%s: deleting files, %d of %d", result.Job, total-len(files), total)
		t, err := w.loadOwner(ctx)
		if err != nil {
			return err
		}
		if err := live.addTable(ctx, t, ignore); err != nil {
			return err
		}
		var batch []string
		var size int64
		for at := files[0].Height; len(files) > 0 && files[0].Height == at && len(batch) < deleteBatch; files = files[1:] {
			if !live.has(files[0].Location) {
				batch, size = append(batch, files[0].Location), size+files[0].Size
			}
		}
		if err := w.delete(ctx, batch); err != nil {
			return err
		}
		result.FilesBefore, result.BytesBefore = result.FilesBefore+int64(len(batch)), result.BytesBefore+size
	}
	report(result, "%s %s", w.did("deleted", "delete"), wording.Counted(result.FilesBefore, "file"))
	return nil
}
