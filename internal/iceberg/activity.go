package iceberg

import (
	"bytes"
	"strconv"
)

// Activity is the part of a snapshot that shows how much work it has made for maintenance.
type Activity struct {
	// ParentID is negative if the snapshot has no parent.
	ID, ParentID, TimestampMs int64
	Maintenance               bool
	// DeleteFiles and Deletes count the snapshot's new delete files and their rows. A count that the summary lacks is 0.
	DeleteFiles, Deletes, TotalRecords int64
}

// ReadActivity reads a stored snapshot. It checks nothing, which makes it several times as fast as decoding.
func ReadActivity(part []byte) Activity {
	a := Activity{ID: noSnapshot, ParentID: noSnapshot}
	for c := walkObject(part); c.next(); {
		switch string(c.key) {
		case "snapshot-id":
			a.ID, _ = decodeInt(c.val, 64)
		case parentKey:
			a.ParentID, _ = decodeInt(c.val, 64)
		case "timestamp-ms":
			a.TimestampMs, _ = decodeInt(c.val, 64)
		case "summary":
			a.readSummary(c.val)
		}
	}
	return a
}

func (a *Activity) readSummary(summary []byte) {
	count := func(raw []byte) int64 {
		n, _ := strconv.ParseUint(string(bytes.Trim(raw, `"`)), 10, 52) // The limit keeps sums from overflowing.
		return int64(n)
	}
	for c := walkObject(summary); c.next(); {
		switch string(c.key) {
		case MaintenanceKey:
			a.Maintenance = true
		case "added-delete-files":
			a.DeleteFiles = count(c.val)
		case "added-position-deletes", "added-equality-deletes":
			a.Deletes += count(c.val)
		case "total-records":
			a.TotalRecords = count(c.val)
		}
	}
}
