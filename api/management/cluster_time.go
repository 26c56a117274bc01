package management

import (
	"time"
)

// ClusterTime compares the cluster's time with the clocks of the voters.
type ClusterTime struct {
	Time         time.Time `json:"time" doc:"The cluster's time."`
	AheadSeconds int64     `json:"ahead_seconds" doc:"How far it is ahead of the clocks of most voters; negative if they are ahead. 0 up to 30 seconds."`
	Gaps         []TimeGap `json:"gaps" doc:"The times that count toward no delay that protects data, the oldest first."`
}

// TimeGap is a period that no node has observed, because the cluster was switched off or the clocks jumped.
type TimeGap struct {
	From       time.Time  `json:"from"`
	To         time.Time  `json:"to"`
	CountsFrom *time.Time `json:"counts_from,omitempty" doc:"When the gap begins to count, because the cluster was only switched off. Absent for a leap of the clocks."`
}

// TimeChange is the result of setting the cluster's time.
type TimeChange struct {
	MovedSeconds    int64 `json:"moved_seconds" doc:"How far the time was moved; negative if it went back."`
	RepairedTables  int   `json:"repaired_tables" doc:"The tables whose last update was in the future."`
	RepairedRecords int   `json:"repaired_records" doc:"The keys, tasks and schedules with times in the future."`
}
