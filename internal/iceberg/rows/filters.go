package rows

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// ErrFilterChange is wrapped by the error about a file whose rows a client's filter selects or misses by the other rows around them.
var ErrFilterChange = errors.New("a compaction could change the results of filters")

// CheckFilters returns ErrFilterChange for a data file that no rewrite leaves the same for all filters. Clients prune files by other
// rules than they filter rows, and docs/maintenance.md lists where. It reads the footer and the suspect columns, with their deleted rows.
func (in *Inspector) CheckFilters(ctx context.Context, task *scan.Task) error {
	err := in.checkFilters(ctx, &task.File, task.Deletes)
	if err != nil && !errors.Is(err, ErrFilterChange) {
		return fmt.Errorf("data file %s: %w", task.File.Path, err)
	}
	return err
}

func (in *Inspector) checkFilters(ctx context.Context, data *scan.File, deletes []*scan.File) error {
	identities, err := identityValues(in.table, data)
	if err != nil {
		return err
	}
	src := newRangeSource(ctx, in.store, data.Path, data.Size)
	if slices.ContainsFunc(in.columns, (*column).hasSuspectType) { // This saves a call for each column of a small file.
		if src, err = newSource(ctx, in.store, data.Path, data.Size); err != nil {
			return err
		}
	}
	f, err := openFile(src, data.Records, in.mapping)
	if err != nil {
		return err
	}
	for _, c := range in.columns {
		switch value, partitioned := identities[c.field.ID]; {
		case f.root.hasPath(c.path):
			if err = f.checkColumn(ctx, c); err == nil && partitioned && f.mapped {
				err = f.checkIdentity(ctx, c, value)
			}
		case !isNull(value): // Other absent columns stay absent.
			err = fmt.Errorf("%w, because files lack the partition column %.100s", ErrFilterChange, c.name)
		}
		if err != nil {
			return err
		}
	}
	return in.checkEqualityKeys(f, deletes)
}

// checkEqualityKeys finds the equality deletes that a client applies wrongly: Spark those by a UUID or a field of a struct, and DuckDB
// those by a column that the file lacks.
func (in *Inspector) checkEqualityKeys(f *file, deletes []*scan.File) error {
	var checked []int64
	for _, d := range deletes {
		for _, id := range d.EqualityIDs {
			if slices.Contains(checked, id) {
				continue
			}
			path, err := in.table.FieldPath(int(id))
			if err != nil {
				return err
			}
			if len(path) > 1 || len(path) == 1 && (path[0].Type.Kind == iceberg.KindUUID || !f.root.hasPath(path)) {
				return fmt.Errorf("%w and deletes, because equality deletes use the column %.100s", ErrFilterChange, path[0].Name)
			}
			checked = append(checked, id)
		}
	}
	return nil
}

func (c *column) hasSuspectType() bool {
	return c.field.Type.IsFloat() || c.field.Type.Kind == iceberg.KindUUID
}

// checkColumn reads a column if it is suspect, by its type or because the file stores another one.
func (f *file) checkColumn(ctx context.Context, c *column) error {
	r, err := f.newReader([]*column{c}, nil)
	if err != nil {
		return err
	}
	p := r.columns[0]
	if !c.hasSuspectType() && (p.convert == nil || c.field.Type.Kind == iceberg.KindDecimal) {
		return nil
	}
	return r.search(ctx, p.suspectValues)
}

// checkIdentity compares a column of an imported file with its partition, which an import does not do.
func (f *file) checkIdentity(ctx context.Context, c *column, partition []byte) error {
	var want []byte
	r, err := f.newReader([]*column{c}, nil)
	if err == nil && !isNull(partition) {
		want, err = c.parseConstant(partition)
	}
	if err != nil {
		return err
	}
	return r.search(ctx, func(v *vector) string {
		if isNull(partition) && v.count() == 0 || !isNull(partition) && v.count() == len(v.def) && !v.contains(func(b []byte) bool { return !slices.Equal(b, want) }) {
			return ""
		}
		return "values that differ from their partition"
	})
}

// search returns ErrFilterChange if find names some values of the reader's only column.
func (r *reader) search(ctx context.Context, find func(*vector) string) error {
	return r.batches(ctx, func(int64, int) error {
		v, err := r.read(0)
		if err != nil {
			return err
		}
		if found := find(v); found != "" {
			return fmt.Errorf("%w, because column %.100s has %s", ErrFilterChange, r.columns[0].column.name, found)
		}
		return nil
	})
}

// hasPath reports whether n has a field within some structs. AbsentFields and Rewrite refuse a struct with invalid ids.
func (n *node) hasPath(path []*iceberg.Field) bool {
	for _, f := range path {
		if n, _ = n.field(f.ID); n == nil {
			return false
		}
	}
	return true
}

// suspectValues names the values of a suspect column that filters don't always treat alike, or returns "".
func (p *projection) suspectValues(v *vector) string {
	switch t := p.column.field.Type; {
	case t.Kind == iceberg.KindLong:
		// PyIceberg turns a larger literal into the limit of int, or the whole comparison into true.
		if v.count() < len(v.def) || v.contains(func(b []byte) bool { return readInteger(b) == math.MinInt32 || readInteger(b) == math.MaxInt32 }) {
			return "null or a limit of int in files that store it as int"
		}
	case v.count() == 0:
	case p.convert != nil:
		return "values that are stored with another type or unit"
	case t.Kind != iceberg.KindDouble:
		return "values of the type " + t.String()
	case v.contains(func(b []byte) bool { return readFloat(b) == 0 || math.IsNaN(readFloat(b)) }):
		return "NaN or zero"
	}
	return ""
}

func (v *values) contains(matches func([]byte) bool) bool {
	for i := range v.count() {
		if matches(v.at(i)) {
			return true
		}
	}
	return false
}
