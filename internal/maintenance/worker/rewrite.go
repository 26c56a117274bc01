package worker

import (
	"context"
	"errors"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// maxCommits bounds the attempts at one commit that keeps losing to other writers.
const maxCommits = 30

// errOvertaken is returned if every attempt to commit conflicted with another writer's commit.
var errOvertaken = errors.New("other commits came first too often; the next run tries again")

// errPostponed is returned if a scheduled run is too late to commit, because a writer's next update of the table may
// have begun.
var errPostponed = skipOtherf("a job may be updating the table now; the next run follows its commit")

// isSkipError reports whether an error is a reason to skip a part, rather than a failure.
func isSkipError(err error) bool {
	var d *skipError
	return errors.As(err, &d) || errors.Is(err, rewrite.ErrRefused)
}

// needsEngine reports whether an error comes from a limitation of the worker, rather than from a problem with the table.
func needsEngine(err error) bool {
	var d *skipError
	return errors.Is(err, rewrite.ErrRefused) && !errors.Is(err, rewrite.ErrUnsafe) && !errors.As(err, &d)
}

// folderFor returns the directory for new files. It uses the first of the given table properties that is set. If none is set, it uses the
// named subdirectory of the table's location.
func folderFor(t *iceberg.Table, below string, properties ...string) string {
	for _, name := range properties {
		if folder, _ := t.Property(name); folder != "" {
			return strings.TrimRight(folder, "/")
		}
	}
	return t.Location() + "/" + below
}

func metadataFolder(t *iceberg.Table) string { return folderFor(t, "metadata", "write.metadata.path") }

func dataFolder(t *iceberg.Table) string {
	return folderFor(t, "data", "write.data.path", "write.object-storage.path", "write.folder-storage.path")
}

// RequireNoBranchAhead returns a skipError if a commit to main would keep a branch or a staged commit from being published.
func (o *Order) RequireNoBranchAhead(t *iceberg.Table) error {
	if name := t.BranchAheadOfMain(); name != "" {
		return o.guarded(GuardBranchAhead, "a commit to main would prevent a fast-forward to the branch %.200q; publish or drop that branch, or", name)
	}
	if staged := t.StagedCommits(); len(staged) > 0 {
		return o.guarded(GuardBranchAhead, "the staged commit with the wap.id %.200q waits to be published; publish it, expire its snapshot %d, or",
			staged[0].WapID, staged[0].SnapshotID)
	}
	return nil
}

// RequireNoBranchAtMain returns a skipError if another branch points at the head of main. Call it before a commit that would advance only
// main. The parameter committer names the source of that commit in the error message, such as "row retention".
func (o *Order) RequireNoBranchAtMain(t *iceberg.Table, committer string) error {
	if names := t.BranchesAtMain(); len(names) > 0 {
		return o.guarded(GuardBranchAhead, "%s would move only main, and so prevent a fast-forward to the branch %.200q; drop that branch, or", committer, names[0])
	}
	return nil
}

// commit loads the current table, calls change to build a snapshot, and commits that snapshot. It retries after a
// conflict. It returns nil if there is nothing to change.
func (w *worker) commit(ctx context.Context, change func(*iceberg.Table) (*rewrite.Change, error)) (*rewrite.Change, error) {
	for range maxCommits {
		t, err := w.load(ctx, OpLoad)
		if err != nil {
			return nil, err
		}
		made, err := change(t.meta)
		if err != nil || made == nil || w.DryRun {
			return made, err
		}
		reply, err := w.call(ctx, &Call{Op: OpCommit, Snapshot: made.Snapshot})
		if err != nil || !reply.Conflict {
			return made, err
		}
		if err := w.discard(ctx, made.Written); err != nil {
			return nil, err
		}
		if reply.Postponed {
			return nil, errPostponed
		}
	}
	return nil, errOvertaken
}

// discard deletes newly written files. The caller must be certain that no snapshot refers to them. If a commit's outcome is
// unknown, its files must be left to orphan removal.
func (w *worker) discard(ctx context.Context, written []string) error {
	paths := make([]string, len(written))
	for i, location := range written {
		var err error
		if paths[i], err = canonical(location); err != nil {
			return err
		}
	}
	return w.delete(ctx, paths)
}

func addCounts(result *state.JobResult, before, after rewrite.Count) {
	result.FilesBefore, result.BytesBefore = result.FilesBefore+before.Files, result.BytesBefore+before.Bytes
	result.FilesAfter, result.BytesAfter = result.FilesAfter+after.Files, result.BytesAfter+after.Bytes
}

func (w *worker) mergeManifests(ctx context.Context, result *state.JobResult) error {
	w.step(ctx, "manifests: merging")
	made, err := w.commit(ctx, func(t *iceberg.Table) (*rewrite.Change, error) {
		if err := w.RequireNoBranchAhead(t); err != nil {
			return nil, err
		}
		return rewrite.MergeManifests(ctx, w.store, t, metadataFolder(t), w.DryRun)
	})
	switch {
	case err != nil:
		return err
	case made == nil:
		report(result, "nothing to merge")
	default:
		addCounts(result, made.Before, made.After)
		report(result, "%s %s", w.did("merged", "merge"), wording.Counted(made.Before.Files, "manifest"))
	}
	return nil
}
