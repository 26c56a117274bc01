package iceberg

import "strconv"

// RowCount is the number of rows that a snapshot's summary gives.
type RowCount struct {
	Rows int64
	// Exact is false if there are delete files: a summary does not say how many rows they hide.
	Exact bool
}

// CurrentRows returns the rows of the main branch, or nil if the summary of its snapshot has no count.
func (t *Table) CurrentRows() *RowCount {
	if t.currentSnapshotID == noSnapshot {
		return &RowCount{Exact: true}
	}
	return t.RowsAt(t.currentSnapshotID)
}

// RowsAt returns the rows of a snapshot, or nil if the table lacks it or its summary has no count.
func (t *Table) RowsAt(id int64) *RowCount {
	summary := t.SnapshotSummary(id)
	rows, err := strconv.ParseInt(summary["total-records"], 10, 64)
	if err != nil || rows < 0 {
		return nil
	}
	deleted, _ := strconv.ParseUint(summary["total-position-deletes"], 10, 63)
	files := summary["total-delete-files"]
	return &RowCount{max(rows-int64(deleted), 0), deleted == 0 && (files == "" || files == "0")}
}
