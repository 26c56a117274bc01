package types

import "math"

// Digits returns the precision and the scale of a decimal.
func (t *Type) Digits() (precision, scale int) { return t.length, t.scale }

// FixedLength returns the number of bytes of a fixed.
func (t *Type) FixedLength() int { return t.length }

// BinaryFromJSON converts a default or a partition value from the JSON single-value form to the
// binary one, except that a decimal always has 16 bytes. It returns false unless raw is a value of t.
func (t *Type) BinaryFromJSON(raw []byte) ([]byte, bool) {
	v, ok := NaN, t.IsFloat() && string(raw) == `"NaN"`
	if !ok && len(raw) > 0 {
		v, ok = t.parseValue(raw)
	}
	if !ok {
		return nil, false
	}
	switch t.Kind {
	case KindInt, KindDate:
		return t.Bound(v), v.high == int64(int32(v.high))
	case KindDecimal:
		return v.twosComplement(), true
	}
	// parseValue clamps a timestamp that is out of range, so treat the two extreme values as inexact.
	exact := t.perDay() == 0 || v.high != math.MaxInt64 && v.high != math.MinInt64
	return t.Bound(v), exact
}
