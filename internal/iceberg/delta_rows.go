package iceberg

// onlyRewrites reports whether the snapshot with the id "to" descends from the snapshot "from" without any change of rows.
// It returns false if the table lacks a snapshot in between.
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
