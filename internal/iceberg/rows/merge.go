package rows

import (
	"context"
	"encoding/binary"
)

// merger copies the rows of data files to new files.
type merger struct {
	store      Store
	layout     *layout
	identities map[int][]byte
	positions  *positionDeletes
	to         sink
	result     Result

	deleted    []bool // for each row of a batch
	rowLineage values
	buffers    readBuffers
}

// copyFile copies the rows of a data file that are not deleted. index is the file's position among the inputs.
func (m *merger) copyFile(ctx context.Context, index int, in *Input, fetch func() (*source, error)) error {
	src, err := fetch()
	if err != nil {
		return err
	}
	f, err := openFile(src, in.Task.File.Records, m.layout.mapping)
	if err != nil {
		return err
	}
	if in.Admit != nil {
		if err := in.Admit(ctx, f.decompressedBytes()); err != nil {
			return err
		}
	}
	positions, err := m.positions.take(ctx, index)
	if err != nil {
		return err
	}
	if err := positions.setAll(in.Matched); err != nil {
		return err
	}
	columns := m.layout.columns
	r, err := f.newReader(columns, m.identities)
	if err != nil {
		return err
	}
	r.buffers = &m.buffers
	r.batchRows, r.batchBytes = m.layout.batchLimits()
	return r.batches(ctx, func(first int64, rows int) error {
		m.deleted = positions.appendRange(m.deleted[:0], first, rows)
		r.deleted = m.deleted
		kept := 0
		for _, deleted := range m.deleted {
			if !deleted {
				kept++
			}
		}
		m.result.RowsRead += int64(rows)
		m.result.RowsDeleted += int64(rows - kept)
		for i, c := range columns {
			v, err := r.read(i)
			if err != nil {
				return err
			}
			if c.isRowLineage() {
				m.inheritRowLineage(v, c, in, first)
			}
			if kept == 0 {
				continue
			}
			if kept < rows {
				v.removeRows(m.deleted, c.maxDef)
			}
			if err := m.to.add(ctx, i, v, kept); err != nil {
				return sinkError{err}
			}
		}
		if kept == 0 {
			return nil
		}
		if err := m.to.endBatch(ctx, kept); err != nil {
			return sinkError{err}
		}
		return nil
	})
}

// sinkError wraps an error of copyFile that was not caused by the data file being copied.
type sinkError struct{ error }

// inheritRowLineage replaces the nulls of a row lineage column by the values that the rows inherit from their file. Row
// ids stay null if the file has no first row id: the rows then get their first ids from the new file.
func (m *merger) inheritRowLineage(v *vector, c *column, in *Input, first int64) {
	next, step := in.SequenceNumber, int64(0)
	if c.field.ID == rowIDField {
		if in.Task.File.FirstRowID < 0 {
			return
		}
		next, step = in.Task.File.FirstRowID+first, 1
	}
	filled := &m.rowLineage
	filled.reset(8)
	stored := 0
	for i, def := range v.def {
		if def == 1 {
			filled.add(v.at(stored))
			stored++
		} else {
			filled.data = binary.LittleEndian.AppendUint64(filled.data, uint64(next))
			v.def[i] = 1
		}
		next += step
	}
	v.values, *filled = *filled, v.values
}

// decompressedBytes returns the size of all pages by the footer. It is a float, because a footer may have any numbers.
func (f *file) decompressedBytes() (bytes float64) {
	for g := range f.footer.RowGroups {
		chunks := f.footer.RowGroups[g].Columns
		for c := range chunks {
			bytes += float64(max(chunks[c].MetaData.TotalUncompressedSize, 0))
		}
	}
	return bytes
}
