package rewrite

import (
	"math"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// deleteUses finds the delete files of a snapshot that apply to no data file.
type deleteUses struct {
	deletes map[deleteKey]*liveDelete
	// oldest maps each scope to the lowest sequence number of the remaining data files in that scope. A scope is a partition or the whole table.
	// Equality deletes with a higher sequence number are still needed.
	oldest map[string]int64
}

// liveDelete is a delete file of the snapshot.
type liveDelete struct {
	manifests []*manifest.Listed // that list it
	// needed is true if the file can apply to rows that remain.
	needed bool
	// mustGo is true if this is a deletion vector, and its data file is being removed or gets a new deletion vector.
	mustGo bool
}

func newDeleteUses() *deleteUses {
	return &deleteUses{deletes: map[deleteKey]*liveDelete{}, oldest: map[string]int64{}}
}

// visit records a manifest whose data files all stay as they are.
func (u *deleteUses) visit(m *visited) {
	u.addDeletes(m)
	for i := range m.files {
		u.keep(&m.files[i])
	}
}

// keep records a data file that stays as it is.
func (u *deleteUses) keep(f *liveFile) {
	u.needPositions(f)
	u.needEquality(f.Scope, f.sequence)
}

// dropVector records a data file that is removed, or gets another deletion vector.
func (u *deleteUses) dropVector(f *liveFile) {
	for _, d := range f.Deletes {
		u.deletes[keyOf(d)].mustGo = d.Format == "puffin"
	}
}

func (u *deleteUses) addDeletes(m *visited) {
	for i := 0; m.listed.Deletes && i < m.manifest.Len(); i++ {
		key := keyAt(m.manifest, i)
		if u.deletes[key] == nil {
			u.deletes[key] = &liveDelete{}
		}
		u.deletes[key].manifests = append(u.deletes[key].manifests, m.listed)
	}
}

func (u *deleteUses) needPositions(f *liveFile) {
	for _, d := range f.Deletes {
		u.deletes[keyOf(d)].needed = true
	}
}

// needEquality records that a data file with the given partition and sequence number stays. The partition's equality deletes with a higher
// sequence number are then still needed.
func (u *deleteUses) needEquality(partition string, sequence int64) {
	for _, scope := range []string{everywhere, partition} {
		if oldest, ok := u.oldest[scope]; !ok || sequence < oldest {
			u.oldest[scope] = sequence
		}
	}
}

// unused returns the delete files that can be removed. Call it after the walk of a snapshot. If no manifests can be written for a
// file's partition spec, the file is left out of the result, because keeping it is harmless. Files with mustGo set are returned
// even then.
func (u *deleteUses) unused(s *source) map[deleteKey]*liveDelete {
	for _, key := range s.positions.unread {
		u.deletes[key].needed = true
	}
	for name, scope := range s.equality {
		oldest, ok := u.oldest[name]
		if !ok {
			oldest = math.MaxInt64
		}
		for _, f := range scope.files[scope.after(oldest):] {
			u.deletes[keyOf(f.File)].needed = true
		}
	}
	unused := map[deleteKey]*liveDelete{}
	for key, d := range u.deletes {
		if !d.needed && (d.mustGo || !slices.ContainsFunc(d.manifests, func(l *manifest.Listed) bool { return !s.hasLayout(l.SpecID) })) {
			unused[key] = d
		}
	}
	return unused
}
