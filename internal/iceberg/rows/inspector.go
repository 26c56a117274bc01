package rows

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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

	allowFilterChanges bool
}

// NewInspector returns the inspector for the current schema of a table.
func NewInspector(store Store, t *iceberg.Table, allowFilterChanges bool) (*Inspector, error) {
	l, err := newLayout(t, nil)
	if err != nil {
		return nil, err
	}
	fields, err := t.Schema(nil).TopFields()
	if err != nil {
		return nil, err
	}
	columns := slices.DeleteFunc(l.columns, func(c *column) bool { return c.maxRep > 0 || c.isLineage() })
	return &Inspector{store: store, table: t, mapping: l.mapping, fields: fields, columns: columns, allowFilterChanges: allowFilterChanges}, nil
}

// StatsFields returns the ids of the fields whose statistics Inspect needs. Most tables have none.
func (in *Inspector) StatsFields() (ids []int) {
	for _, c := range in.columns {
		if in.doubtsStats(c, in.mapping != nil) {
			ids = append(ids, c.field.ID)
		}
	}
	return ids
}

// doubtsStats is true for all columns of a file without field ids, and for nanoseconds, of which DuckDB writes wrong bounds.
func (in *Inspector) doubtsStats(c *column, mapped bool) bool {
	return mapped || !in.allowFilterChanges && timestampUnit(c.field.Type.Kind) == time.Nanosecond
}

// Inspect returns a refusal or ErrFilterChange if a data file must stay as it is. Otherwise it returns the ids of the table's fields that
// the file lacks. Its rewritten rows must lack them too, because clients filter an absent column differently than stored nulls or defaults.
func (in *Inspector) Inspect(ctx context.Context, task *scan.Task) (absent []int, err error) {
	if err := checkFormat(&task.File); err != nil {
		return nil, err
	}
	identities, err := identityValues(in.table, &task.File)
	if err != nil {
		return nil, err
	}
	f, err := in.open(ctx, &task.File)
	if err == nil && !in.allowFilterChanges {
		err = in.checkFilters(ctx, f, task)
	}
	for _, stats := range task.File.Stats {
		at := slices.IndexFunc(in.columns, func(c *column) bool { return c.field.ID == stats.FieldID })
		if err == nil && at >= 0 && in.doubtsStats(in.columns[at], f.mapped) {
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
func (in *Inspector) open(ctx context.Context, data *scan.File) (f *file, err error) {
	src := newRangeSource(ctx, in.store, data.Path, data.Size)
	if len(data.Stats) > 0 || !in.allowFilterChanges && slices.ContainsFunc(in.columns, (*column).hasSuspectType) {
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
