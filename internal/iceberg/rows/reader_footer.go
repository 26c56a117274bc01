package rows

import (
	"bytes"
	"math"

	"github.com/parquet-go/parquet-go/format"
)

// footerCheck compares the decoded entries of a chunk with the chunk's counts and bounds in the footer. The file's writer computed
// these statistics without our decoder, so a mismatch can reveal a bug in the decoder. Reading back the new file can't reveal such
// a bug, because it uses the same decoder.
type footerCheck struct {
	leaf *node
	meta *format.ColumnMetaData
	// lower and upper are nil if the footer has no bound whose meaning is certain.
	order        order
	lower, upper []byte

	entries, nulls  int64
	outside, hasNaN bool
}

func newFooterCheck(leaf *node, meta *format.ColumnMetaData) footerCheck {
	c := footerCheck{leaf: leaf, meta: meta, order: orderOf(&leaf.SchemaElement)}
	s := &meta.Statistics
	c.lower, c.upper = c.usableBound(s.MinValue, s.Min), c.usableBound(s.MaxValue, s.Max)
	return c
}

// usableBound returns a bound from the footer, or nil if the bound is missing or unreliable. Old writers set only the deprecated
// field. The deprecated field is used only for numbers, because those writers compared bytes as signed values.
func (c *footerCheck) usableBound(bound, deprecated []byte) []byte {
	if len(bound) == 0 && (c.order == integerOrder || c.order == floatOrder) {
		bound = deprecated
	}
	switch {
	case c.order == noOrder || len(bound) == 0:
		return nil
	case c.order == bytesOrder:
		return bound
	case len(bound) != widthOf(&c.leaf.SchemaElement) || c.order == floatOrder && math.IsNaN(readFloat(bound)):
		return nil
	}
	return bound
}

// within reports whether values are within the bounds.
func (c *footerCheck) within(v *values) bool {
	if c.lower == nil && c.upper == nil {
		return true
	}
	lower, upper, nans := c.order.extremes(v)
	c.hasNaN = c.hasNaN || nans > 0
	return nans == v.count() || (c.lower == nil || !c.precedes(v.at(lower), c.lower)) && (c.upper == nil || !c.exceeds(v.at(upper), c.upper))
}

// precedes reports whether a is less than b. It treats -0.0 and 0.0 as equal, because writers differ in the sign of a zero bound.
func (c *footerCheck) precedes(a, b []byte) bool {
	if c.order == floatOrder {
		return readFloat(a) < readFloat(b)
	}
	return c.order.compare(a, b) < 0
}

// exceeds reports whether value is above the upper bound.
// A value that starts with the bound passes, because a writer may truncate the bound without rounding it up.
func (c *footerCheck) exceeds(value, upper []byte) bool {
	return c.precedes(upper, value) && !bytes.HasPrefix(value, upper)
}

func (c *footerCheck) addValues(v *values) { c.outside = c.outside || !c.within(v) }

func footerMismatch(format string, args ...any) error {
	return refuse("the file contradicts its footer: "+format, args...)
}

// result returns an error if the decoded entries contradict the footer. Call it after the last page.
func (c *footerCheck) result() error {
	// A null count of 0 is not checked, because a missing count also reads as 0. Neither is the count of a column in a struct or
	// list: writers disagree on whether a null in an enclosing field counts.
	nulls, nested := c.meta.Statistics.NullCount, len(c.meta.PathInSchema) > 1
	switch {
	case c.entries != c.meta.NumValues:
		return footerMismatch("the column has %d values instead of %d", c.entries, c.meta.NumValues)
	case nulls > 0 && nulls != c.nulls && !nested:
		return footerMismatch("the column has %d nulls instead of %d", c.nulls, nulls)
	case c.outside && !c.hasNaN: // Old writers miss the values beside a NaN.
		return footerMismatch("the column has a value outside its bounds")
	}
	return nil
}
