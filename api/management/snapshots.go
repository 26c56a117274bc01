package management

// MaxSnapshots is the largest limit of a SnapshotList.
const MaxSnapshots = 1000

// SnapshotList has the newest snapshots of a table, the newest first.
type SnapshotList struct {
	Snapshots []ListedSnapshot `json:"snapshots"`
	Total     int              `json:"total" doc:"The number of all snapshots of the table."`
}

// ListedSnapshot is an entry of a SnapshotList.
type ListedSnapshot struct {
	ID          int64             `json:"id"`
	ParentID    *int64            `json:"parent_id"`
	TimestampMs int64             `json:"timestamp_ms"`
	Summary     map[string]string `json:"summary,omitempty"`
}
