package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// Erasure is a plan that physically removes all deleted rows and dropped columns from the files of main.
type Erasure struct {
	// Groups lists the files to rewrite. The caller passes each group to Compact, and the results to Replace.
	Groups []Group
	// snapshot is the snapshot on which the plan is based, or nil. leaving holds the paths of the files that the
	// erasure must remove: the snapshot's delete files, and the data files to rewrite.
	snapshot  *iceberg.Snapshot
	leaving   map[string]bool
	isDropped func(id int) bool
}

// PlanErasure plans the erasure of a table's deleted data. It may return both a plan and an error. The error then explains why the plan is
// incomplete. If a column was ever dropped from the table, PlanErasure reads the footer of each data file, because manifests need not list all
// columns of a file.
func PlanErasure(ctx context.Context, store Store, t *iceberg.Table, anyEqualityKey bool) (*Erasure, error) {
	e := &Erasure{leaving: map[string]bool{}}
	p, err := newPlanner(ctx, store, t, false)
	if err = cmp.Or(checkTable(t), err); p == nil || err != nil {
		return e, err
	}
	p.erases, p.smallBytes, p.inspector.AnyEqualityKey = true, 0, anyEqualityKey
	e.snapshot, e.isDropped = new(p.snapshot), p.inspector.DroppedFields()
	if e.isDropped != nil {
		p.smallBytes = math.MaxInt64 // Each file is a candidate.
	}
	var kept error
	uses := newDeleteUses()
	if err := p.walk(ctx, func(v *visited) error {
		uses.visit(v)
		for i := range v.files {
			kept = MostSevere(kept, v.files[i].kept)
		}
		return p.visit(v)
	}); err != nil {
		return e, err
	}
	p.smallBytes = 0 // No file is rewritten for its size.
	if kept = MostSevere(kept, p.findDropped(ctx, e.isDropped)); isFailure(kept) {
		return e, kept
	}
	e.Groups, err = p.groups(ctx, uses)
	for key := range uses.deletes {
		e.leaving[key.path] = true
	}
	for _, f := range slices.Concat(p.candidates...) {
		if f.hasDeletedData() {
			e.leaving[f.File.Path] = true
		}
	}
	return e, MostSevere(kept, err)
}

func (c *candidate) hasDeletedData() bool {
	return c.hasDropped || len(c.Deletes) > 0 || c.matched != nil
}

// findDropped sets hasDropped on each candidate file that still stores a dropped column. If some files can't be
// checked, it returns the most severe error.
func (p *planner) findDropped(ctx context.Context, isDropped func(id int) bool) error {
	if isDropped == nil {
		return nil
	}
	files := slices.Concat(p.candidates...)
	refusals := make([]error, len(files))
	err := parallel.Each(ctx, parallel.AtOnce(readAtOnce), files, func(ctx context.Context, i int, f *candidate) error {
		if f.hasDropped, refusals[i] = p.inspector.HasField(ctx, &f.File, isDropped); isFailure(refusals[i]) {
			return refusals[i]
		}
		return nil
	})
	return cmp.Or(err, MostSevere(refusals...))
}

// CleanManifests returns a new snapshot with rewritten manifests, which contain no values from the removed files. Call it after the groups are
// committed. If both results are nil, the erasure is complete: main contains no data that was deleted before the plan.
func (e *Erasure) CleanManifests(ctx context.Context, store Store, t *iceberg.Table, folder string) (*Change, error) {
	s, err := openSource(ctx, store, t)
	if s == nil || err != nil {
		return nil, err
	}
	if e.snapshot == nil || !isAncestor(t, e.snapshot.ID) {
		return nil, fmt.Errorf("%w: main was replaced or rolled back", ErrConflict)
	}
	var unclean []*manifest.Listed
	if err := s.fetch(ctx, s.manifests, func(l *manifest.Listed, body []byte) error {
		clean, err := e.isClean(s, l, body)
		if !clean {
			unclean = append(unclean, l)
		}
		return err
	}); err != nil || len(unclean)+s.emptied == 0 {
		return nil, err
	}
	if err := s.readHeaders(ctx, unclean); err != nil {
		return nil, err
	}
	d, c := newDraft(s, folder), &Change{Before: Count{Files: int64(len(unclean) + s.emptied)}}
	d.narrowsSummaries = true
	if err := d.rewrite(ctx, s.byKind(unclean), func(r *manifest.Record) []*manifest.Record { return []*manifest.Record{r} }); err != nil {
		return nil, err
	}
	return c, d.finish(ctx, c, "replace", "manifests", totalsOf(t, s.snapshot.ID))
}

// isClean reports whether a manifest has no deleted values. It returns a refusal if rewriting the manifest would not
// remove them.
func (e *Erasure) isClean(s *source, l *manifest.Listed, body []byte) (bool, error) {
	layout, err := s.layout(l.SpecID)
	if err != nil {
		return false, err
	}
	for _, f := range s.spec(l.SpecID).Fields {
		if e.isDropped != nil && !f.IsVoid() && slices.ContainsFunc(f.SourceIDs, e.isDropped) {
			return false, refused("the partition field %.100s has values of a dropped column; rewrite the files of spec %d with an engine", f.Name, l.SpecID)
		}
	}
	if err := s.readRecords(l, body, func(r *manifest.Record) error {
		if e.leaving[r.Path] {
			return refused("%s is still in the table, and may have deleted values", r.Path)
		}
		return nil
	}); err != nil {
		return false, err
	}
	removed, err := layout.FindRemoved(bytes.NewReader(body), l)
	if removed.InSummaries && s.hasDisputedOrder(l.SpecID) {
		return false, refused("the manifest list has the UUID or floating-point number of a deleted partition; rewrite the manifests with an engine")
	}
	return removed == manifest.Removed{}, err
}

func (s *source) hasDisputedOrder(specID int) bool {
	return s.needsSummaries(specID, func(int) bool { return false })
}
