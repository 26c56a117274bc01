package client

import (
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/rowcount"
)

// AnyInvalid reports whether any of the counts is negative or not a number.
func AnyInvalid(counts ...Count) bool {
	return slices.ContainsFunc(counts, func(c Count) bool { return c.Invalid })
}

// AddsDeletes reports whether a snapshot added delete files.
func (s *Summary) AddsDeletes() bool {
	return s.AddedDeleteFiles.N > 0 || s.AddedPositionDeletes.N > 0 || s.AddedEqualityDeletes.N > 0
}

// HasDeletes reports whether delete files may hide rows of a snapshot's data files.
func (s *Summary) HasDeletes() bool {
	return s.AddsDeletes() || s.TotalDeleteFiles.N > 0 || s.TotalPositionDeletes.N > 0 || s.TotalEqualityDeletes.N > 0 ||
		AnyInvalid(s.TotalDeleteFiles, s.TotalPositionDeletes, s.TotalEqualityDeletes)
}

// Rows estimates how many rows a query of the snapshot returns. It returns nil if the summary has no row count.
func (s *Summary) Rows() *management.Rows {
	return (*management.Rows)(rowcount.Of(map[string]string{
		"total-records":          s.TotalRecords.text(),
		"total-delete-files":     s.TotalDeleteFiles.text(),
		"added-delete-files":     s.AddedDeleteFiles.text(),
		"total-position-deletes": s.TotalPositionDeletes.text(),
		"added-position-deletes": s.AddedPositionDeletes.text(),
		"total-equality-deletes": s.TotalEqualityDeletes.text(),
		"added-equality-deletes": s.AddedEqualityDeletes.text(),
	}))
}

// text formats the count as a value of a snapshot summary: "" if it is missing, and "-1" if it is invalid.
func (c Count) text() string {
	switch {
	case c.Invalid:
		return "-1"
	case !c.Known:
		return ""
	}
	return strconv.FormatUint(c.N, 10)
}

// RowsAreExact reports whether a query of a snapshot finds TotalRecords rows.
func (s *Summary) RowsAreExact() bool {
	rows := s.Rows()
	return rows != nil && rows.Exact
}

// RowsText returns the result of Rows in words.
func (s *Summary) RowsText(number func(uint64) string) string {
	rows := s.Rows()
	if rows == nil {
		return "unknown"
	}
	return rows.Text(number)
}

// CompleteSummary returns the snapshot's summary. If status describes the same snapshot, the result includes the totals that the node has
// counted. The status may be nil.
func (s *Snapshot) CompleteSummary(status *management.TableStatus) map[string]string {
	if status == nil || status.Current == nil || status.Current.ID != s.ID {
		return s.Summary
	}
	return status.Current.Summary
}
