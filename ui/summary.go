package ui

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// unknown stands for a count that the engine did not write.
const unknown = "unknown"

func countText(c client.Count) string {
	if !c.Known {
		return unknown
	}
	return grouped(c.N)
}

func sizeText(c client.Count) string {
	if !c.Known {
		return unknown
	}
	return asBytes.text(float64(c.N))
}

// addsDeletes reports whether a snapshot added delete files.
func addsDeletes(s *client.Summary) bool {
	return s.AddedDeleteFiles.N > 0 || s.AddedPositionDeletes.N > 0 || s.AddedEqualityDeletes.N > 0
}

// anyInvalid reports whether one of the counts is negative or no number.
func anyInvalid(counts ...client.Count) bool {
	return slices.ContainsFunc(counts, func(c client.Count) bool { return c.Invalid })
}

// hasDeletes reports whether delete files may hide rows of a snapshot's data files.
func hasDeletes(s *client.Summary) bool {
	return addsDeletes(s) || s.TotalDeleteFiles.N > 0 || s.TotalPositionDeletes.N > 0 || s.TotalEqualityDeletes.N > 0 ||
		anyInvalid(s.TotalDeleteFiles, s.TotalPositionDeletes, s.TotalEqualityDeletes)
}

// rowsOf returns the number of rows that a query of a snapshot finds, or its limits. A position
// delete hides one row, or none if it is repeated or its file is gone. An equality delete hides any number.
func rowsOf(s *client.Summary) string {
	total, positions := s.TotalRecords, s.TotalPositionDeletes.N
	switch {
	case !hasDeletes(s) || total.N == 0:
		return countText(total)
	case s.TotalEqualityDeletes == client.Count{Known: true} && positions > 0 && positions < total.N:
		return grouped(total.N-positions) + " to " + grouped(total.N)
	}
	return "at most " + grouped(total.N)
}

// rowChange returns how a snapshot changed the number of rows. If delete files make that uncertain,
// it lists the counts that are certain. The parent is nil if it is unknown.
func rowChange(s, parent *client.Summary) string {
	added, deleted := s.AddedRecords.N, s.DeletedRecords.N
	totals := parent != nil && parent.TotalRecords.Known && s.TotalRecords.Known
	hadDeletes := s.TotalDeleteFiles.N > s.AddedDeleteFiles.N || s.RemovedDeleteFiles.N > 0 || parent != nil && hasDeletes(parent)
	switch {
	case s.Operation == "replace" || s.Maintenance != "": // it rewrites files, and keeps the rows
		return "0"
	case anyInvalid(s.AddedRecords, s.DeletedRecords, s.AddedDeleteFiles, s.AddedPositionDeletes, s.AddedEqualityDeletes):
		return unknown
	case s.Operation == "append" && (s.AddedRecords.Known || s.TotalRecords == client.Count{Known: true}):
		return difference(added, 0)
	case addsDeletes(s) || hadDeletes && deleted > 0:
		return uncertainChange(s, hadDeletes)
	case totals && parent.TotalRecords.N+added == s.TotalRecords.N+deleted, !totals && added+deleted > 0:
		// An overwrite removes whole files, and adds their remaining rows again.
		return difference(added, deleted)
	case totals && !hadDeletes && added+deleted == 0: // the engine writes only totals
		return difference(s.TotalRecords.N, parent.TotalRecords.N)
	}
	return unknown
}

func uncertainChange(s *client.Summary, hadDeletes bool) string {
	var parts []string
	if s.AddedRecords.N > 0 {
		parts = append(parts, grouped(s.AddedRecords.N)+" written")
	}
	if n := s.DeletedRecords.N; n > 0 && hadDeletes {
		parts = append(parts, "at most "+grouped(n)+" in removed files")
	} else if n > 0 {
		parts = append(parts, grouped(n)+" in removed files")
	}
	if n := s.AddedPositionDeletes.N; n > 0 {
		text := counted(n, "position delete")
		// Spark merges the deletes of a data file into a new delete file.
		if earlier := s.RemovedPositionDeletes.N; earlier > 0 {
			text += " in place of " + grouped(earlier)
		} else if hadDeletes || s.TotalPositionDeletes.N > n {
			// DuckDB merges deletion vectors too, but counts the earlier deletes again, also in the total.
			text = "at most " + counted(n, "new position delete")
		}
		parts = append(parts, text)
	}
	if n := s.AddedEqualityDeletes.N; n > 0 {
		parts = append(parts, counted(n, "equality delete"))
	}
	if n := s.AddedDeleteFiles.N; n > 0 && s.AddedPositionDeletes.N+s.AddedEqualityDeletes.N == 0 {
		parts = append(parts, counted(n, "delete file"))
	}
	return strings.Join(parts, ", ")
}

// difference returns a minus b with its sign.
func difference(a, b uint64) string {
	switch {
	case a > b:
		return "+" + grouped(a-b)
	case a < b:
		return "−" + grouped(b-a)
	}
	return "0"
}

// counted returns a number with a noun that has a regular plural.
func counted[N int | uint64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return grouped(uint64(n)) + " " + noun
}
