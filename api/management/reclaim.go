package management

import (
	"time"
)

// ReclaimableList is one page of the tables that were dropped without a purge, and still have files.
type ReclaimableList struct {
	Tables        []Reclaimable `json:"tables"`
	NextPageToken string        `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Reclaimable is a table that was dropped without a purge. Its files stay until a user purges the table.
type Reclaimable struct {
	Path        []string  `json:"path"`
	ID          string    `json:"id" doc:"Selects it for a purge."`
	Location    string    `json:"location"`
	DroppedAt   time.Time `json:"dropped_at"`
	AgeSeconds  int64     `json:"age_seconds" doc:"The time since the drop, by the cluster's clock."`
	By          Author    `json:"by"`
	Bytes       int64     `json:"bytes" doc:"The size of its files as far as it is known, or 0. A measurement of the warehouse updates it."`
	Measured    bool      `json:"measured,omitempty" doc:"The size is from a measurement after the drop. Otherwise the files may be larger."`
	Filtered    bool      `json:"filtered,omitempty" doc:"A row filter hides its size from the caller, so bytes is 0."`
	Undroppable bool      `json:"can_undrop" doc:"True while an undrop can bring it back."`
	Exempt      string    `json:"exempt,omitempty" doc:"Why others may need its files, so that floeberg reclaim leaves it out."`
	NeedsForce  bool      `json:"needs_force,omitempty" doc:"Another catalog may have the table, so its purge needs force."`
}

// TableSizes is a number of tables, and the sum of their sizes.
type TableSizes struct {
	Tables int   `json:"tables"`
	Bytes  int64 `json:"bytes"`
}

// Add adds one table of the given size to the totals.
func (s *TableSizes) Add(bytes int64) { s.Tables, s.Bytes = s.Tables+1, s.Bytes+bytes }
