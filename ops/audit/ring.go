package audit

import (
	"encoding/json"
	"slices"
)

// maxRecentBytes limits the records in memory.
const maxRecentBytes = 16 << 20

// ring keeps the last records, the oldest first. It stores them as JSON, because a Record could keep its request's memory from
// being garbage collected.
type ring struct {
	most    int
	bytes   int
	records [][]byte
}

func newRing(most int) *ring { return &ring{most: most} }

// add adds a record that is a JSON object. Unknown fields are ignored when the record is decoded later.
func (r *ring) add(record []byte) {
	r.records = append(r.records, record)
	r.bytes += len(record)
	gone := 0
	for len(r.records)-gone > r.most || r.bytes > maxRecentBytes && gone < len(r.records)-1 {
		r.bytes -= len(r.records[gone])
		r.records[gone] = nil
		gone++
	}
	// Reslicing does not leak: append moves the remaining records to a new array from time to time. So the dropped
	// slots never occupy more memory than the remaining ones.
	r.records = r.records[gone:]
}

// all returns the current records, the oldest first.
func (r *ring) all() [][]byte { return slices.Clone(r.records) }

// newestFirst calls visit with each record, the newest first, until visit returns false.
func newestFirst(records [][]byte, visit func(*Record) bool) error {
	for i := len(records) - 1; i >= 0; i-- {
		record := &Record{}
		if err := json.Unmarshal(records[i], record); err != nil {
			return err
		}
		if !visit(record) {
			return nil
		}
	}
	return nil
}
