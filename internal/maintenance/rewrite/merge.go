package rewrite

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// Small manifests or data files are merged only if there are at least minSmallFiles of them.
const minSmallFiles = 5

// MergeManifests merges the small manifests of each partition spec, and writes the new files into the given directory. It returns nil if
// nothing is worth merging. A dry run does the same work but writes nothing.
func MergeManifests(ctx context.Context, store Store, t *iceberg.Table, folder string, dryRun bool) (*Change, error) {
	if err := checkTable(t); err != nil {
		return nil, err
	}
	s, err := openSource(ctx, store, t)
	if s == nil || err != nil {
		return nil, err
	}
	// Merge only manifests below half the target size, because two larger manifests would not fit into one.
	limit := manifestTarget(t) / 2
	small := slices.DeleteFunc(slices.Clone(s.manifests), func(l *manifest.Listed) bool { return l.Length >= limit })
	d := newDraft(s, folder)
	d.dryRun = dryRun
	enough := func(all []*manifest.Listed) [][]*manifest.Listed {
		return slices.DeleteFunc(s.byKind(all), func(alike []*manifest.Listed) bool { return len(alike) < minSmallFiles })
	}
	small = slices.Concat(enough(small)...)
	if err := s.readHeaders(ctx, small); err != nil {
		return nil, err
	}
	var skipped error
	var groups [][]*manifest.Listed
	for _, manifests := range enough(small) {
		if _, err := s.layout(manifests[0].SpecID); err != nil {
			skipped = cmp.Or(skipped, err)
			continue
		}
		groups = append(groups, manifests)
	}
	if len(groups) == 0 {
		return nil, skipped
	}
	if err := d.rewrite(ctx, groups, func(r *manifest.Record) []*manifest.Record { return []*manifest.Record{r} }); err != nil {
		return nil, err
	}
	c := &Change{}
	for l := range d.replaced {
		c.Before.add(l.Length)
	}
	for _, l := range d.created {
		c.After.add(l.Length)
	}
	if err := d.finish(ctx, c, "replace", "manifests", totalsOf(t, s.snapshot.ID)); err != nil {
		return nil, err
	}
	return c, nil
}
