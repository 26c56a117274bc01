package rewrite

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// markAdded finds the files that lack field ids, and so came by add_files. A file whose footer is damaged is left to inspect, which refuses it.
func (p *planner) markAdded(ctx context.Context, files []*candidate) error {
	return parallel.Each(ctx, parallel.AtOnce(smallReadsAtOnce), files, func(ctx context.Context, _ int, f *candidate) (err error) {
		f.idsChecked, f.added = true, !iceberg.HasWritersName(f.File.Path)
		if !f.added {
			f.added, err = p.inspector.LacksFieldIDs(ctx, &f.File)
		}
		if isFailure(err) {
			return err
		}
		return nil
	})
}

// leaveAdded marks the added files that choose would merge. It repeats, because choose can take other files in their place.
func (p *planner) leaveAdded(ctx context.Context, partitions ...[]*candidate) error {
	for p.keepsAdded {
		var chosen []*candidate
		for _, files := range partitions {
			chosen = append(chosen, slices.Concat(p.choose(slices.Clone(files))...)...)
		}
		chosen = slices.DeleteFunc(chosen, func(f *candidate) bool { return f.idsChecked || f.manyDeletes })
		if err := p.markAdded(ctx, chosen); err != nil || len(chosen) == 0 {
			return err
		}
	}
	return nil
}

// leftPaths returns the files that stay only because they were added.
func leftPaths(files []*candidate) (paths []string) {
	for _, f := range files {
		if f.added && !f.manyDeletes {
			paths = append(paths, f.File.Path)
		}
	}
	return paths
}

// requireNoneAdded returns a refusal if one of the files was added.
func (p *planner) requireNoneAdded(ctx context.Context, files []*candidate) error {
	if err := p.markAdded(ctx, files); err != nil {
		return err
	}
	if left := leftPaths(files); left != nil {
		return refused("it could merge files without Iceberg's field ids, such as %s; to allow that, run table maintain --only compact", left[0])
	}
	return nil
}
