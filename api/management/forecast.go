package management

import (
	"time"
)

// Forecast counts the snapshots and bytes that a warehouse's first maintenance runs would remove. It is based on the last usage measurement.
type Forecast struct {
	Maintenance string `json:"maintenance" doc:"The setting of the warehouse that is assumed."`
	Removal
	WaitingBytes int64 `json:"waiting_bytes" doc:"Files that wait for their deletion already. The other sizes lack them."`

	FirstRunAt      time.Time `json:"first_run_at" doc:"When the runs would begin, if maintenance were switched on now."`
	FirstDeletionAt time.Time `json:"first_deletion_at" doc:"No file that they find is deleted earlier."`
	DefaultDelay    bool      `json:"default_delay" doc:"Files also stay while a backup needs them."`
	Paused          *string   `json:"paused" doc:"The reason why nothing runs."`

	Tables     int        `json:"tables"`
	Unmeasured int        `json:"unmeasured" doc:"Tables without a forecast. The sums lack them."`
	Hidden     int        `json:"hidden" doc:"Tables that the caller may not load, or has a row filter on. The sums lack them."`
	MeasuredAt *time.Time `json:"measured_at" doc:"The time of the oldest figure. Null if there is none."`
	Measuring  bool       `json:"measuring" doc:"True while the warehouse has an unfinished measurement."`

	Affected      []TableForecast `json:"affected" doc:"Tables that are compacted, or lose snapshots or files: the 1,000 with the most bytes."`
	AffectedCount int             `json:"affected_count"`
	Skipped       []TableForecast `json:"skipped" doc:"Tables with a deleting part that would be skipped: the first 1,000."`
	SkippedCount  int             `json:"skipped_count"`
}

// Removal has the amounts that maintenance runs would remove and write.
type Removal struct {
	Snapshots    int64 `json:"snapshots"`
	ExpiredBytes int64 `json:"expired_bytes" doc:"The files that only these snapshots need, and metadata files that have left the metadata log."`
	OrphanBytes  int64 `json:"orphan_bytes"`
	WrittenBytes int64 `json:"written_bytes" doc:"An estimate of the files that compaction would add. The replaced files stay until their snapshots expire."`
}

// Bytes returns the size of all files that would be deleted.
func (r *Removal) Bytes() int64 { return r.ExpiredBytes + r.OrphanBytes }

// TableForecast is the share of a table in a Forecast.
type TableForecast struct {
	Path []string `json:"path"`
	Removal
	Reason string `json:"reason,omitempty" doc:"Why a part would be skipped."`
}
