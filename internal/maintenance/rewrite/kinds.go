package rewrite

import (
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// manifestKind says which files can share a manifest.
//
// In Java, the result of a filter can depend on a manifest's partition summaries. Java first uses the summaries to skip whole
// manifests. Within the other manifests, it treats a null partition value as the lowest value. So "DELETE WHERE p < 2 OR q = 7"
// also removes the partition (null, 8), but only if the same manifest has p = 1 or q = 7. The files of a null partition must
// therefore stay in manifests with unchanged summaries.
//
// The same holds for partitions of UUIDs and floating-point numbers. Java orders UUIDs as signed numbers and -0.0 below 0.0, while
// other clients don't, so no range is right for all clients.
type manifestKind struct {
	specID  int
	deletes bool
	apart   string // is "" if any summaries will do
	// old is the layout for a manifest that must keep an old schema in its header. It is nil if the header gets the current schema. See the Go
	// type "headers".
	old *manifest.Layout
}

// addedApart is the value of manifestKind.apart for a compaction's new files, if their partition needs unchanged summaries. The new files
// combine rows from several manifests, so they get a separate manifest.
const addedApart = "added"

// needsSummaries reports whether a rewritten manifest of a spec must keep its partition summaries unchanged. This is the case if a partition
// value may be null, or if clients disagree on the order of a partition field's values. See manifestKind.
func (s *source) needsSummaries(specID int, mayBeNull func(position int) bool) bool {
	layout, _ := s.layout(specID) // No manifest is written without one.
	return s.anyPartitionField(specID, func(i int) bool { return mayBeNull(i) || layout != nil && layout.HasDisputedOrder(i) })
}

// kindOf returns the kind of a manifest. A manifest that must keep its summaries shares its kind only with manifests that have the same summaries.
func (s *source) kindOf(l *manifest.Listed) manifestKind {
	kind := manifestKind{specID: l.SpecID, deletes: l.Deletes, old: s.headers.old[l]}
	if s.needsSummaries(l.SpecID, l.MayHaveNull) {
		kind.apart = "summaries " + l.SummariesKey()
	}
	return kind
}

// destination returns the kind of the new manifest for the entry r, which comes from a manifest of the given kind.
func (s *source) destination(kind manifestKind, r *manifest.Record) manifestKind {
	if r.Status != manifest.FileExisting {
		kind.old = nil
	}
	switch {
	case kind.apart == "" || r.Status == manifest.FileExisting:
	case r.Status == manifest.FileDeleted:
		kind.apart = "removed"
	case s.needsSummaries(kind.specID, func(i int) bool { return !r.Partition[i].Valid }):
		kind.apart = addedApart
	default:
		kind.apart = ""
	}
	return kind
}

// anyPartitionField reports whether the given predicate is true for any field of a spec. The predicate receives the field's position. Void
// fields are skipped, because no filter uses them.
func (s *source) anyPartitionField(specID int, has func(position int) bool) bool {
	if spec := s.spec(specID); spec != nil {
		for i, f := range spec.Fields {
			if !f.IsVoid() && has(i) {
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
