package rewrite

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	// minDeletedShare is the share of deleted rows from which a file is rewritten, whatever its size.
	minDeletedShare = 0.3
	// maxGroupBytes and maxGroupFiles limit a group, and so the work that one conflict voids.
	maxGroupBytes, maxGroupFiles = 4 << 30, 10_000
	// minFilesLeft replaces minSmallFiles for a group from which files were taken out.
	minFilesLeft = 2
	// minDeleteFiles is the number of files of position deletes from which those of a data file are merged.
	minDeleteFiles = 5
)

// member is a data file that may be part of a group.
type member interface {
	// weight returns its rows, and whether its deletes demand the rewrite.
	weight() (rows int64, manyDeletes bool)
}

func (c *candidate) weight() (int64, bool) { return c.File.Records, c.manyDeletes }
func (in Input) weight() (int64, bool)     { return in.File.Records, in.ManyDeletes }

// choose returns the groups of a partition's files that are worth rewriting.
func (p *planner) choose(files []*candidate) (groups [][]*candidate) {
	for _, f := range files {
		f.manyDeletes = p.deletedShare(f) >= minDeletedShare
	}
	files = slices.DeleteFunc(files, func(f *candidate) bool { return !p.isSmall(&f.File) && !f.manyDeletes })
	// The order of arrival keeps the ranges of time columns narrow.
	slices.SortStableFunc(files, func(a, b *candidate) int { return cmp.Compare(a.sequence, b.sequence) })
	for len(files) > 0 {
		n, size := 1, files[0].File.Size
		for ; n < min(len(files), maxGroupFiles) && size+files[n].File.Size <= maxGroupBytes; n++ {
			size += files[n].File.Size
		}
		if group := worthRewriting(files[:n], minSmallFiles); group != nil {
			groups = append(groups, group)
		}
		files = files[n:]
	}
	return groups
}

// worthRewriting leaves out files until none has more than half of the rows, unless its deletes demand the rewrite. A row's
// file therefore doubles with each rewrite, and a stream of small files does not rewrite the same rows all day.
// It returns nil if too few files are left.
func worthRewriting[F member](files []F, minFiles int) []F {
	var total int64
	demanded := false
	for _, f := range files {
		rows, manyDeletes := f.weight()
		total, demanded = total+rows, demanded || manyDeletes
	}
	for {
		i := slices.IndexFunc(files, func(f F) bool {
			rows, manyDeletes := f.weight()
			return rows > total/2 && !manyDeletes
		})
		if i < 0 {
			break
		}
		rows, _ := files[i].weight()
		total, files = total-rows, slices.Delete(files, i, i+1)
	}
	if len(files) < minFiles && !demanded {
		return nil
	}
	return files
}

// chooseToKeep returns the files of a partition that are in no group and get their deletes merged: those with equality
// deletes or many delete files, and those that share one of the many, which could not be removed otherwise.
func chooseToKeep(files []*candidate) (chosen []*candidate) {
	many := map[*scan.File]bool{}
	for _, f := range files {
		if !f.grouped && len(f.Deletes) >= minDeleteFiles {
			for _, d := range f.Deletes {
				many[d] = true
			}
		}
	}
	for _, f := range files {
		f.manyDeleteFiles = slices.ContainsFunc(f.Deletes, func(d *scan.File) bool { return many[d] })
		if !f.grouped && (f.hasEquality || f.manyDeleteFiles) {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

// deletedShare estimates the deleted rows of a file. Position deletes for several data files are assumed to hit them evenly.
func (p *planner) deletedShare(f *candidate) (share float64) {
	if f.matched != nil {
		share = float64(f.matched.GetCardinality()) / float64(f.File.Records)
	}
	for _, d := range f.Deletes {
		share += float64(d.Records) / float64(max(p.covered[d], 1))
	}
	return share
}
