package rewrite

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// groupByColumns divides inspected files into groups that lack the same columns. See Inspect for the reason.
func (p *planner) groupByColumns(files []liveFile) (groups []Group) {
	var sets [][]int
	bySet := map[string][]liveFile{}
	for _, f := range files {
		key := fmt.Sprint(f.absent)
		if bySet[key] == nil {
			sets = append(sets, f.absent)
		}
		bySet[key] = append(bySet[key], f)
	}
	for _, set := range sets {
		if alike := p.withoutDominant(bySet[fmt.Sprint(set)]); p.isWorthRewriting(alike, 2) {
			groups = append(groups, newGroup(p.snapshot, alike, set))
		}
	}
	return groups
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
