package rewrite

import (
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// checkDropped refuses a partition spec if the source column of a partition field was dropped, and clients therefore disagree on which rows
// are deleted.
//
// Java reads the values of such a field as null, unless the transform's result type is independent of the column. Equality deletes then also
// apply to other partitions. Java can also write null when it copies a manifest entry, so a data file and its deletes can end up in different
// partitions.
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
