package types

import (
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Bind returns the predicate as JSON with field ids instead of column names. It returns
// an error if a name does not identify exactly one current column, or if an operation or
// literal does not match the column's type.
func (p *Predicate) Bind(l *SchemaHistory) ([]byte, error) {
	ids := map[string]int{}
	for _, leaf := range p.columnPredicates(nil) {
		f, err := l.currentField(leaf.column)
		if err != nil {
			return nil, err
		}
		if err := leaf.checkColumnType(f.Type); err != nil {
			return nil, err
		}
		ids[leaf.column] = f.ID
	}
	return p.appendJSON(nil, func(dst []byte, column string) []byte {
		dst = append(dst, `{"type":"reference","id":`...)
		return append(strconv.AppendInt(dst, int64(ids[column]), 10), '}')
	}), nil
}

// checkColumnType checks that the operation and its literals are valid for a column type.
func (p *Predicate) checkColumnType(t *Type) error {
	if err := p.checkOperation(t); err != nil {
		return err
	}
	for _, value := range p.values {
		if !value.isValueOf(t) {
			return formaterr.Invalidf("%s is not a valid value of type %s of column %s", jsonread.Excerpt(value.raw), t, p.column)
		}
	}
	return nil
}

// checkOperation checks that the operation is valid for a column type.
func (p *Predicate) checkOperation(t *Type) error {
	switch p.op {
	case "is-null", "not-null":
		return nil
	case "is-nan", "not-nan":
		if !t.IsFloat() {
			return formaterr.Invalidf("%s requires a floating-point column, but column %s has type %s", p.op, p.column, t)
		}
	case "starts-with", "not-starts-with":
		if t.Kind != KindString {
			return formaterr.Invalidf("%s requires a string column, but column %s has type %s", p.op, p.column, t)
		}
	}
	switch t.Kind {
	case KindStruct, KindList, KindMap, KindUnknown, KindVariant, KindGeometry, KindGeography:
		return formaterr.Invalidf("column %s has type %s, which does not support comparisons", p.column, t)
	}
	return nil
}

// isValueOf reports whether the literal is a valid value of a column type.
func (v literal) isValueOf(t *Type) bool {
	if v.dataType != nil && v.dataType.String() != t.String() && !promotable(v.dataType, t) {
		return false
	}
	if t.IsFloat() {
		// Filters may compare floating-point columns with whole numbers.
		return isNumber(v.raw)
	}
	return checkDefault(t, v.raw) == nil
}

// promotable reports whether the type from can be promoted to the type to, and values of both types have the same JSON
// form.
func promotable(from, to *Type) bool {
	return from.Kind == KindInt && to.Kind == KindLong || from.Kind == KindFloat && to.Kind == KindDouble ||
		from.Kind == KindDecimal && to.Kind == KindDecimal && from.scale == to.scale
}
