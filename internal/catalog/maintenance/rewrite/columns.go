package rewrite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// groupByColumns divides chosen files into groups that lack the same columns. See AbsentFields for the reason.
// It leaves out refused files, and returns the gravest refusal together with the groups.
func (p *planner) groupByColumns(ctx context.Context, files []liveFile) (groups []Group, err error) {
	absent, refusals := make([][]int, len(files)), make([]error, len(files))
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(readAtOnce)
	for i := range files {
		if !files[i].hasAllColumns {
			reading.Go(func() (err error) {
				absent[i], err = p.inspector.AbsentFields(ctx, &files[i].File)
				if errors.Is(err, ErrRefused) {
					refusals[i], err = err, nil
				}
				return err
			})
		}
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	var sets [][]int
	bySet := map[string][]liveFile{}
	for i, set := range absent {
		if refusals[i] != nil {
			continue
		}
		key := fmt.Sprint(set)
		if bySet[key] == nil {
			sets = append(sets, set)
		}
		bySet[key] = append(bySet[key], files[i])
	}
	for _, set := range sets {
		if alike := p.withoutDominant(bySet[fmt.Sprint(set)]); p.isWorthRewriting(alike, 2) {
			groups = append(groups, newGroup(p.snapshot, alike, set))
		}
	}
	return groups, Gravest(refusals...)
}

// showsAllFields reports whether the statistics of file i prove that it has some fields, so that its footer need not be read.
func showsAllFields(m *manifest.Manifest, i int, fields []iceberg.Field) bool {
	return !slices.ContainsFunc(fields, func(f iceberg.Field) bool {
		if len(f.Type.Fields) > 0 {
			return !showsAllFields(m, i, f.Type.Fields)
		}
		c := m.Column(f.ID)
		return c == nil || m.Count(c, manifest.ColumnSize, i) <= 0
	})
}
