package rows

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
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
	// pending has the data files that were not taken yet, by their paths.
	pending map[string]*pendingFile
	read    map[string]bool // paths of delete files
}

type pendingFile struct {
	task *scan.Task
	mask rowMask
}

func newPositionDeletes(store Store, inputs []Input) *positionDeletes {
	d := &positionDeletes{store: store, pending: map[string]*pendingFile{}, read: map[string]bool{}}
	for i := range inputs {
		task := &inputs[i].Task
		d.pending[task.File.Path] = &pendingFile{task: task, mask: rowMask{rows: task.File.Records}}
	}
	return d
}

// take returns the deleted positions of a data file, and forgets them.
func (d *positionDeletes) take(ctx context.Context, task *scan.Task) (*rowMask, error) {
	mask := &d.pending[task.File.Path].mask
	for _, f := range task.Deletes {
		var err error
		switch {
		case isDeletionVector(f):
			err = readDeletionVector(ctx, d.store, f, task.File.Path, mask)
		case f.Content == scan.PositionDeletes && !d.read[f.Path]:
			d.read[f.Path] = true
			err = d.readFile(ctx, f)
		}
		if err != nil {
			return nil, fmt.Errorf("delete file %s: %w", f.Path, err)
		}
	}
	delete(d.pending, task.File.Path)
	return mask, nil
}

// maskOf returns the mask of a pending data file, or nil if the delete file does not apply to it.
func (d *positionDeletes) maskOf(dataPath string, deletes *scan.File) *rowMask {
	if p := d.pending[dataPath]; p != nil {
		for _, f := range p.task.Deletes {
			if f.Path == deletes.Path {
				return &p.mask
			}
		}
	}
	return nil
}

func (d *positionDeletes) readFile(ctx context.Context, deletes *scan.File) error {
	f, err := openDeleteFile(ctx, d.store, deletes)
	if err != nil {
		return err
	}
	// Both types are supported.
	paths, _ := newColumn(reservedField(filePathField, "file_path", iceberg.KindString, true))
	positions, _ := newColumn(reservedField(positionField, "pos", iceberg.KindLong, true))
	r, err := f.newStrictReader([]*column{paths, positions})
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
				mask = d.maskOf(path, deletes)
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
