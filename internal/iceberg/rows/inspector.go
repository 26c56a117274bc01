package rows

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// Inspector says which data files of a table can be rewritten, and which together. It is safe for concurrent use.
type Inspector struct {
	store   Store
	table   *iceberg.Table
	mapping nameMapping
	fields  []iceberg.Field
	columns []*column // that a filter can name
}

// NewInspector returns the inspector for the current schema of a table.
func NewInspector(store Store, t *iceberg.Table) (*Inspector, error) {
	l, err := newLayout(t, nil)
	if err != nil {
		return nil, err
	}
	fields, err := t.Schema(nil).TopFields()
	if err != nil {
		return nil, err
	}
	columns := slices.DeleteFunc(l.columns, func(c *column) bool { return c.maxRep > 0 || c.isLineage() })
	return &Inspector{store: store, table: t, mapping: l.mapping, fields: fields, columns: columns}, nil
}

// StatsFields returns the ids of the fields whose statistics Inspect needs. Only a table with a name mapping has any.
func (in *Inspector) StatsFields() (ids []int) {
	if in.mapping != nil {
		for _, c := range in.columns {
			ids = append(ids, c.field.ID)
		}
	}
	return ids
}

// Inspect returns a refusal or ErrFilterChange if a data file must stay as it is. Otherwise it returns the ids of the table's fields that
// the file lacks. Its rewritten rows must lack them too, because clients filter an absent column differently than stored nulls or defaults.
func (in *Inspector) Inspect(ctx context.Context, task *scan.Task, allowFilterChanges bool) (absent []int, err error) {
	if err := checkFormat(&task.File); err != nil {
		return nil, err
	}
	identities, err := identityValues(in.table, &task.File)
	if err != nil {
		return nil, err
	}
	f, err := in.open(ctx, &task.File, allowFilterChanges)
	if err == nil && !allowFilterChanges {
		err = in.checkFilters(ctx, f, task)
	}
	for _, stats := range task.File.Stats {
		at := slices.IndexFunc(in.columns, func(c *column) bool { return c.field.ID == stats.FieldID })
		if err == nil && f.mapped && at >= 0 {
			err = f.checkStats(ctx, in.columns[at], stats)
		}
	}
	if err == nil {
		absent, err = f.root.absentFields(in.fields, identities)
	}
	if err != nil && !errors.Is(err, ErrFilterChange) {
		return nil, fmt.Errorf("data file %s: %w", task.File.Path, err)
	}
	return absent, err
}

// open fetches a small file with one call if Inspect is likely to read columns, and otherwise only the footer.
func (in *Inspector) open(ctx context.Context, data *scan.File, allowFilterChanges bool) (f *file, err error) {
	src := newRangeSource(ctx, in.store, data.Path, data.Size)
	if in.mapping != nil || !allowFilterChanges && slices.ContainsFunc(in.columns, (*column).hasSuspectType) {
		if src, err = newSource(ctx, in.store, data.Path, data.Size); err != nil {
			return nil, err
		}
	}
	if f, err = openFile(src, data.Records, in.mapping); err != nil {
		return nil, err
	}
	_, err = f.root.field(0) // This checks the ids, so that no column seems absent because of them.
	return f, err
}
