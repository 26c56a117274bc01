package management

import (
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
)

// MaintainTable is a request for a maintenance run on one table.
type MaintainTable struct {
	Only    []string `json:"only,omitempty" nullable:"true" schema:"items: {$ref: '#/components/schemas/MaintenancePart'}" doc:"Default is all; retain only if the table has floeberg.retain-rows."`
	DryRun  bool     `json:"dry_run,omitempty" nullable:"true"`
	Force   bool     `json:"force,omitempty" nullable:"true" doc:"Ignore all guards but other-table and expired-rows. Prefer ignore."`
	Ignore  []string `json:"ignore,omitempty" nullable:"true" doc:"The guards to ignore. The message of a skipped part names its guard."`
	Adopt   bool     `json:"adopt,omitempty" nullable:"true" doc:"Confirm for good that no other catalog uses a registered table."`
	Rewrite bool     `json:"rewrite,omitempty" nullable:"true" doc:"Rewrite every file with deleted rows or dropped columns."`
}

// MaintenanceGuards returns the names of the safety checks that MaintainTable.Ignore can turn off.
func MaintenanceGuards() []string {
	return []string{
		"branch-ahead", "equality-deletes", "expired-rows", "filter-changes", "flink-checkpoint", "most-files-unused",
		"older-than-table", "other-catalog", "other-table", "outside-files", "summary-counts",
	}
}

// MaintenanceResult is the result of one part of a run.
type MaintenanceResult struct {
	Name        string `json:"name" ref:"MaintenancePart"`
	Outcome     string `json:"outcome" schema:"enum: [done, partial, skipped, failed]"`
	Message     string `json:"message" doc:"What was done, or why not, for people."`
	FilesBefore int64  `json:"files_before" doc:"Files that were replaced or deleted."`
	BytesBefore int64  `json:"bytes_before"`
	FilesAfter  int64  `json:"files_after" doc:"Files that were written for them."`
	BytesAfter  int64  `json:"bytes_after" doc:"An estimate in the dry run of a compaction."`
}

// Maintenance is the status of maintenance in the cluster.
type Maintenance struct {
	Paused             *string `json:"paused" doc:"The reason why nothing runs."`
	IntervalSeconds    int64   `json:"interval_seconds"`
	DeleteDelaySeconds int64   `json:"delete_delay_seconds"`
	DefaultDelay       bool    `json:"default_delay" doc:"The delay is the age of history, and backups hold files too."`
	Scheduled          int     `json:"scheduled" doc:"Tables with a next run."`
	Backlog            int     `json:"backlog" doc:"Tables that are due and have no task yet."`
	Running            int     `json:"running" doc:"Unfinished tasks."`
	// LastRuns are the newest runs. SkippedCount is the number of tables whose last run skipped a part of the maintenance, and
	// Skipped lists the newest of those runs.
	LastRuns     []MaintenanceRun `json:"last_runs"`
	Skipped      []MaintenanceRun `json:"skipped" doc:"Tables with a part that is not done: the newest 1,000."`
	SkippedCount int              `json:"skipped_count"`
}

// MaintenanceRun has the latest maintenance results for one table.
type MaintenanceRun struct {
	Warehouse string              `json:"warehouse"`
	Namespace []string            `json:"namespace"`
	Name      string              `json:"name"`
	At        time.Time           `json:"at"`
	NextAt    *time.Time          `json:"next_at" doc:"Null if only a change makes the table due."`
	Results   []MaintenanceResult `json:"results" doc:"The last result of each part."`
}

// SkipReason explains why some parts of a maintenance run are not done. Parts lists the names of those parts, separated by commas.
type SkipReason struct{ Parts, Message string }

// Reasons explains why parts of the run are not done. Consecutive parts with the same message share one entry.
func (run *MaintenanceRun) Reasons() (reasons []SkipReason) {
	for _, r := range run.Results {
		switch last := len(reasons) - 1; {
		case r.Outcome == "done":
		case last >= 0 && reasons[last].Message == r.Message:
			reasons[last].Parts += ", " + r.Name
		default:
			reasons = append(reasons, SkipReason{r.Name, r.Message})
		}
	}
	return reasons
}

// SetMaintenance is a request to change the maintenance settings. Omitted fields stay unchanged.
type SetMaintenance struct {
	Paused             *bool             `json:"paused,omitempty"`
	IntervalSeconds    *jsonbody.Integer `json:"interval_seconds,omitempty" schema:"maximum: 8589934592, minimum: 1"`
	DeleteDelaySeconds *jsonbody.Integer `json:"delete_delay_seconds,omitempty" schema:"maximum: 8589934592, minimum: 0"`
	DefaultDelay       bool              `json:"default_delay,omitempty" nullable:"true"`
}
