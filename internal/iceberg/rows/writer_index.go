package rows

import (
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// pageIndex has the position and the statistics of each data page of a chunk. Readers use the index to skip pages.
type pageIndex struct {
	offsets format.OffsetIndex
	columns format.ColumnIndex
	// unbounded is true if a page has values, but no bounds. The chunk then has no column index, as in Java.
	unbounded bool
	// size and rows are the sums for the pages so far.
	size, rows int64
}

func (x *pageIndex) add(c *column, page *summary, size int, rows int64) {
	x.offsets.PageLocations = append(x.offsets.PageLocations, format.PageLocation{Offset: x.size, CompressedPageSize: int32(size), FirstRowIndex: x.rows})
	x.size, x.rows = x.size+int64(size), x.rows+rows
	onlyNulls := page.nulls == page.entries
	lower, upper, ok := c.parquetBounds(page)
	if x.unbounded = x.unbounded || !ok && !onlyNulls; x.unbounded {
		return
	}
	i := &x.columns
	i.NullPages, i.NullCounts = append(i.NullPages, onlyNulls), append(i.NullCounts, page.nulls)
	i.MinValues, i.MaxValues = append(i.MinValues, lower), append(i.MaxValues, upper)
}

// finish makes the page offsets absolute, and sets the boundary order. offset is the position of the first data page in the file.
func (x *pageIndex) finish(o order, offset int64) {
	for i := range x.offsets.PageLocations {
		x.offsets.PageLocations[i].Offset += offset
	}
	// If the pages' lower bounds and upper bounds are sorted in the same direction, readers can use a binary search.
	ascending, descending, last, index := true, true, -1, &x.columns
	for i, onlyNulls := range index.NullPages {
		if onlyNulls {
			continue
		}
		if last >= 0 {
			lower, upper := o.compare(index.MinValues[last], index.MinValues[i]), o.compare(index.MaxValues[last], index.MaxValues[i])
			ascending, descending = ascending && max(lower, upper) <= 0, descending && min(lower, upper) >= 0
		}
		last = i
	}
	switch {
	case ascending:
		index.BoundaryOrder = format.Ascending
	case descending:
		index.BoundaryOrder = format.Descending
	}
}

// writeIndexes writes all column indexes and then all offset indexes, so that a reader needs one request for each kind.
func (w *fileWriter) writeIndexes() (err error) {
	chunk := func(i int) *format.ColumnChunk { return &w.footer.RowGroups[i/len(w.chunks)].Columns[i%len(w.chunks)] }
	for i := range w.indexes {
		if c := chunk(i); err == nil && !w.indexes[i].unbounded {
			c.ColumnIndexOffset, c.ColumnIndexLength, err = w.writeThrift(&w.indexes[i].columns, nil)
		}
	}
	for i := range w.indexes {
		if c := chunk(i); err == nil {
			c.OffsetIndexOffset, c.OffsetIndexLength, err = w.writeThrift(&w.indexes[i].offsets, nil)
		}
	}
	return err
}

// writeThrift writes a structure and the bytes that follow it, and returns their place.
func (w *fileWriter) writeThrift(structure any, more []byte) (offset int64, length int32, err error) {
	text, err := thrift.Marshal(&thrift.CompactProtocol{}, structure)
	if err != nil {
		return 0, 0, err
	}
	offset = w.size
	return offset, int32(len(text) + len(more)), w.write(text, more)
}
