package management

import (
	"time"
)

// TableStatus describes a table for people. Unlike a load, it does not count as a read in the audit log.
type TableStatus struct {
	Comment  string             `json:"comment"`
	Current  *ListedSnapshot    `json:"current_snapshot,omitempty" doc:"If its summary has no size, the totals are counted from the manifests."`
	Filtered bool               `json:"filtered" doc:"A row filter applies to the caller, so the snapshot has no counts."`
	Columns  []RestrictedColumn `json:"restricted_columns,omitempty" doc:"Those restricted for the caller. With the permission ShowGrants, also those of all masks and filters."`

	Maintenance string     `json:"maintenance" schema:"enum: [unscheduled, enabled, paused, running]"`
	LastRunAt   *time.Time `json:"last_run_at"`
	NextRunAt   *time.Time `json:"next_run_at"`
	Incomplete  bool       `json:"incomplete" doc:"The last result of a part of maintenance is not done."`
	CheckedAt   *time.Time `json:"checked_at" doc:"When the part orphans last found all of the table's files in the store. Null if it never has."`
	CheckFailed bool       `json:"check_failed" doc:"The table is known to be damaged, or its last measurement has failed."`

	EnableCommand string `json:"enable_command,omitempty" doc:"Turns the table's maintenance on. Absent unless only the warehouse's setting keeps it off."`

	MisplacedRows bool `json:"misplaced_rows,omitempty" doc:"The last compaction has found rows in the wrong partition."`
	NoSharedTrino bool `json:"no_shared_trino,omitempty" doc:"The caller is restricted, and there is no shared Trino through which it could read."`
}

// RestrictedColumn is a field that is masked, or by which rows are filtered.
type RestrictedColumn struct {
	FieldID int    `json:"field_id"`
	Mask    string `json:"mask,omitempty" doc:"The action of a mask. Missing for a row filter."`
}
