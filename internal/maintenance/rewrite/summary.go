package rewrite

import (
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// counts has the numbers in a snapshot's summary.
type counts map[string]int64

// totals are the members of a summary that count the table's content.
var totals = []string{
	"total-records", "total-data-files", "total-files-size", "total-delete-files", "total-position-deletes", "total-equality-deletes",
}

func zeroTotals() counts {
	c := counts{}
	for _, name := range totals {
		c[name] = 0
	}
	return c
}

// totalsOf returns the totals that are present in a snapshot's summary.
func totalsOf(t *iceberg.Table, snapshotID int64) counts {
	c, summary := counts{}, t.SnapshotSummary(snapshotID)
	for _, name := range totals {
		if n, err := strconv.ParseInt(summary[name], 10, 64); err == nil {
			c[name] = n
		}
	}
	return c
}

// The values of the content field in a manifest entry.
const (
	contentData = iota
	contentPositionDeletes
	contentEqualityDeletes
)

// storedBytes returns the size that a snapshot summary counts for a file. For a deletion vector, this is the size of the vector alone, because
// several vectors can share one Puffin file.
func storedBytes(size, contentSize int64) int64 {
	if contentSize >= 0 {
		return contentSize
	}
	return size
}

// addTotals adds a file to the totals, or takes it from them if sign is -1.
func (c counts) addTotals(sign, content, records, bytes int64) {
	c["total-files-size"] += sign * bytes
	files, rows := "total-delete-files", "total-position-deletes"
	switch content {
	case contentData:
		files, rows = "total-data-files", "total-records"
	case contentEqualityDeletes:
		rows = "total-equality-deletes"
	}
	c[files] += sign
	c[rows] += sign * records
}

// addManifest adds the files of a manifest to the totals.
func (c counts) addManifest(m *manifest.Manifest) {
	for i := range m.Len() {
		c.addTotals(1, m.Number(manifest.Content, i), m.Number(manifest.Records, i),
			storedBytes(m.Number(manifest.Size, i), m.Number(manifest.ContentSize, i)))
	}
}

// added counts a new file.
func (c counts) added(r *manifest.Record) { c.count(r, 1, "added-", "added-") }

// removed counts a removed file.
func (c counts) removed(r *manifest.Record) { c.count(r, -1, "removed-", "deleted-") }

// count adds a file to the summary's counters of added files or of removed files, and updates the totals. Most counter names start with the
// given prefix. The names for data files and their rows start with dataPrefix instead.
func (c counts) count(r *manifest.Record, sign int64, prefix, dataPrefix string) {
	bytes := storedBytes(r.Size, r.ContentSize)
	c.addTotals(sign, r.Content, r.Records, bytes)
	c[prefix+"files-size"] += bytes
	files, rows := prefix+"position-delete-files", prefix+"position-deletes"
	switch {
	case r.Content == contentData:
		files, rows = dataPrefix+"data-files", dataPrefix+"records"
	case r.Content == contentEqualityDeletes:
		files, rows = prefix+"equality-delete-files", prefix+"equality-deletes"
	case r.ContentSize >= 0:
		files = prefix + "dvs"
	}
	c[files]++
	c[rows] += r.Records
	if r.Content != contentData {
		c[prefix+"delete-files"]++
	}
}
