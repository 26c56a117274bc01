package iceberg

import (
	"bytes"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Activity holds the fields of a snapshot that show how much maintenance work the snapshot has caused.
type Activity struct {
	// ParentID is negative if the snapshot has no parent.
	ID, ParentID, SequenceNumber, TimestampMs int64
	Maintenance                               bool
	// DeleteFiles and Deletes count the snapshot's new delete files and their rows. A count that the summary lacks is 0.
	DeleteFiles, Deletes, TotalRecords, AddedBytes int64

	removesRows, ofFlink bool
}

// IsUpdate reports whether the snapshot comes from a job that removes rows. A concurrent maintenance commit can make such a job fail. The
// result is false for appends and Flink's upserts, because the catalog rebases those.
func (a Activity) IsUpdate() bool { return a.removesRows && !a.ofFlink && !a.Maintenance }

// ReadActivity reads a stored snapshot. It checks nothing, which makes it several times as fast as decoding.
func ReadActivity(part []byte) Activity {
	a := Activity{ID: noSnapshot, ParentID: noSnapshot}
	for c := jsonread.WalkObject(part); c.Next(); {
		switch string(c.Key) {
		case "snapshot-id":
			a.ID, _ = jsonread.DecodeInt(c.Value, 64)
		case parentKey:
			a.ParentID, _ = jsonread.DecodeInt(c.Value, 64)
		case "sequence-number":
			a.SequenceNumber, _ = jsonread.DecodeInt(c.Value, 64)
		case "timestamp-ms":
			a.TimestampMs, _ = jsonread.DecodeInt(c.Value, 64)
		case "summary":
			a.readSummary(c.Value)
		}
	}
	return a
}

func (a *Activity) readSummary(summary []byte) {
	count := func(raw []byte) int64 {
		n, _ := strconv.ParseUint(string(bytes.Trim(raw, `"`)), 10, 52) // The limit keeps sums from overflowing.
		return int64(n)
	}
	for c := jsonread.WalkObject(summary); c.Next(); {
		switch string(c.Key) {
		case "operation":
			a.removesRows = string(c.Value) == `"overwrite"` || string(c.Value) == `"delete"`
		case flinkJobKey:
			a.ofFlink = true
		case "added-files-size":
			a.AddedBytes = count(c.Value)
		case MaintenanceKey:
			a.Maintenance = true
		case "added-delete-files":
			a.DeleteFiles = count(c.Value)
		case "added-position-deletes", "added-equality-deletes":
			a.Deletes += count(c.Value)
		case "total-records":
			a.TotalRecords = count(c.Value)
		}
	}
}
