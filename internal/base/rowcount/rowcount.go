// Package rowcount estimates the number of rows in an Iceberg snapshot from the snapshot's summary. Both the node and its clients use this
// package.
package rowcount

import "strconv"

// Estimate is the number of rows that a query of a snapshot finds.
type Estimate struct {
	Count int64
	// Exact is false if there are delete files, because not every delete hides a row. A position delete may be a duplicate, or its
	// data file may be gone.
	Exact bool
	// AtMost is true if the summary gives only an upper bound. This happens with equality deletes, because each may hide any number of
	// rows.
	AtMost bool
}

// Of returns the estimate for a summary, or nil if the summary has no valid number of records.
func Of(summary map[string]string) *Estimate {
	records, err := strconv.ParseInt(summary["total-records"], 10, 64)
	if err != nil || records < 0 {
		return nil
	}
	has := func(name string) bool { return isPresent(summary["total-"+name]) || isPresent(summary["added-"+name]) }
	hasDeletes := has("delete-files") || has("position-deletes") || has("equality-deletes")
	positions, _ := strconv.ParseInt(summary["total-position-deletes"], 10, 64) // 0 if it is unknown
	deletedAll := summary["added-position-deletes"] == summary["total-records"]
	switch {
	case records == 0 || !hasDeletes:
		return &Estimate{Count: records, Exact: true}
	case deletedAll:
		return &Estimate{}
	case has("equality-deletes"), positions <= 0, positions > records: // The last case proves that some deletes hide no row.
		return &Estimate{Count: records, AtMost: true}
	}
	return &Estimate{Count: records - positions}
}

// isPresent reports whether a count is set and is not "0". It returns true for an invalid count.
func isPresent(count string) bool { return count != "" && count != "0" }
