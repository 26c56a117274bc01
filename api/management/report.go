package management

import (
	"encoding/json"
	"time"
)

// Report is a client's report about a scan or a commit.
type Report struct {
	Kind       string           `json:"kind" schema:"enum: [scan-report, commit-report]"`
	ReceivedAt time.Time        `json:"received_at"`
	SnapshotID int64            `json:"snapshot_id"`
	Operation  string           `json:"operation" doc:"The kind of commit. Empty for scans."`
	Counters   map[string]int64 `json:"counters"`
	Timers     map[string]Timer `json:"timers"`
	Sent       json.RawMessage  `json:"sent" doc:"The original report."`
}

// Timer counts an operation and sums up its time.
type Timer struct {
	Count   int64   `json:"count"`
	Seconds float64 `json:"seconds"`
}

// Reports has the last reports about a table that one node received, newest first.
type Reports struct {
	Reports []Report `json:"reports"`
}
