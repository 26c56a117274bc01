package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/maintenance/rewrite"
	"github.com/floeberg/floeberg/internal/iceberg"
)

const (
	// maxCommits bounds the attempts at one commit while writers come first.
	maxCommits = 30
	// A compaction commits after this many groups or bytes of input, so that a failure loses little work.
	commitGroups, commitBytes = 100, 1 << 30
	// engineGB is the input that would keep a worker busy for hours.
	engineGB = 200
)

// errOvertaken is returned if each attempt at a commit came too late.
var errOvertaken = errors.New("other commits came first too often; the next run tries again")

// isDoubt reports whether an error is a reason to skip a job, and no failure.
func isDoubt(err error) bool {
	var d *doubt
	return errors.As(err, &d) || errors.Is(err, rewrite.ErrRefused)
}

// needsEngine reports whether an error is a limit of the worker, and no doubt about the table.
func needsEngine(err error) bool {
	var d *doubt
	return errors.Is(err, rewrite.ErrRefused) && !errors.As(err, &d)
}

// folderFor returns the folder of new files: that of the first property that is set, or a default below the table's location.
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

// commit makes a change for the current table and commits it, again if another commit was first. It returns nil if there
// is nothing to change.
func (r *run) commit(ctx context.Context, change func(*iceberg.Table) (*rewrite.Change, error)) (*rewrite.Change, error) {
	for range maxCommits {
		t, err := r.load(ctx, OpLoad)
		if err != nil {
			return nil, err
		}
		made, err := change(t.meta)
		if err != nil || made == nil || r.DryRun {
			return made, err
		}
		reply, err := r.call(ctx, &Call{Op: OpCommit, Snapshot: made.Snapshot})
		if err != nil || !reply.Conflict {
			return made, err
		}
		if err := r.discard(ctx, made.Written); err != nil {
			return nil, err
		}
	}
	return nil, errOvertaken
}

// discard deletes new files that certainly are in no snapshot. After an unknown outcome, only a search for orphans may.
func (r *run) discard(ctx context.Context, written []string) error {
	paths := make([]string, len(written))
	for i, location := range written {
		var err error
		if paths[i], err = canonical(location); err != nil {
			return err
		}
	}
	return r.delete(ctx, paths)
}

func addCounts(result *state.JobResult, before, after rewrite.Count) {
	result.FilesBefore, result.BytesBefore = result.FilesBefore+before.Files, result.BytesBefore+before.Bytes
	result.FilesAfter, result.BytesAfter = result.FilesAfter+after.Files, result.BytesAfter+after.Bytes
}

func (r *run) mergeManifests(ctx context.Context, result *state.JobResult) error {
	r.step(ctx, "manifests: merging")
	made, err := r.commit(ctx, func(t *iceberg.Table) (*rewrite.Change, error) {
		return rewrite.MergeManifests(ctx, r.store, t, metadataFolder(t), r.DryRun)
	})
	switch {
	case err != nil:
		return err
	case made == nil:
		report(result, "nothing to merge")
	default:
		addCounts(result, made.Before, made.After)
		report(result, "%s %s", r.did("merged", "merge"), counted(made.Before.Files, "manifest"))
	}
	return nil
}

func (r *run) compact(ctx context.Context, result *state.JobResult) error {
	r.step(ctx, "compact: planning")
	t, err := r.load(ctx, OpLoad)
	if err != nil {
		return err
	}
	// A compaction writes new totals, which would hide that the list was cut.
	if err := r.newCheck().readLists(ctx, snapshotRoots(t.meta, t.meta.Heads(), r.Force)); err != nil {
		return err
	}
	groups, err := rewrite.PlanCompaction(ctx, r.store, t.meta)
	var input int64
	for _, g := range groups {
		input += g.Before.Bytes
	}
	switch {
	case err != nil:
		return err
	case r.Engine != "" && input>>30 >= engineGB:
		return fmt.Errorf("%w: the files to compact have more than %d GB", rewrite.ErrRefused, engineGB)
	case len(groups) == 0:
		report(result, "nothing to compact")
		return nil
	case r.DryRun:
		for _, g := range groups {
			addCounts(result, g.Before, rewrite.Count{})
		}
	default:
		err = r.compactGroups(ctx, t.meta, groups, result)
	}
	if result.FilesBefore > 0 {
		report(result, "%s %s", r.did("compacted", "compact"), counted(result.FilesBefore, "data file"))
	}
	return err
}

// compactGroups goes on after a group that is refused or void, and returns the first such reason.
func (r *run) compactGroups(ctx context.Context, t *iceberg.Table, groups []rewrite.Group, result *state.JobResult) (first error) {
	var done []*rewrite.Compacted
	var bytes int64
	for i, g := range groups {
		r.step(ctx, "compact: group %d of %d, with %s", i+1, len(groups), counted(g.Before.Files, "file"))
		r.store.uploaded = nil
		made, err := rewrite.Compact(ctx, r.store, t, g, dataFolder(t))
		if err != nil {
			if first = cmp.Or(first, err); r.discard(ctx, r.store.uploaded) != nil || !isDoubt(err) {
				return cmp.Or(r.replace(ctx, done, result), err)
			}
		} else {
			done, bytes = append(done, made), bytes+g.Before.Bytes
		}
		if len(done) < commitGroups && bytes < commitBytes && i < len(groups)-1 {
			continue
		}
		err = r.replace(ctx, done, result)
		if err != nil && !errors.Is(err, rewrite.ErrConflict) {
			return err
		}
		first, done, bytes = cmp.Or(first, err), nil, 0
	}
	return first
}

// replace commits the groups that are still valid, and deletes the new files of the others.
func (r *run) replace(ctx context.Context, done []*rewrite.Compacted, result *state.JobResult) (void error) {
	for len(done) > 0 {
		var refused error // by the validation, so that no commit was tried
		made, err := r.commit(ctx, func(t *iceberg.Table) (made *rewrite.Change, err error) {
			made, refused = rewrite.Replace(ctx, r.store, t, done, metadataFolder(t))
			return made, refused
		})
		var conflict *rewrite.ConflictError
		switch {
		case err == nil:
			addCounts(result, made.Before, made.After)
			return void
		case errors.As(err, &conflict):
			void = fmt.Errorf("%w; the next run tries again", err)
		case errors.Is(err, errOvertaken), errors.Is(refused, rewrite.ErrRefused):
			void = err
		default:
			return err
		}
		var valid []*rewrite.Compacted
		for i, c := range done {
			if conflict != nil && !slices.Contains(conflict.Void, i) {
				valid = append(valid, c)
			} else if err := r.discard(ctx, c.Paths); err != nil {
				return err
			}
		}
		done = valid
	}
	return void
}
