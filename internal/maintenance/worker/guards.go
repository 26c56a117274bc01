package worker

import (
	"fmt"
	"slices"
)

// Guard is the name of a safety check that only an operator can override. The names are stored and shown.
type Guard string

// The guards.
const (
	// GuardBranchAhead keeps main as it is while a branch waits to be published.
	GuardBranchAhead Guard = "branch-ahead"
	// GuardEqualityDeletes keeps data files whose equality deletes some clients apply wrongly.
	GuardEqualityDeletes Guard = "equality-deletes"
	// GuardExpiredRows keeps expired rows until an owner confirms an unusual removal. Order.Force does not include it.
	GuardExpiredRows Guard = "expired-rows"
	// GuardFilterChanges obeys Order.KeepFilters.
	GuardFilterChanges Guard = "filter-changes"
	// GuardFlinkCheckpoint keeps orphan files while a checkpoint of Flink may need some.
	GuardFlinkCheckpoint Guard = "flink-checkpoint"
	// GuardMostFilesUnused keeps orphan files if they are most of the table's folder.
	GuardMostFilesUnused Guard = "most-files-unused"
	// GuardOlderThanTable keeps the orphan files that were there before the table.
	GuardOlderThanTable Guard = "older-than-table"
	// GuardOtherCatalog keeps all files if another catalog seems to continue the table.
	GuardOtherCatalog Guard = "other-catalog"
	// GuardOtherTable keeps the files that another table may need. Order.Force does not include it.
	GuardOtherTable Guard = "other-table"
	// GuardOutsideFiles blocks the verification of erasure for a table that has used files outside of its directories.
	// Order.Force does not include it.
	GuardOutsideFiles Guard = "outside-files"
	// GuardSummaryCounts stops at a manifest list that has fewer files than its snapshot's summary.
	GuardSummaryCounts Guard = "summary-counts"
)

// AllGuards returns the names of the guards.
func AllGuards() []Guard {
	return []Guard{
		GuardBranchAhead, GuardEqualityDeletes, GuardExpiredRows, GuardFilterChanges, GuardFlinkCheckpoint, GuardMostFilesUnused,
		GuardOlderThanTable, GuardOtherCatalog, GuardOtherTable, GuardOutsideFiles, GuardSummaryCounts,
	}
}

// advice returns the command that overrides a guard.
func (g Guard) advice() string { return "run table maintain --ignore " + string(g) }

// ignores reports whether the operator has switched a guard off for this run.
func (o *Order) ignores(g Guard) bool {
	return o.Force && g != GuardOtherTable && g != GuardExpiredRows || slices.Contains(o.Ignore, string(g))
}

// IgnoresMoreThan reports whether the order ignores, by name, a guard that is not in guards.
func (o *Order) IgnoresMoreThan(guards []string) bool {
	return slices.ContainsFunc(o.Ignore, func(name string) bool { return !slices.Contains(guards, name) })
}

// guarded returns a skipError, or nil if its guard is off. The text ends with a condition, such as "if nobody needs
// them,", and the guard's advice follows it.
func (o *Order) guarded(g Guard, format string, args ...any) error {
	if o.ignores(g) {
		return nil
	}
	return skipErrorf(string(g), "%s %s", fmt.Sprintf(format, args...), g.advice())
}
