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

// FilterCheck finds the data files that no rewrite leaves the same for all filters. Clients prune files by other rules than they
// filter rows, and docs/maintenance.md lists where the rules differ. It is safe for concurrent use.
type FilterCheck struct {
	store   Store
	table   *iceberg.Table
	mapping nameMapping
	columns []*column // that a filter can name
}

// NewFilterCheck returns the check for the current schema of a table.
func NewFilterCheck(store Store, t *iceberg.Table) (*FilterCheck, error) {
	l, err := newLayout(t, nil)
	if err != nil {
		return nil, err
	}
	columns := slices.DeleteFunc(l.columns, func(c *column) bool { return c.maxRep > 0 || c.isLineage() })
	return &FilterCheck{store: store, table: t, mapping: l.mapping, columns: columns}, nil
}

// File returns ErrFilterChange or another error, or nil if a file is safe to rewrite. It reads the footer and the suspect columns,
// with their deleted rows.
func (k *FilterCheck) File(ctx context.Context, data *scan.File) error {
	err := k.read(ctx, data)
	if err != nil && !errors.Is(err, ErrFilterChange) {
		return fmt.Errorf("data file %s: %w", data.Path, err)
	}
	return err
}

func (k *FilterCheck) read(ctx context.Context, data *scan.File) error {
	identities, err := identityValues(k.table, data)
	if err != nil {
		return err
	}
	src := newRangeSource(ctx, k.store, data.Path, data.Size)
	if slices.ContainsFunc(k.columns, (*column).hasSuspectType) { // This saves a call for each column of a small file.
		if src, err = newSource(ctx, k.store, data.Path, data.Size); err != nil {
			return err
		}
	}
	f, err := openFile(src, data.Records, k.mapping)
	if err != nil {
		return err
	}
	for _, c := range k.columns {
		// An absent column stays absent, unless a partition has its value.
		if f.root.hasPath(c.path) || !isNull(identities[c.field.ID]) {
			if err := f.checkFilters(ctx, c, identities); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *column) hasSuspectType() bool {
	return c.field.Type.IsFloat() || c.field.Type.Kind == iceberg.KindUUID
}

// checkFilters reads a column if it is suspect, by its type or because the file stores another one.
func (f *file) checkFilters(ctx context.Context, c *column, identities map[int][]byte) error {
	r, err := f.newReader([]*column{c}, identities)
	if err != nil {
		return err
	}
	p := r.columns[0]
	if !c.hasSuspectType() && (p.convert == nil || c.field.Type.Kind == iceberg.KindDecimal) {
		return nil
	}
	return r.batches(ctx, func(int64, int) error {
		v, err := r.read(0)
		if err != nil {
			return err
		}
		if found := p.suspectValues(v); found != "" {
			return fmt.Errorf("%w, because column %.100s has %s", ErrFilterChange, c.name, found)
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
