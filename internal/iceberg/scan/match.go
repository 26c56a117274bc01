package scan

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// rows describes the known facts about a set of rows. Its method "test" evaluates a comparison and has two results: "some" is false
// if no row can match, and "all" is true if every row matches.
type rows interface {
	test(f *types.Filter) (some, all bool)
}

// canMatch reports whether a row can match the filter.
func canMatch(f *types.Filter, r rows) bool {
	switch f.Op {
	case types.OpAnd:
		return canMatch(f.Operands[0], r) && canMatch(f.Operands[1], r)
	case types.OpOr:
		return canMatch(f.Operands[0], r) || canMatch(f.Operands[1], r)
	case types.OpFalse, types.OpTrue, types.OpUnknown:
		return f.Op != types.OpFalse
	}
	some, _ := r.test(f)
	return some
}

var always, never = &types.Filter{Op: types.OpTrue}, &types.Filter{Op: types.OpFalse}

// residual returns the part of the filter that is still undecided for the rows.
func residual(f *types.Filter, r rows) *types.Filter {
	switch f.Op {
	case types.OpAnd, types.OpOr:
		decisive, neutral := never, always
		if f.Op == types.OpOr {
			decisive, neutral = always, never
		}
		left, right := residual(f.Operands[0], r), residual(f.Operands[1], r)
		switch {
		case left.Op == decisive.Op || right.Op == decisive.Op:
			return decisive
		case left.Op == neutral.Op:
			return right
		case right.Op == neutral.Op:
			return left
		case left == f.Operands[0] && right == f.Operands[1]:
			return f
		}
		return &types.Filter{Op: f.Op, Operands: []*types.Filter{left, right}}
	case types.OpFalse, types.OpTrue, types.OpUnknown:
		return f
	}
	switch some, all := r.test(f); {
	case !some:
		return never
	case all:
		return always
	}
	return f
}

// named implements the "rows" interface for one purpose. Clients can't parse a comparison that has no Filter.JSON, and residual(f, named{})
// replaces each such comparison with the constant true.
type named struct{}

func (named) test(f *types.Filter) (some, all bool) { return true, f.JSON == nil }

// column has the known facts about the values of a column.
type column struct {
	// The rows can have nulls, NaNs and other values.
	nulls, nans, values bool
	// Range bounds the other values.
	types.Range
	// If bucketed is set, the bucket numbers of the column's values lie between the fields first and last. The field buckets then
	// lists the bucket numbers of the filter's values, sorted.
	bucketed    bool
	first, last int64
	buckets     []int64
}

// transformed returns the facts about the results of a comparison's transform, if it has one.
func (c column) transformed(f *types.Filter) column {
	if f.Transform != nil {
		c.Range, c.bucketed = f.Transform.Results(c.Range), false
	}
	return c
}

// test evaluates a comparison. For some readers, a null or NaN matches neither a comparison nor its negation. For other readers, a
// null or NaN matches the negation. So test leaves the result for nulls and NaNs undecided.
func (c column) test(f *types.Filter) (some, all bool) {
	switch f.Op {
	case types.OpIsNull:
		return c.nulls, !c.nans && !c.values
	case types.OpNotNull:
		return c.nans || c.values, !c.nulls
	case types.OpIsNaN:
		return c.nans, !c.nulls && !c.values
	case types.OpNotNaN:
		return c.nulls || c.values, !c.nulls && !c.nans
	}
	if c.bucketed {
		i, _ := slices.BinarySearch(c.buckets, c.first)
		some = c.buckets == nil || i < len(c.buckets) && c.buckets[i] <= c.last
	} else {
		some, all = c.Test(f)
	}
	if f.Op == types.OpNotIn || f.Op == types.OpNotStartsWith {
		return c.nulls || c.nans || c.values && !all, !c.nulls && !c.nans && !some
	}
	return c.values && some, !c.nulls && !c.nans && all
}

// addBuckets finds the "in" and "not in" comparisons of a column within f. For each comparison, it stores the sorted bucket numbers of the
// compared values in the given map.
func addBuckets(buckets map[*types.Filter][]int64, f *types.Filter, column int, t types.Transform) {
	for _, operand := range f.Operands {
		addBuckets(buckets, operand, column, t)
	}
	if f.FieldID != column || f.Transform != nil || f.Op != types.OpIn && f.Op != types.OpNotIn {
		return
	}
	all := make([]int64, len(f.Values))
	for i, v := range f.Values {
		all[i] = t.Bucket(v)
	}
	slices.Sort(all)
	buckets[f] = slices.Compact(all)
}

// fileRows are the rows of a file, known by its statistics.
type fileRows struct {
	m *manifest.Manifest
	i int
}

func (r *fileRows) test(f *types.Filter) (some, all bool) {
	c := r.column(f.FieldID, f.Column).transformed(f)
	return c.test(f)
}

// column returns the facts about a column that follow from the statistics. Files that were written before a column was added have no
// statistics for that column. Their rows have the column's default value, which need not be null, so missing statistics prove
// nothing.
func (r *fileRows) column(id int, t *types.Type) column {
	c := column{nulls: true, nans: t.IsFloat(), values: true}
	stats := r.m.Column(id)
	if stats == nil {
		return c
	}
	nulls, nans := r.m.Count(stats, manifest.NullCount, r.i), r.m.Count(stats, manifest.NaNCount, r.i)
	c.nulls, c.nans = nulls != 0, c.nans && nans != 0
	if all := r.m.Count(stats, manifest.ValueCount, r.i); all > 0 {
		// Rule out other values only if all rows are null or all are NaN. A mix of nulls and NaNs does not rule them out, because
		// NaN matches x > 0 in engines that order it above all numbers. Java's planner does the same.
		c.values = nulls != all && nans != all
	}
	c.Range = t.ReadRange(r.m.Bounds(stats, r.i))
	return c
}
