package types

import "github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"

// Predicate is a filter expression of the REST protocol. It refers to columns by name;
// [Predicate.Bind] replaces the names by field ids. It is immutable.
type Predicate struct {
	op       string
	operands []*Predicate // for and, or, not
	column   string       // for all others except true and false
	values   []literal    // literals to compare the column with

	// Only the filter of a scan sets id and transform; see [Schema.Filter].
	id        *int   // refers to the column instead of its name
	transform string // is applied to the column before the comparison, unless it is ""
}

// literal is a value to compare a column with.
type literal struct {
	raw      []byte // a JSON string, number or boolean
	dataType *Type  // declared data type, or nil for the type of the column
}

// predicateShape determines which members a predicate has in JSON.
type predicateShape uint8

const (
	shapeConstant   predicateShape = iota + 1 // true, false
	shapeBinary                               // and, or
	shapeNot                                  // not
	shapeUnary                                // is-null …
	shapeComparison                           // eq …
	shapeSet                                  // in, not-in
)

var predicateShapes = map[string]predicateShape{
	"true": shapeConstant, "false": shapeConstant, "and": shapeBinary, "or": shapeBinary, "not": shapeNot,
	"is-null": shapeUnary, "not-null": shapeUnary, "is-nan": shapeUnary, "not-nan": shapeUnary,
	"lt": shapeComparison, "lt-eq": shapeComparison, "gt": shapeComparison, "gt-eq": shapeComparison,
	"eq": shapeComparison, "not-eq": shapeComparison, "starts-with": shapeComparison, "not-starts-with": shapeComparison,
	"in": shapeSet, "not-in": shapeSet,
}

// AlwaysTrue reports whether the predicate is the constant true.
func (p *Predicate) AlwaysTrue() bool { return p.op == "true" }

// columnPredicates appends all predicates that refer to a column.
func (p *Predicate) columnPredicates(dst []*Predicate) []*Predicate {
	if p.column != "" {
		dst = append(dst, p)
	}
	for _, operand := range p.operands {
		dst = operand.columnPredicates(dst)
	}
	return dst
}

// JSON returns the canonical JSON form of the predicate. This form refers to columns by name.
func (p *Predicate) JSON() []byte {
	return p.appendJSON(nil, func(dst []byte, column string) []byte {
		dst = append(dst, `{"type":"reference"`...)
		return append(jsonread.AppendStringMember(dst, "name", column), '}')
	})
}

// appendJSON appends the predicate and calls reference to append each column reference.
func (p *Predicate) appendJSON(dst []byte, reference func(dst []byte, column string) []byte) []byte {
	shape := predicateShapes[p.op]
	if shape == shapeConstant {
		return append(dst, p.op...)
	}
	dst = append(dst, `{"type":"`...)
	dst = append(append(dst, p.op...), '"')
	switch shape {
	case shapeBinary:
		dst = p.operands[0].appendJSON(append(dst, `,"left":`...), reference)
		dst = p.operands[1].appendJSON(append(dst, `,"right":`...), reference)
	case shapeNot:
		dst = p.operands[0].appendJSON(append(dst, `,"child":`...), reference)
	case shapeUnary:
		dst = reference(append(dst, `,"child":`...), p.column)
	case shapeComparison:
		dst = reference(append(dst, `,"left":`...), p.column)
		dst = append(dst, `,"right":{"type":"literal","value":`...)
		dst = append(append(dst, p.values[0].raw...), '}')
	case shapeSet:
		dst = reference(append(dst, `,"child":`...), p.column)
		dst = append(dst, `,"values":[`...)
		for i, value := range p.values {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(dst, value.raw...)
		}
		dst = append(dst, ']')
	}
	return append(dst, '}')
}
