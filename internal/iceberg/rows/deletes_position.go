package rows

import (
	"context"
	"fmt"

	"github.com/RoaringBitmap/roaring/v2"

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

// positionDeletes reads position deletes and deletion vectors. It reads each delete file once, and
// keeps its positions for later data files.
type positionDeletes struct {
	store Store
	// pending maps the path of a data file to the file's mask. A call of take() removes the entry.
	pending map[string]*rowMask
	// unread maps the path of each unread delete file to the masks of the data files to which it applies.
	unread map[string]map[string]*rowMask
}

func newPositionDeletes(store Store, inputs []Input) *positionDeletes {
	d := &positionDeletes{store: store, pending: map[string]*rowMask{}, unread: map[string]map[string]*rowMask{}}
	for i := range inputs {
		task := &inputs[i].Task
		mask := &rowMask{rows: task.File.Records}
		d.pending[task.File.Path] = mask
		for _, f := range task.Deletes {
			if f.Content != scan.PositionDeletes || isDeletionVector(f) {
				continue
			}
			if d.unread[f.Path] == nil {
				d.unread[f.Path] = map[string]*rowMask{}
			}
			d.unread[f.Path][task.File.Path] = mask
		}
	}
	return d
}

// take returns the deleted positions of a data file, and forgets them.
func (d *positionDeletes) take(ctx context.Context, task *scan.Task) (*rowMask, error) {
	mask := d.pending[task.File.Path]
	for _, f := range task.Deletes {
		var err error
		switch {
		case isDeletionVector(f):
			err = readDeletionVector(ctx, d.store, f, task.File.Path, mask)
		case f.Content == scan.PositionDeletes && d.unread[f.Path] != nil:
			err = d.readFile(ctx, f, d.unread[f.Path])
			delete(d.unread, f.Path)
		}
		if err != nil {
			return nil, fmt.Errorf("delete file %s: %w", f.Path, err)
		}
	}
	delete(d.pending, task.File.Path)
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

func (d *positionDeletes) readFile(ctx context.Context, deletes *scan.File, byPath map[string]*rowMask) error {
	f, err := openDeleteFile(ctx, d.store, deletes)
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
