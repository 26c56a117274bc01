package rewrite

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sort"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// equalityIndex holds the equality delete files of a snapshot, by scope. A scope is one partition of one spec, or the whole table. The index
// keeps no list of delete files per data file, because such lists would take quadratic space: with a streaming writer, up to n delete files
// apply to each of n data files. Only the partition and the sequence number decide whether a delete file applies. Statistics are ignored.
type equalityIndex map[string]*equalityScope

// everywhere is the scope of the deletes that apply to all partitions.
const everywhere = ""

type equalityScope struct {
	files []rows.Sequenced // ordered by sequence number
	// sums[i] is the sum of the hashes of the first i files.
	sums []uint64
	// newest maps a field id to the highest sequence number of the deletes that use this field as a key.
	newest map[int64]int64
}

var equalitySeed = maphash.MakeSeed()

func indexEquality(files []scan.EqualityFile) equalityIndex {
	slices.SortStableFunc(files, func(a, b scan.EqualityFile) int { return cmp.Compare(a.Sequence, b.Sequence) })
	x := equalityIndex{}
	for _, f := range files {
		s := x[f.Scope]
		if s == nil {
			s = &equalityScope{sums: []uint64{0}, newest: map[int64]int64{}}
			x[f.Scope] = s
		}
		hash := maphash.Comparable(equalitySeed, struct {
			path     string
			sequence int64
		}{f.Path, f.Sequence})
		s.files, s.sums = append(s.files, rows.Sequenced{File: f.File, SequenceNumber: f.Sequence}), append(s.sums, s.sums[len(s.files)]+hash)
		for _, id := range f.EqualityIDs {
			s.newest[id] = f.Sequence
		}
	}
	return x
}

// after returns the index of the first file with a higher sequence number.
func (s *equalityScope) after(sequence int64) int {
	return sort.Search(len(s.files), func(i int) bool { return s.files[i].SequenceNumber > sequence })
}

// scopes returns the scopes that have deletes for a partition.
func (x equalityIndex) scopes(partition string) []*equalityScope {
	return slices.DeleteFunc([]*equalityScope{x[everywhere], x[partition]}, func(s *equalityScope) bool { return s == nil })
}

// newerThan returns the deletes that apply to a data file.
func (x equalityIndex) newerThan(partition string, sequence int64) (files []rows.Sequenced) {
	for _, s := range x.scopes(partition) {
		files = append(files, s.files[s.after(sequence):]...)
	}
	return files
}

// applyTo reports whether any deletes apply to a data file.
func (x equalityIndex) applyTo(f *liveFile) bool {
	return slices.ContainsFunc(x.scopes(f.Scope), func(s *equalityScope) bool { return s.after(f.sequence) < len(s.files) })
}

// keys returns the sorted ids of the key fields of the equality deletes that apply to a data file.
func (x equalityIndex) keys(f *liveFile) (ids []int64) {
	for _, s := range x.scopes(f.Scope) {
		for id, newest := range s.newest {
			if newest > f.sequence {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// digest returns a hash of the equality delete files that apply to a data file. It includes only the delete files up to the given sequence
// number.
func (x equalityIndex) digest(f *liveFile, through int64) (sum uint64) {
	for _, s := range x.scopes(f.Scope) {
		sum += s.sums[s.after(max(through, f.sequence))] - s.sums[s.after(f.sequence)]
	}
	return sum
}
