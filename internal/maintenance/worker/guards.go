package worker

import (
	"fmt"
	"slices"
)

// Guard is the name of a safety check that only an operator can override. The names of the guards are stored in the state and shown to users.
type Guard string

// The guards.
const (
	// GuardBranchAhead blocks commits to main while a branch or a staged commit waits to be published.
	GuardBranchAhead Guard = "branch-ahead"
	// GuardEqualityDeletes blocks the rewrite of data files if some clients apply the files' equality deletes wrongly.
	GuardEqualityDeletes Guard = "equality-deletes"
	// GuardExpiredRows blocks an unusual removal of expired rows until an owner confirms it. Order.Force does not
	// override this guard.
	GuardExpiredRows Guard = "expired-rows"
	// GuardFilterChanges blocks a compaction that could change the results of filters, if Order.KeepFilters is set.
	GuardFilterChanges Guard = "filter-changes"
	// GuardFlinkCheckpoint blocks orphan removal while a Flink checkpoint may need some of the files.
	GuardFlinkCheckpoint Guard = "flink-checkpoint"
	// GuardMostFilesUnused blocks orphan removal if most files in the table's directory are orphans.
	GuardMostFilesUnused Guard = "most-files-unused"
	// GuardOlderThanTable blocks the deletion of orphan files that are older than the table.
	GuardOlderThanTable Guard = "older-than-table"
	// GuardOtherCatalog blocks all deletions if another catalog seems to commit to the table.
	GuardOtherCatalog Guard = "other-catalog"
	// GuardOtherTable blocks the deletion of files that another table may need. Order.Force does not override this guard.
	GuardOtherTable Guard = "other-table"
	// GuardOutsideFiles blocks the verification of erasure for a table that has used files outside of its directories.
	// Order.Force does not override this guard.
	GuardOutsideFiles Guard = "outside-files"
	// GuardSummaryCounts stops a part if a manifest list counts fewer files than its snapshot's summary.
	GuardSummaryCounts Guard = "summary-counts"
)

// AllGuards returns the names of the guards.
func AllGuards() []Guard {
	return []Guard{
		GuardBranchAhead, GuardEqualityDeletes, GuardExpiredRows, GuardFilterChanges, GuardFlinkCheckpoint, GuardMostFilesUnused,
		GuardOlderThanTable, GuardOtherCatalog, GuardOtherTable, GuardOutsideFiles, GuardSummaryCounts,
	}
}

// advice returns the command that overrides a guard. It names the current part, because the other parts would compact and expire the table too.
func (o *Order) advice(g Guard) string {
	part := "PART" // A forecast has none.
	if len(o.Parts) > 0 {
		part = string(o.Parts[0])
	}
	return "run table maintain --only " + part + " --ignore " + string(g)
}

// ignores reports whether the operator has switched a guard off for this run.
func (o *Order) ignores(g Guard) bool {
	return o.Force && g != GuardOtherTable && g != GuardExpiredRows || slices.Contains(o.Ignore, string(g))
}

// IgnoresMoreThan reports whether o.Ignore names a guard that is not in the given list. It does not consider o.Force.
func (o *Order) IgnoresMoreThan(guards []string) bool {
	return slices.ContainsFunc(o.Ignore, func(name string) bool { return !slices.Contains(guards, name) })
}

// guarded returns a skipError for guard g, or nil if the order overrides g. The command that overrides the guard is
// appended to the message, so format should end in a condition such as "if nobody needs them,".
func (o *Order) guarded(g Guard, format string, args ...any) error {
	if o.ignores(g) {
		return nil
	}
	return skipErrorf(string(g), "%s %s", fmt.Sprintf(format, args...), o.advice(g))
}
