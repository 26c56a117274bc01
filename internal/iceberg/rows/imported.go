package rows

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// checkStats compares a column with the statistics in the manifest. In a file without field ids, they differ if the name mapping now
// leads to another column. A corrected mapping repairs that, but not after a rewrite.
func (f *file) checkStats(ctx context.Context, c *column, stats scan.Stats) error {
	contradiction := filterChange("column %.100s has wrong statistics", c.name)
	if f.mapped {
		contradiction = unsafely("the file has no field ids, and column %s contradicts its statistics; check the table's %s", c.name, mappingProperty)
	}
	if !f.root.hasPath(c.path) {
		if stats.Size > 0 && stats.Nulls != stats.Values {
			return contradiction
		}
		return nil
	}
	r, err := f.newReader([]*column{c}, nil)
	if err != nil {
		return err
	}
	t, nulls := c.field.Type, int64(0)
	bounds := t.ReadRange(string(stats.Lower), string(stats.Upper), stats.Lower != nil, stats.Upper != nil)
	if r.columns[0].convert != nil && (t.Kind == iceberg.KindTime || timestampUnit(t.Kind) > 0) {
		bounds = iceberg.Range{} // An import may have kept the file's unit.
	}
	outside := func(b []byte) bool {
		v := c.value(b)
		return (!t.IsFloat() || v != iceberg.NaN) && bounds.Excludes(v)
	}
	err = r.eachVector(ctx, func(v *vector) error {
		if nulls += int64(len(v.def) - v.count()); v.contains(outside) {
			return contradiction
		}
		return nil
	})
	if err == nil && stats.Nulls >= 0 && stats.Nulls != nulls {
		return contradiction
	}
	return err
}

// checkPartition returns ErrFilterChange if a column does not fit the file's partition. An import reads no rows, and PyIceberg takes the
// null partition for a column without statistics. Other files are trusted.
func (f *file) checkPartition(ctx context.Context, c *column, field *iceberg.PartitionField, partition json.RawMessage) error {
	transform, known := field.TransformOf(c.field.Type)
	switch stored := f.root.hasPath(c.path); {
	case known && !stored && !isNull(partition):
		return filterChange("files lack the partition column %.100s", c.name)
	case !known || !stored || !f.mapped && !isNull(partition):
		return nil
	}
	r, err := f.newReader([]*column{c}, nil)
	if err != nil {
		return err
	}
	fits := func(v *vector) bool { return v.count() == 0 }
	if !isNull(partition) {
		raw, parsed := transform.Result().BinaryFromJSON(partition)
		want, read := transform.Result().ReadValue(string(raw))
		differs := func(b []byte) bool { return transform.Results(iceberg.Only(c.value(b))).Lower != want }
		fits = func(v *vector) bool { return parsed && read && v.count() == len(v.def) && !v.contains(differs) }
	}
	return r.eachVector(ctx, func(v *vector) error {
		if !fits(v) {
			return filterChange("column %.100s has values that differ from their partition", c.name)
		}
		return nil
	})
}

// value decodes a value of a vector, which always has a valid length.
func (c *column) value(stored []byte) iceberg.Value {
	if c.field.Type.Kind == iceberg.KindDecimal && c.width <= 8 { // an INT32 or INT64
		stored = slices.Clone(stored)
		slices.Reverse(stored)
	}
	v, _ := c.field.Type.ReadValue(string(stored))
	return v
}
