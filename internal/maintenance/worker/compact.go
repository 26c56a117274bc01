package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

const (
	// A compaction commits after this many groups or bytes of input, so that a failure loses little work.
	commitGroups, commitBytes = 100, 1 << 30
	// engineGB is a threshold for the input size of a compaction, in GB. At or above this size, an external engine is preferred, because a
	// worker would need hours.
	engineGB     = 200
	planningStep = "compact: planning"
)

func (w *worker) compact(ctx context.Context, result *state.JobResult) error {
	w.step(ctx, planningStep)
	t, err := w.load(ctx, OpLoad)
	if err != nil {
		return err
	}
	if err := w.RequireNoBranchAhead(t.meta); err != nil {
		return err
	}
	// Check the manifest lists against the snapshots' totals first. A compaction writes new totals, which would hide a
	// truncated list.
	lists := w.newWalk(nil)
	lists.SkipData = true
	if err := lists.run(ctx, reach.WithCounts(t.meta, t.meta.Heads()), ignore); err != nil {
		return err
	}
	if err := w.requireStableFilters(t.meta); err != nil {
		return err
	}
	fitForEngine := false
	if w.Engine != "" {
		if fitForEngine, err = w.clearForEngine(ctx, t.meta); err != nil {
			return err
		}
	}
	switch err = w.rewriteAndCompact(ctx, t, fitForEngine, result); {
	case errors.Is(err, rewrite.ErrEqualityKey):
		return w.guarded(GuardEqualityDeletes, "%v; to apply them by the specification for all clients,", err)
	case needsEngine(err): // Without an engine, the result recommends one.
		return w.offerToEngine(ctx, err)
	}
	return err
}

// requireStableFilters returns a skipError if Order.KeepFilters is set and a compaction could change the results of
// filters.
func (w *worker) requireStableFilters(t *iceberg.Table) error {
	if !w.KeepFilters {
		return nil
	}
	column, err := rewrite.FilterSensitiveColumn(t)
	if column == nil {
		return err
	}
	return w.guarded(GuardFilterChanges, "%s is false, and a compaction could change the results of filters on the %s column %.100s; remove the property, or",
		PropAllowFilterChanges, column.Type, column.Name)
}

func (w *worker) planAndCompact(ctx context.Context, t *iceberg.Table, fitForEngine bool, alreadyCounted map[string]bool, result *state.JobResult) error {
	misplaced, err := scan.NewMisplaced(t)
	if err != nil {
		return err
	}
	defer w.reportMisplaced(ctx, misplaced, result)
	options := rewrite.PlanOptions{AnyEqualityKey: w.ignores(GuardEqualityDeletes), KeepAdded: !w.MergeAdded, Observe: misplaced.Add}
	groups, left, err := rewrite.PlanCompaction(ctx, w.inputs(), t, options)
	if len(left) > 0 {
		defer report(result, "left %s without Iceberg's field ids, such as %s, because a loader would add a merged file again",
			wording.Counted(len(left), "small file"), left[0])
	}
	all := len(groups)
	if groups = slices.DeleteFunc(groups, func(g rewrite.Group) bool { return g.CanWait(w.ActiveUpdates) }); len(groups) < all {
		report(result, "left %s of files that jobs still update", wording.Counted(all-len(groups), "group"))
	}
	var planned, made progress
	for _, g := range groups {
		if g.KeepsFiles {
			planned.keeping = append(planned.keeping, g)
			continue
		}
		for _, in := range g.Inputs {
			if !alreadyCounted[in.File.Path] {
				planned.data.add(rewrite.Count{Files: 1, Bytes: in.File.Size}, rewrite.Count{Bytes: in.File.Size})
			}
		}
	}
	switch {
	case err != nil && len(groups) == 0:
		return err
	case fitForEngine && planned.data.before.Bytes>>30 >= engineGB && (err == nil || needsEngine(err)):
		return fmt.Errorf("%w: the files to compact have more than %d GB", rewrite.ErrRefused, engineGB)
	case w.DryRun:
		made = planned
	default:
		err = rewrite.MostSevere(w.compactGroups(ctx, t, groups, &made), err)
	}
	if w.reportProgress(result, &made); result.Message == "" && err == nil {
		report(result, "nothing to compact")
	}
	return err
}

// compactGroups rewrites and commits the groups. If a group is refused or invalidated, it continues with the other groups, and
// returns the most severe reason at the end. The groups with KeepsFiles are committed last and together, because the same equality
// deletes can apply to all of them.
func (w *worker) compactGroups(ctx context.Context, t *iceberg.Table, groups []rewrite.Group, made *progress) (mostSevere error) {
	pool := w.newCompactPool(t, groups)
	defer pool.drain(ctx)
	rewriting, cancel := context.WithCancel(ctx)
	defer cancel()
	var done []*rewrite.Compacted
	var bytes int64
	for i, g := range groups {
		c, err := pool.next(rewriting) // The result may belong to another group than g, but has the same KeepsFiles.
		if err != nil && !errors.Is(err, rewrite.ErrRefused) {
			cancel() // The other groups would only compete with this commit for the store.
			return causeOf(err, w.replace(ctx, done, made))
		}
		if mostSevere = rewrite.MostSevere(mostSevere, err); c != nil {
			done, bytes = append(done, c), bytes+c.Group.Before.Bytes
		}
		if i < len(groups)-1 && groups[i+1].KeepsFiles == g.KeepsFiles && (g.KeepsFiles || len(done) < commitGroups && bytes < commitBytes) {
			continue
		}
		err = w.replace(ctx, done, made)
		if err != nil && !errors.Is(err, rewrite.ErrConflict) {
			return err
		}
		mostSevere, done, bytes = rewrite.MostSevere(mostSevere, err), nil, 0
	}
	return mostSevere
}

// causeOf returns the error to report if a group has ended with first, and the step that followed with next, which may be nil. A store that
// has failed the group usually fails that step too, and its error must not hide the cause.
func causeOf(first, next error) error {
	if isSkipError(first) {
		return cmp.Or(next, first)
	}
	return first
}

// replace commits the groups that are still valid, and deletes the new files of the others.
func (w *worker) replace(ctx context.Context, done []*rewrite.Compacted, total *progress) (void error) {
	for len(done) > 0 {
		var refused error // set if the validation fails, in which case no commit was tried
		made, err := w.commit(ctx, func(t *iceberg.Table) (made *rewrite.Change, err error) {
			if refused = w.RequireNoBranchAhead(t); refused == nil {
				made, refused = rewrite.Replace(ctx, w.store, t, done, metadataFolder(t))
			}
			return made, refused
		})
		var conflict *rewrite.ConflictError
		switch {
		case err == nil:
			total.add(made, done[0].Group.KeepsFiles)
			return void
		case errors.As(err, &conflict):
			void = fmt.Errorf("%w; the next run tries again", err)
		case errors.Is(err, errOvertaken), errors.Is(err, errPostponed), isSkipError(refused):
			void = err
		default:
			return err
		}
		var valid []*rewrite.Compacted
		for i, c := range done {
			if conflict != nil && !slices.Contains(conflict.Void, i) {
				valid = append(valid, c)
			} else if err := w.discard(ctx, c.Paths); err != nil {
				return err
			}
		}
		done = valid
	}
	return void
}
