package rewrite

import (
	"cmp"
	"slices"
)

const (
	// minDeletedShare is the share of deleted rows from which a file is rewritten, whatever its size.
	minDeletedShare = 0.3
	// maxGroupBytes and maxGroupFiles limit a group, and so the work that one conflict voids.
	maxGroupBytes, maxGroupFiles = 4 << 30, 10_000
)

// choose returns the groups of a partition's files that are worth rewriting.
func (p *planner) choose(files []liveFile) (groups [][]liveFile) {
	files = slices.DeleteFunc(files, func(f liveFile) bool { return !p.isSmall(&f) && !p.hasManyDeletes(&f) })
	// The order of arrival keeps the ranges of time columns narrow.
	slices.SortStableFunc(files, func(a, b liveFile) int { return cmp.Compare(a.sequence, b.sequence) })
	for len(files) > 0 {
		n, size := 1, files[0].File.Size
		for ; n < min(len(files), maxGroupFiles) && size+files[n].File.Size <= maxGroupBytes; n++ {
			size += files[n].File.Size
		}
		group := p.withoutDominant(files[:n])
		if p.isWorthRewriting(group, minSmallFiles) {
			groups = append(groups, group)
		}
		files = files[n:]
	}
	return groups
}

func (p *planner) isWorthRewriting(files []liveFile, minFiles int) bool {
	return len(files) >= minFiles || slices.ContainsFunc(files, func(f liveFile) bool { return p.hasManyDeletes(&f) })
}

// withoutDominant leaves out files until none has more than half of the rows, unless its deletes demand the rewrite. A row's
// file therefore doubles with each rewrite, and a stream of small files does not rewrite the same rows all day.
func (p *planner) withoutDominant(files []liveFile) []liveFile {
	var total int64
	for _, f := range files {
		total += f.File.Records
	}
	for {
		i := slices.IndexFunc(files, func(f liveFile) bool { return f.File.Records > total/2 && !p.hasManyDeletes(&f) })
		if i < 0 {
			return files
		}
		total -= files[i].File.Records
		files = slices.Delete(files, i, i+1)
	}
}

// hasManyDeletes estimates the deleted rows of a file. A delete file for several data files is assumed to hit them evenly.
func (p *planner) hasManyDeletes(f *liveFile) bool {
	share := 0.0
	for _, d := range f.Deletes {
		share += float64(d.Records) / float64(max(p.covered[d], 1))
	}
	return share >= minDeletedShare
}
