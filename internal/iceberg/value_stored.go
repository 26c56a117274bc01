package iceberg

import (
	"math"
	"slices"
)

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
	// parseValue returns the nearest value for a timestamp that is out of range.
	exact := t.perDay() == 0 || v.high != math.MaxInt64 && v.high != math.MinInt64
	return t.Bound(v), exact
}

// TopFields returns the top-level columns. They must not be modified.
func (s *Schema) TopFields() ([]Field, error) {
	b, err := s.parsed()
	if err != nil {
		return nil, err
	}
	return b.root.Fields, nil
}

// FieldPath returns a field after the fields that enclose it, from the current schema or else from
// the last schema that has it. It returns nil if no schema has the field.
func (t *Table) FieldPath(id int) ([]*Field, error) {
	for _, s := range slices.Backward(append(slices.Clip(t.schemas), t.currentSchema())) {
		b, err := s.parsed()
		if err != nil {
			return nil, err
		}
		if f := b.fieldByID(id); f != nil {
			path := []*Field{f.Field}
			for f.parent >= 0 {
				f = &b.fields[f.parent]
				path = append(path, f.Field)
			}
			slices.Reverse(path)
			return path, nil
		}
	}
	return nil, nil
}
