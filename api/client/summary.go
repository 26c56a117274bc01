package client

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// Summary has the counts of a snapshot's summary. "Records" means the rows in data files, including rows that a delete file has since
// deleted. Engines omit a count of additions or removals if the count is 0.
type Summary struct {
	Operation string `json:"operation"`
	// Maintenance is set only if the catalog's maintenance wrote the snapshot. It names the kind of work.
	Maintenance string `json:"floeberg.maintenance"`

	AddedRecords   Count `json:"added-records"`
	DeletedRecords Count `json:"deleted-records"`
	TotalRecords   Count `json:"total-records"`

	TotalFiles Count `json:"total-data-files"`
	TotalSize  Count `json:"total-files-size"`

	AddedDeleteFiles   Count `json:"added-delete-files"`
	RemovedDeleteFiles Count `json:"removed-delete-files"`
	TotalDeleteFiles   Count `json:"total-delete-files"`

	AddedPositionDeletes   Count `json:"added-position-deletes"`
	RemovedPositionDeletes Count `json:"removed-position-deletes"`
	TotalPositionDeletes   Count `json:"total-position-deletes"`

	AddedEqualityDeletes Count `json:"added-equality-deletes"`
	TotalEqualityDeletes Count `json:"total-equality-deletes"`
}

// Count is a number in a summary.
type Count struct {
	N uint64
	// Known is false if the count is missing or invalid. Invalid is true if the count is negative or not a number.
	Known, Invalid bool
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Count) UnmarshalJSON(raw []byte) error {
	*c = Count{Invalid: true}
	if n, err := strconv.ParseUint(string(bytes.Trim(raw, `"`)), 10, 63); err == nil {
		*c = Count{N: n, Known: true}
	}
	return nil
}

// SummaryOf returns the counts in the summary of a snapshot.
func SummaryOf(summary map[string]string) *Summary {
	var s Summary
	raw, _ := json.Marshal(summary) // strings can always be encoded
	_ = json.Unmarshal(raw, &s)     // and each field accepts any string
	return &s
}
