package iceberg

import "strconv"

// upkeepActions are the updates that maintenance consists of. Delta decides about each snapshot and ref by itself.
var upkeepActions = []string{
	"add-snapshot", "set-snapshot-ref", "remove-snapshot-ref", "remove-snapshots", "remove-schemas", "remove-partition-specs",
	"set-statistics", "remove-statistics", "set-partition-statistics", "remove-partition-statistics", "add-encryption-key", "remove-encryption-key",
}

// OnlyMaintenance reports whether the updates of a table only rewrite files, expire snapshots or change statistics. The catalog's
// maintenance and that of engines count alike.
func (d *Delta) OnlyMaintenance() bool { return len(d.Updates) > 0 && !d.edits }

// onlyRewrites reports whether one snapshot follows another, and no snapshot on the way changes rows. It is false if the
// table lacks one of those.
func (t *Table) onlyRewrites(from, to int64) bool {
	seen := map[int64]bool{}
	for to != from && !seen[to] {
		s, ok := t.Snapshot(to)
		if !ok || s.ChangesRows() || s.ParentID == nil {
			return false
		}
		seen[to], to = true, *s.ParentID
	}
	return to == from
}

// Branches returns the names of the table's branches.
func (t *Table) Branches() (names []string) {
	for _, ref := range t.allRefs() {
		if ref.Type == Branch {
			names = append(names, ref.name)
		}
	}
	return names
}

// RowRange has the limits of the number of rows in a snapshot. They differ if it has delete files.
type RowRange struct{ Least, Most int64 }

// RowRangeOf returns the rows by the summary of a snapshot, or nil if that has no total. A position delete hides one row or
// none, and an equality delete any number.
func RowRangeOf(summary map[string]string) *RowRange {
	count := func(name string) int64 {
		if n, err := strconv.ParseInt(summary[name], 10, 64); err == nil {
			return n
		}
		return -1
	}
	total, positions, equalities := count("total-records"), count("total-position-deletes"), count("total-equality-deletes")
	switch {
	case total < 0:
		return nil
	case max(positions, equalities, count("total-delete-files"), count("added-delete-files")) <= 0:
		return &RowRange{total, total}
	case equalities == 0 && positions > 0:
		return &RowRange{max(total-positions, 0), total}
	}
	return &RowRange{0, total}
}
