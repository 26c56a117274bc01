package types

import "slices"

// Range has bounds of a column's values. A bound is only valid if its flag is set.
type Range struct {
	Lower, Upper       Value
	HasLower, HasUpper bool
	// Prefix is true if all strings that begin with Upper are within the range, too.
	Prefix bool
}

// Only returns the range of a single value.
func Only(v Value) Range { return Range{Lower: v, Upper: v, HasLower: true, HasUpper: true} }

// check removes bounds that are unreliable. Some writers compare -0.0 and 0.0 as equal, some
// write NaN, and some compare UUIDs as signed numbers.
func (r *Range) check(t *Type) {
	if t.IsFloat() {
		if r.Lower == NaN || r.Upper == NaN {
			r.HasLower, r.HasUpper = false, false
		}
		if r.Lower == positiveZero {
			r.Lower = negativeZero
		}
		if r.Upper == negativeZero {
			r.Upper = positiveZero
		}
	}
	if r.HasLower && r.HasUpper && r.Lower.Compare(r.Upper) > 0 {
		r.HasLower, r.HasUpper = false, false
	}
}

// ReadRange decodes bounds from the binary single-value form. Each may be missing.
func (t *Type) ReadRange(lower, upper string, hasLower, hasUpper bool) Range {
	var r Range
	if hasLower {
		r.Lower, r.HasLower = t.ReadValue(lower)
	}
	if hasUpper {
		r.Upper, r.HasUpper = t.ReadValue(upper)
	}
	r.check(t)
	return r
}

// above reports whether v is greater than all values in the range. The method below reports whether v is less than all of them.
func (r *Range) above(v Value) bool {
	return r.HasUpper && r.Upper.Compare(v) < 0 && !(r.Prefix && v.HasPrefix(r.Upper))
}

func (r *Range) below(v Value) bool { return r.HasLower && r.Lower.Compare(v) > 0 }

// Excludes reports whether v is outside of the range.
func (r *Range) Excludes(v Value) bool { return r.above(v) || r.below(v) }

// single reports whether all values are equal.
func (r *Range) single() bool {
	return r.HasLower && r.HasUpper && !r.Prefix && r.Lower == r.Upper
}

// Overlaps reports whether two ranges can have a common value.
func (r *Range) Overlaps(other *Range) bool {
	return !(other.HasLower && r.above(other.Lower)) && !(r.HasLower && other.above(r.Lower))
}

// Test compares the values in the range with those of a filter. It returns whether some value can match, and whether all do. It
// ignores the negation in OpNotIn and OpNotStartsWith, and evaluates them like OpIn and OpStartsWith.
func (r *Range) Test(f *Filter) (some, all bool) {
	switch f.Op {
	case OpLess, OpGreaterOrEqual:
		v := f.Values[0]
		some, all = !(r.HasLower && r.Lower.Compare(v) >= 0), r.above(v)
	case OpLessOrEqual, OpGreater:
		v := f.Values[0]
		some, all = !r.below(v), r.above(v) || r.HasUpper && !r.Prefix && r.Upper == v
	case OpIn, OpNotIn:
		i := 0
		if r.HasLower {
			i, _ = slices.BinarySearchFunc(f.Values, r.Lower, Value.Compare)
		}
		some = i < len(f.Values) && !r.above(f.Values[i])
		all = some && r.single()
	case OpStartsWith, OpNotStartsWith:
		prefix := f.Values[0]
		some = !r.above(prefix) && (!r.below(prefix) || r.Lower.HasPrefix(prefix))
		all = r.HasLower && r.HasUpper && r.Lower.HasPrefix(prefix) && r.Upper.HasPrefix(prefix)
	default:
		return true, false
	}
	if f.Op == OpGreater || f.Op == OpGreaterOrEqual {
		return !all, !some
	}
	return some, all
}
