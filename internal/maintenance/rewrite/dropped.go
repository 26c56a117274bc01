package rewrite

import (
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// checkDropped refuses a spec if clients disagree on its deletes, because the column of a partition field was dropped.
//
// Java reads the values of such a field as null unless the transform has a type of its own, so equality deletes reach other
// partitions. Java can also write null when it copies an entry, so a file and its deletes can get different partitions.
func (s *source) checkDropped(spec *types.PartitionSpec) error {
	for position := range spec.Fields {
		f := &spec.Fields[position]
		if _, found, _ := s.table.FieldType(s.table.Schema(nil), f.SourceIDs[0]); found || f.IsVoid() {
			continue
		}
		var hasDeletes, hasOnlyNull bool
		for _, l := range s.manifests {
			if l.SpecID == spec.ID {
				hasDeletes, hasOnlyNull = hasDeletes || l.Deletes, hasOnlyNull || l.MayHaveOnlyNull(position)
			}
		}
		if s.withEquality[spec.ID] && f.ResultWithoutSource() == nil || hasDeletes && hasOnlyNull {
			return refused("the column of the partition field %.100s was dropped, so clients disagree on the deletes in spec %d; copy the rows to a new table", f.Name, spec.ID)
		}
	}
	return nil
}

// noteEquality records whether a manifest of delete files has equality deletes.
func (s *source) noteEquality(l *manifest.Listed, m *manifest.Manifest) {
	for i := 0; i < m.Len() && !s.withEquality[l.SpecID]; i++ {
		if m.Number(manifest.Content, i) == contentEqualityDeletes {
			s.withEquality[l.SpecID] = true
			delete(s.layouts, l.SpecID)
		}
	}
}
