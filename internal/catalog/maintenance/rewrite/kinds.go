package rewrite

import (
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// manifestKind says which files can share a manifest.
//
// Java takes a null partition for the lowest value, unless the summaries of its manifest rule the filter out. So
// "DELETE WHERE p < 2 OR q = 7" also removes the partition (null, 8) if its manifest has p = 1 or q = 7. The rows and deletes
// of a null partition must therefore never get into a manifest with wider summaries.
type manifestKind struct {
	specID  int
	deletes bool
	nulls   string // is "" without a null partition
}

// addedNulls marks the new files of one group in a null partition. They have the rows of several manifests, so they get their own.
const addedNulls = "added"

// kindOf lets a manifest with a null partition merge only with those that have the same summaries.
func (s *source) kindOf(l *manifest.Listed) manifestKind {
	kind := manifestKind{specID: l.SpecID, deletes: l.Deletes}
	if s.anyPartitionField(l.SpecID, l.MayHaveNull) {
		kind.nulls = "summaries " + l.SummariesKey()
	}
	return kind
}

// destination returns the kind of the new manifest for an entry that comes from a manifest of some kind.
func (s *source) destination(kind manifestKind, r *manifest.Record) manifestKind {
	switch {
	case kind.nulls == "" || r.Status == manifest.FileExisting:
	case r.Status == manifest.FileDeleted:
		kind.nulls = "removed"
	case s.anyPartitionField(kind.specID, func(i int) bool { return !r.Partition[i].Valid }):
		kind.nulls = addedNulls
	default:
		kind.nulls = ""
	}
	return kind
}

// anyPartitionField reports whether has is true for the position of a field. It leaves out void fields, which no filter uses.
func (s *source) anyPartitionField(specID int, has func(position int) bool) bool {
	if spec := s.spec(specID); spec != nil {
		for i, f := range spec.Fields {
			if !strings.EqualFold(f.Transform, "void") && has(i) {
				return true
			}
		}
	}
	return false
}

// byKind groups manifests by kind, and keeps their order.
func (s *source) byKind(manifests []*manifest.Listed) (groups [][]*manifest.Listed) {
	indexes := map[manifestKind]int{}
	for _, l := range manifests {
		kind := s.kindOf(l)
		i, ok := indexes[kind]
		if !ok {
			i = len(groups)
			indexes[kind], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], l)
	}
	return groups
}
