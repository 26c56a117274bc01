package rows

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// headReadBytes is the size of a read from a column. It is smaller than the usual partBytes, because a Head needs only the first page of
// each column.
const headReadBytes = 64 << 10

// errFull ends the reading of a file.
var errFull = errors.New("no further row is needed")

// Head collects the first rows of data files as text, in the table's current schema.
type Head struct {
	// Fields are the top-level columns.
	Fields []types.Field
	// Rows has a text for each field, or nil for null. The text of a struct, list, map or variant is JSON.
	Rows [][]*string
	// Truncated is true if the next row would have exceeded the limit of bytes.
	Truncated bool

	store              Store
	table              *iceberg.Table
	layout             layout
	maxRows, bytesLeft int
}

// NewHead returns an empty Head, or a refusal if the schema is not supported.
func NewHead(store Store, t *iceberg.Table, maxRows, maxBytes int) (h *Head, err error) {
	h = &Head{Rows: [][]*string{}, store: store, table: t, maxRows: maxRows, bytesLeft: maxBytes}
	if h.Fields, err = t.Schema(nil).TopFields(); err != nil {
		return nil, err
	}
	if h.layout.mapping, err = parseNameMapping(t); err != nil {
		return nil, err
	}
	return h, h.layout.addRoot(h.Fields)
}

// Full reports whether a limit is reached.
func (h *Head) Full() bool { return h.Truncated || len(h.Rows) >= h.maxRows }

// Add appends the rows of a data file that are not deleted, until h is full. After an error, the rows must not be used.
func (h *Head) Add(ctx context.Context, in Input) error {
	if err := checkInputs([]Input{in}); err != nil {
		return err
	}
	if err := h.addFile(ctx, in); err != nil && !errors.Is(err, errFull) {
		return &FileError{&in.Task.File, err}
	}
	return nil
}

func (h *Head) addFile(ctx context.Context, in Input) error {
	deletes := newPositionDeletes(ctx, h.store, []Input{in})
	defer deletes.ahead.Stop()
	positions, err := deletes.take(ctx, 0)
	if err != nil {
		return err
	}
	if err := positions.setAll(in.Matched); err != nil {
		return err
	}
	r, err := h.open(ctx, in)
	if err != nil {
		return err
	}
	a := newAssembler(h.layout.columns, h.bytesLeft)
	return r.batches(ctx, func(first int64, rows int) error {
		if first == 0 {
			if err := r.readFirstPages(ctx); err != nil {
				return err
			}
		}
		deleted := positions.appendRange(nil, first, rows)
		if err := a.load(r, deleted); err != nil {
			return err
		}
		for _, isDeleted := range deleted {
			if isDeleted {
				continue
			}
			row, size, err := a.nextRow(h.Fields)
			if err != nil {
				return err
			}
			h.bytesLeft -= size
			h.Truncated = h.bytesLeft < 0
			if !h.Truncated {
				h.Rows = append(h.Rows, row)
			}
			if h.Full() {
				return errFull
			}
		}
		return nil
	})
}

// open returns a reader of all columns. It refuses a file from which clients read different values.
func (h *Head) open(ctx context.Context, in Input) (*reader, error) {
	data := &in.Task.File
	identities, err := identityValues(h.table, data)
	if err != nil {
		return nil, err
	}
	src, err := newSource(ctx, h.store, data.Path, data.Size)
	if err != nil {
		return nil, err
	}
	f, err := openFile(src, data.Records, h.layout.mapping)
	if err != nil {
		return nil, err
	}
	if err := f.root.requireCurrentField(h.Fields); err != nil {
		return nil, err
	}
	if f.mapped {
		for _, c := range h.layout.columns {
			if err := f.checkImported(ctx, c, nil, identities); err != nil {
				return nil, err
			}
		}
	}
	src.preview = true
	return f.newReader(h.layout.columns, identities)
}

// readFirstPages reads several columns at once, because a page can be larger than the first part of its chunk.
func (r *reader) readFirstPages(ctx context.Context) error {
	noBytes := func(int) int64 { return 0 } // The first batch needs all of these pages anyway.
	read := func(_ context.Context, i int) (struct{}, error) { return struct{}{}, r.chunks[i].readFirstPage() }
	pages := pipeline.NewReadAhead(ctx, len(r.chunks), 0, noBytes, read)
	defer pages.Stop()
	for i := range r.chunks {
		if _, err := pages.Get(i); err != nil {
			return err
		}
	}
	return nil
}

// readFirstPage reads the first page of a chunk. It checks the values against the footer's bounds immediately. The usual check runs
// at the end of the chunk, and a Head seldom reads that far. Floating-point columns are not checked, because their bounds need not
// hold if a later page contains a NaN.
func (r *chunkReader) readFirstPage() (err error) {
	defer recoverDecoder(&err)
	if _, err := r.advance(); err != nil {
		return err
	}
	if r.check.outside && r.check.order != floatOrder {
		return footerMismatch("column %s has a value outside its bounds", r.leaf.Name)
	}
	return nil
}
