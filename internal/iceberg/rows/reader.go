package rows

import (
	"context"
	"fmt"

	"github.com/parquet-go/parquet-go/format"
)

const (
	// A batch has at most batchRows rows, and about batchBytes bytes.
	batchRows  = 4096
	batchBytes = 4 << 20
	// firstBatchRows limits the first batch of a file, when the size of its rows is not known yet.
	firstBatchRows = 64
)

// reader reads columns of a table from a file, in batches of rows.
type reader struct {
	file    *file
	columns []*projection
	// batchRows and batchBytes limit a batch. The caller may lower them.
	batchRows, batchBytes int64

	chunks []chunkReader // for each column
	rows   int           // of the current batch
	bytes  int64         // read in the current batch
	// deleted marks the rows of the current batch that the caller will remove, or is nil. Their shredded variants are not rebuilt.
	deleted []bool
	// buffers is scratch memory. The caller may replace it with an earlier reader's buffers, to reuse them.
	buffers *readBuffers
}

type readBuffers struct {
	vector vector
	spare  values
}

func (f *file) newReader(columns []*column, identities map[int][]byte) (*reader, error) {
	r := &reader{file: f, batchRows: batchRows, batchBytes: batchBytes, chunks: make([]chunkReader, len(columns)), buffers: &readBuffers{}}
	for _, c := range columns {
		p, err := f.project(c, identities)
		if err != nil {
			return nil, err
		}
		r.columns = append(r.columns, p)
	}
	return r, nil
}

// newStrictReader returns a reader of columns that the file must have.
func (f *file) newStrictReader(columns []*column) (*reader, error) {
	r, err := f.newReader(columns, nil)
	if err != nil {
		return nil, err
	}
	for _, p := range r.columns {
		if p.missing {
			return nil, refuse("the file lacks the column %s", p.column.name)
		}
	}
	return r, nil
}

// batches calls visit for each batch, with the position of its first row. visit must call read once for each column.
func (r *reader) batches(ctx context.Context, visit func(first int64, rows int) error) error {
	defer r.closeChunks()
	parts := newPartReader(ctx, r.file, r.leafStreams())
	defer parts.ahead.Stop()
	position, limit := int64(0), int64(firstBatchRows)
	for g := range r.file.footer.RowGroups {
		group := &r.file.footer.RowGroups[g]
		left := group.NumRows
		if left == 0 {
			continue
		}
		for i, p := range r.columns {
			if err := r.openColumn(i, group); err != nil {
				return fmt.Errorf("column %s: %w", p.column.name, err)
			}
		}
		if err := parts.feed(g); err != nil {
			return err
		}
		encodedRow := max(group.TotalByteSize/left, 1)
		for left > 0 {
			if err := ctx.Err(); err != nil {
				return err
			}
			rows := max(min(left, limit, r.batchRows, r.batchBytes/encodedRow), 1)
			r.rows, r.bytes, r.deleted = int(rows), 0, nil
			if err := visit(position, r.rows); err != nil {
				return err
			}
			position, left = position+rows, left-rows
			limit = r.batchBytes / (r.bytes/rows + 1)
		}
		for i, p := range r.columns {
			if err := r.checkColumnEnd(i); err != nil {
				return fmt.Errorf("column %s: %w", p.column.name, err)
			}
		}
		r.closeChunks()
	}
	return nil
}

// leafStreams returns the leaves that openColumn opens.
func (r *reader) leafStreams() (leaves []leafStream) {
	for i, p := range r.columns {
		if p.leaf == nil {
			continue
		}
		leaves = append(leaves, leafStream{p.leaf, &r.chunks[i].stream})
		if p.shredded != nil {
			for _, leaf := range p.shredded.leaves {
				leaves = append(leaves, leafStream{leaf.node, &leaf.chunk.stream})
			}
		}
	}
	return leaves
}

func (r *reader) openColumn(i int, group *format.RowGroup) error {
	p := r.columns[i]
	if p.leaf == nil {
		return nil
	}
	if p.shredded != nil {
		if err := p.shredded.open(r.file.source, group); err != nil {
			return err
		}
	}
	return r.chunks[i].open(r.file.source, p.leaf, group, &p.column.pages)
}

func (r *reader) checkColumnEnd(i int) error {
	p := r.columns[i]
	if p.leaf == nil {
		return nil
	}
	if p.shredded != nil {
		if err := p.shredded.checkEnd(); err != nil {
			return err
		}
	}
	return r.chunks[i].checkEnd()
}

// read returns the current batch of column i. The caller may change the vector, which is valid until the next call.
func (r *reader) read(i int) (*vector, error) {
	p, v := r.columns[i], &r.buffers.vector
	if p.leaf == nil {
		v.rep, v.def = appendZeros(v.rep[:0], r.rows), appendZeros(v.def[:0], r.rows)
	} else if err := r.chunks[i].read(v, r.rows); err != nil {
		return nil, fmt.Errorf("column %s: %w", p.column.name, err)
	}
	if p.shredded != nil {
		size, err := p.shredded.read(v, r.rows, r.deleted, &r.buffers.spare)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", p.column.name, err)
		}
		r.bytes += int64(size)
	}
	if err := p.apply(v, &r.buffers.spare); err != nil {
		return nil, err
	}
	if p.column.isVariant() {
		if err := checkVariantSizes(p.column, &v.values); err != nil {
			return nil, err
		}
	}
	r.bytes += int64(v.size())
	return v, nil
}

// eachVector calls visit for each batch of the reader's only column.
func (r *reader) eachVector(ctx context.Context, visit func(*vector) error) error {
	return r.batches(ctx, func(int64, int) error {
		v, err := r.read(0)
		if err != nil {
			return err
		}
		return visit(v)
	})
}

func (r *reader) closeChunks() {
	for i := range r.chunks {
		r.chunks[i].close()
	}
}
