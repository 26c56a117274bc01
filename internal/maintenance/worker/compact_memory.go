package worker

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

const (
	// maxPlaceBytes is the half of groupMB that is not for sorting. Small groups share it.
	maxPlaceBytes = groupMB / 2 << 20
	// writerBytes is the memory for a new file of any size: the codec, a batch of rows and the parts of its upload.
	writerBytes = 24 << 20
	// columnBytes is the memory for the buffers of one column, and bloomBytes the limit for the Bloom filters of a new file.
	columnBytes, bloomBytes = 32 << 10, 64 << 20
	// fileCopies is how often the bytes of a file are in memory: as read, as written, as read back, and as garbage.
	fileCopies = 4
	// valueBytes is the size that is assumed for a decoded value.
	valueBytes = 8
)

// groupMemory estimates the memory that the groups of one table need.
type groupMemory struct {
	// place is the memory for one CPU. A large group takes all of it.
	place int64
	// columns is at least the number of the table's columns. fixed is the memory for a group without rows.
	columns, fixed float64
}

func newGroupMemory(t *iceberg.Table, places int) groupMemory {
	m := groupMemory{place: min(memoryLimit()/3/int64(places), maxPlaceBytes), columns: float64(t.LastColumnID())}
	m.fixed = writerBytes + m.columns*columnBytes
	for name := range t.Properties() {
		if strings.HasPrefix(name, "write.parquet.bloom-filter-enabled.") {
			m.fixed += bloomBytes
			break
		}
	}
	if hasVariant(t) { // A small file may shred it into thousands of columns, which the manifests don't show.
		m.fixed += maxPlaceBytes
	}
	return m
}

func hasVariant(t *iceberg.Table) bool {
	fields, _ := t.Schema(nil).AllFields() // The rewrite reports an invalid schema.
	return slices.ContainsFunc(fields, func(f types.NamedField) bool { return f.Type.Kind == types.KindVariant })
}

// of returns the share of a place that a group takes, in bytes. It computes with floats, because the manifests may have any numbers.
func (m groupMemory) of(g *rewrite.Group) int64 {
	bytes := m.fixed
	for i := range g.Inputs {
		f := &g.Inputs[i].File
		if g.KeepsFiles { // The data file is not read, but it gets a bitmap of its deleted rows and a delete file.
			bytes += writerBytes + float64(f.Records)/8
		} else {
			bytes += fileCopies*float64(f.Size) + valueBytes*m.columns*float64(f.Records)
		}
	}
	for i := range g.Deletes {
		bytes += fileCopies * float64(g.Deletes[i].Size)
	}
	return int64(min(max(bytes, writerBytes), float64(m.place)))
}

// admission checks the estimate for one attempt against the footers of its files, because the manifests don't show how well the data is
// compressed. Only one attempt for each place may outgrow its estimate. The others wait before they decode the file that would do so.
type admission struct {
	oversized   chan struct{}
	reserved    int64
	bytes       float64 // decompressed, of the files so far
	isOversized bool
}

func (a *admission) admit(ctx context.Context, bytes float64) error {
	const copies = 2 // as read, and as written
	a.bytes += bytes
	if a.isOversized || copies*a.bytes <= float64(a.reserved) {
		return nil
	}
	select {
	case a.oversized <- struct{}{}:
		a.isOversized = true
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// end lets a waiting attempt go on.
func (a *admission) end() {
	if a.isOversized {
		<-a.oversized
	}
}
