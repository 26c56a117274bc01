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

func filterChange(format string, args ...any) error {
	return fmt.Errorf("%w, because %s", ErrFilterChange, fmt.Sprintf(format, args...))
}

// checkFilters returns ErrFilterChange for a data file that no rewrite leaves the same for all filters. Clients prune files by other
// rules than they filter rows, and docs/maintenance.md lists where. It reads the suspect columns, with their deleted rows.
func (in *Inspector) checkFilters(ctx context.Context, f *file, task *scan.Task) error {
	fields, partition, err := partitionOf(in.table, &task.File)
	if err != nil {
		return err
	}
	for _, c := range in.columns {
		err := f.checkColumn(ctx, c)
		for i := range fields {
			if err == nil && slices.Contains(fields[i].SourceIDs, c.field.ID) {
				err = f.checkPartition(ctx, c, &fields[i], partition[i])
			}
		}
		if err != nil {
			return err
		}
	}
	return in.checkEqualityKeys(f, task.Deletes)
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
	if !f.root.hasPath(c.path) {
		return nil // It stays absent.
	}
	r, err := f.newReader([]*column{c}, nil)
	if err != nil {
		return err
	}
	p := r.columns[0]
	if !c.hasSuspectType() && (p.convert == nil || c.field.Type.Kind == iceberg.KindDecimal) {
		return nil
	}
	return r.eachVector(ctx, func(v *vector) error {
		if found := p.suspectValues(v); found != "" {
			return filterChange("column %.100s has %s", c.name, found)
		}
		return nil
	})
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
