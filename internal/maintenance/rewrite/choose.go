package rewrite

import (
	"cmp"
	"math"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	// A file is rewritten regardless of its size if at least minDeletedShare of its rows are deleted.
	minDeletedShare = 0.3
	// maxGroupBytes and maxGroupFiles limit a group, and so the work that is lost in one conflict.
	maxGroupBytes, maxGroupFiles = 4 << 30, 10_000
	// minFilesLeft is the minimum number of files in a group after refused files were removed from the group. For a new group, the minimum is
	// minSmallFiles.
	minFilesLeft = 2
	// A file of at least costlyBytes is not rewritten just to merge it with much smaller files.
	costlyBytes = 8 << 20
)

// member is a data file that may be part of a group.
type member interface {
	// weight returns the data file. The result manyDeletes is true if the file's deletes alone make the file worth rewriting.
	weight() (f *scan.File, manyDeletes bool)
}

func (c *candidate) weight() (*scan.File, bool) { return &c.File, c.manyDeletes }
func (in Input) weight() (*scan.File, bool)     { return &in.File, in.ManyDeletes }

// choose returns the groups of a partition's files that are worth rewriting.
func (p *planner) choose(files []*candidate) (groups [][]*candidate) {
	for _, f := range files {
		f.manyDeletes = p.deletedShare(f) >= minDeletedShare || (p.erases && f.hasDeletedData())
	}
	files = slices.DeleteFunc(files, func(f *candidate) bool {
		isMergeable := p.isSmall(&f.File) && !f.added
		return !isMergeable && !f.manyDeletes
	})
	// Sort the files by arrival, so that each new file covers a narrow range of its time columns.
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

// worthRewriting returns the files that are worth rewriting together, or nil if there are too few. It leaves out a file that is much larger
// than the others, unless the file's deletes alone justify a rewrite. As a result, each rewrite moves a row into a file of at least twice the
// size. This keeps a stream of small files from causing constant rewrites of the same rows.
func worthRewriting[F member](files []F, minFiles int) []F {
	var total int64
	var optional []*scan.File
	for _, member := range files {
		f, manyDeletes := member.weight()
		if total += f.Records; !manyDeletes {
			optional = append(optional, f)
		}
	}
	demanded, limit := len(optional) < len(files), dwarfingRows(optional, total)
	files = slices.DeleteFunc(files, func(member F) bool {
		f, manyDeletes := member.weight()
		return f.Records >= limit && !manyDeletes
	})
	if len(files) < minFiles && !demanded {
		return nil
	}
	return files
}

// dwarfingRows returns the row count at or above which a file is too large for its group, and is excluded. total is the row count
// of the whole group. There are two rules:
//   - A file is excluded if it has more rows than all smaller files together.
//   - Up to four files of at least costlyBytes are excluded together if each has more than twice as many rows as all remaining
//     files.
func dwarfingRows(files []*scan.File, total int64) (limit int64) {
	slices.SortFunc(files, func(a, b *scan.File) int { return cmp.Compare(b.Records, a.Records) })
	limit, larger := math.MaxInt64, 0
	for _, f := range files {
		total -= f.Records
		if larger++; larger == minSmallFiles {
			break
		}
		if larger == 1 && f.Records > total || f.Size >= costlyBytes && f.Records > 2*total {
			limit, larger = f.Records, 0
		}
	}
	return limit
}

// deletedShare estimates the fraction of a file's rows that are deleted. If a position delete file applies to several data files,
// its deletes are assumed to be spread evenly over their rows.
func (p *planner) deletedShare(f *candidate) (share float64) {
	if f.matched != nil {
		share = float64(f.matched.GetCardinality()) / float64(f.File.Records)
	}
	for _, d := range f.Deletes {
		share += float64(d.Records) / float64(max(p.covered[d], 1))
	}
	return share
}
