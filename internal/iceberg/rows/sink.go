package rows

import (
	"context"
	"fmt"
)

// sink takes rows in batches, one column after the other.
type sink interface {
	// add appends the rows in v to column i.
	add(ctx context.Context, i int, v *vector, rows int) error
	// endBatch is called after a batch of rows was added to all columns.
	endBatch(ctx context.Context, rows int) error
	// flush returns when all rows so far are in complete files.
	flush(ctx context.Context) error
	// abort drops the rows since the last flush.
	abort()
}

// batchLimits returns the maximum rows and bytes of a batch, so that it fits into the layout's pages, row groups and files.
func (l *layout) batchLimits() (rows, bytes int64) {
	return min(batchRows, l.pageRows, l.rowGroupRows), min(batchBytes, l.rowGroupBytes/4, l.fileBytes/4)
}

// outputs is a sink that writes rows to new files of the target size.
type outputs struct {
	store   Store
	layout  *layout
	newPath func() string
	// sortOrderID is the id of the sort order that the incoming rows follow.
	sortOrderID int

	current *output // nil until there is a row for it
	files   []Output
}

func (o *outputs) add(ctx context.Context, i int, v *vector, rows int) error {
	if o.current == nil {
		o.current = newOutput(ctx, o.store, o.layout, o.newPath())
	}
	return o.current.add(i, v, rows)
}

func (o *outputs) endBatch(ctx context.Context, rows int) error {
	if full, err := o.current.endBatch(rows); err != nil || !full {
		return err
	}
	return o.flush(ctx)
}

func (o *outputs) flush(ctx context.Context) error {
	if o.current == nil {
		return nil
	}
	file, err := o.current.finish(ctx)
	if err != nil {
		return fmt.Errorf("new file %s: %w", o.current.path, err)
	}
	file.SortOrderID = o.sortOrderID
	o.current, o.files = nil, append(o.files, file)
	return nil
}

func (o *outputs) abort() {
	if o.current != nil {
		o.current.abort()
	}
}
