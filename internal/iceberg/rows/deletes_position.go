package rows

import (
	"context"
	"fmt"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// rowMask has a bit for each row of a data file. The bit is set if the row is deleted.
type rowMask struct {
	rows int64
	bits []uint64 // nil if no bit is set
}

func (m *rowMask) set(position int64) error {
	if position < 0 || position >= m.rows {
		return damaged("it deletes position %d of a data file with %d rows", position, m.rows)
	}
	if m.bits == nil {
		m.bits = make([]uint64, (m.rows+63)/64)
	}
	m.bits[position/64] |= 1 << (position % 64)
	return nil
}

// setAll sets the bits of some positions, which may be nil.
func (m *rowMask) setAll(positions *roaring.Bitmap) error {
	if positions == nil {
		return nil
	}
	for position := range roaring.Values(positions) {
		if err := m.set(int64(position)); err != nil {
			return err
		}
	}
	return nil
}

// appendRange appends the bits of some rows.
func (m *rowMask) appendRange(dst []bool, first int64, rows int) []bool {
	for i := first; i < first+int64(rows); i++ {
		dst = append(dst, m.bits != nil && m.bits[i/64]>>(i%64)&1 != 0)
	}
	return dst
}

// deletesAheadBytes limits the position deletes and deletion vectors that are read ahead.
const deletesAheadBytes = 2 * wholeFileBytes

// positionDeletes reads position deletes and deletion vectors. It reads each delete file once, ahead of its first data file, and
// keeps its positions for later data files.
type positionDeletes struct {
	// masks has the mask of each input, until take returns it.
	masks []*rowMask
	// reads is in the order of first use. next is the first one whose positions are not in the masks yet.
	reads []deleteRead
	next  int
	ahead *pipeline.ReadAhead[*source]
}

// deleteRead is a position delete file or a deletion vector.
type deleteRead struct {
	file *scan.File
	// input is the index of the first input to which the file applies.
	input int
	// masks has the mask of each data file to which the file applies, by its path.
	masks map[string]*rowMask
}

// newPositionDeletes begins to read the deletes of some inputs. The caller must stop the reading ahead.
func newPositionDeletes(ctx context.Context, store Store, inputs []Input) *positionDeletes {
	d := &positionDeletes{masks: make([]*rowMask, len(inputs))}
	shared := map[string]map[string]*rowMask{} // the masks of each Parquet file
	for i := range inputs {
		task := &inputs[i].Task
		d.masks[i] = &rowMask{rows: task.File.Records}
		for _, f := range task.Deletes {
			masks := shared[f.Path]
			if masks == nil || isDeletionVector(f) {
				masks = map[string]*rowMask{}
				d.reads = append(d.reads, deleteRead{f, i, masks})
			}
			if !isDeletionVector(f) {
				shared[f.Path] = masks
			}
			masks[task.File.Path] = d.masks[i]
		}
	}
	size := func(i int) int64 { return d.reads[i].bytes() }
	read := func(ctx context.Context, i int) (*source, error) {
		f := d.reads[i].file
		if !isDeletionVector(f) {
			return newSource(ctx, store, f.Path, f.Size)
		}
		blob, err := fetchDeletionVector(ctx, store, f, inputs[d.reads[i].input].Task.File.Path)
		return &source{whole: blob}, err
	}
	d.ahead = pipeline.NewReadAhead(ctx, len(d.reads), aheadLimit(deletesAheadBytes), size, read)
	d.ahead.Advance()
	return d
}

// bytes returns the size of the read.
func (r *deleteRead) bytes() int64 {
	if isDeletionVector(r.file) {
		return min(max(r.file.ContentSize, 0), maxDeletionVectorBytes)
	}
	return sourceBytes(r.file)
}

// take returns the deleted positions of an input, and forgets them. The inputs must be taken in their order.
func (d *positionDeletes) take(ctx context.Context, input int) (*rowMask, error) {
	for ; d.next < len(d.reads) && d.reads[d.next].input <= input; d.next++ {
		read := &d.reads[d.next]
		src, err := d.ahead.Get(d.next)
		switch {
		case err != nil:
		case isDeletionVector(read.file):
			err = decodeDeletionVector(src.whole, read.file, d.masks[read.input])
		default:
			err = decodePositions(ctx, src, read.file, read.masks)
		}
		if err != nil {
			return nil, fmt.Errorf("delete file %s: %w", read.file.Path, err)
		}
		read.masks = nil
	}
	mask := d.masks[input]
	d.masks[input] = nil
	return mask, nil
}

// positionFields returns the fields of position deletes: the path and the position.
func positionFields() []types.Field {
	return []types.Field{*reservedField(filePathField, "file_path", types.KindString, true), *reservedField(positionField, "pos", types.KindLong, true)}
}

func positionColumns() []*column {
	fields := positionFields()
	// Both types are supported.
	paths, _ := newColumn(&fields[0])
	positions, _ := newColumn(&fields[1])
	return []*column{paths, positions}
}

// decodePositions sets the positions of a position delete file in the masks of its data files.
func decodePositions(ctx context.Context, src *source, deletes *scan.File, byPath map[string]*rowMask) error {
	f, err := openFile(src, deletes.Records, nil)
	if err != nil {
		return err
	}
	r, err := f.newStrictReader(positionColumns())
	if err != nil {
		return err
	}
	var masks []*rowMask
	var path string
	var mask *rowMask
	return r.batches(ctx, func(_ int64, rows int) error {
		v, err := r.read(0)
		if err != nil {
			return err
		}
		masks = masks[:0]
		for i := range rows {
			if string(v.at(i)) != path {
				path = string(v.at(i))
				mask = byPath[path]
			}
			masks = append(masks, mask)
		}
		if v, err = r.read(1); err != nil {
			return err
		}
		for i, mask := range masks {
			if mask == nil {
				continue
			}
			if err := mask.set(readInteger(v.at(i))); err != nil {
				return err
			}
		}
		return nil
	})
}
