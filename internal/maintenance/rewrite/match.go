package rewrite

import (
	"context"
	"runtime/debug"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// maxKeyBytes limits the keys of equality deletes in memory.
const maxKeyBytes = 256 << 20

// keyBytes returns the memory limit for the keys of equality deletes. A plan also stores the positions of the rows that those deletes remove.
// The limit for these positions is half the limit for the keys.
func keyBytes() int64 { return min(debug.SetMemoryLimit(-1)/3, maxKeyBytes) }

// matchKeys finds the rows that equality deletes remove from the files of a partition. If a file's deleted rows can't be
// determined, the file is excluded from all groups. matchKeys returns the most severe reason for such an exclusion.
func (p *planner) matchKeys(ctx context.Context, files []*candidate) error {
	files = slices.DeleteFunc(slices.Clone(files), func(f *candidate) bool { return !f.hasEquality })
	if len(files) == 0 {
		return nil
	}
	if p.matchedBytes > keyBytes()/2 {
		later := refused("the deletes of further partitions exceed the worker's memory; the next run continues with them")
		for _, f := range files {
			f.inspected, f.refused = true, later
		}
		return later
	}
	fit, kept := p.inspect(ctx, files)
	if fit == nil {
		return kept
	}
	data, oldest := make([]rows.Sequenced, len(fit)), fit[0].sequence
	for i, f := range fit {
		data[i], oldest = rows.Sequenced{File: &f.File, SequenceNumber: f.sequence}, min(oldest, f.sequence)
	}
	matches, err := rows.MatchKeys(ctx, p.store, p.table, data, p.equality.newerThan(fit[0].Scope, oldest), keyBytes())
	if err != nil {
		return err
	}
	for i, m := range matches {
		if fit[i].matched, fit[i].refused, kept = m.Deleted, m.Refused, MostSevere(kept, m.Refused); m.Deleted != nil {
			m.Deleted.RunOptimize()
			p.matchedBytes += int64(m.Deleted.GetSizeInBytes())
		}
	}
	return kept
}
