package types

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// maxFilterBytes limits the size of a scan's filter. The cost of parsing is the nesting depth multiplied by the size.
const maxFilterBytes = 1 << 20

// Op is the operation of a [Filter].
type Op uint8

// The operations. OpUnknown is a comparison that can't be evaluated here, only by the client that reads the rows.
const (
	OpFalse Op = iota
	OpTrue
	OpAnd
	OpOr
	OpUnknown
	OpIsNull
	OpNotNull
	OpIsNaN
	OpNotNaN
	OpLess
	OpLessOrEqual
	OpGreater
	OpGreaterOrEqual
	OpIn // also equal
	OpNotIn
	OpStartsWith
	OpNotStartsWith
)

// Filter is a predicate that is bound to the fields of a schema. It has no "not" operation, because each negation is folded into the
// comparisons. For example, "not x < 1" becomes "x >= 1".
type Filter struct {
	Op       Op
	Operands []*Filter // of OpAnd and OpOr
	// The remaining fields are set only if the filter is a comparison.
	FieldID int
	// Column is the type of the column. Type is the type of the compared values. If Transform is not nil, the compared values are
	// the results of the transform.
	Column, Type *Type
	Transform    *Transform
	Values       []Value // sorted
	// JSON is the comparison with the name of the column, in the legacy form, which all
	// clients can read. It is nil if the scan's schema does not have the column.
	JSON []byte
}

// comparisons has the operation for each name, and the name of the opposite operation.
var comparisons = map[string]struct {
	op       Op
	opposite string
}{
	"is-null": {OpIsNull, "not-null"}, "not-null": {OpNotNull, "is-null"},
	"is-nan": {OpIsNaN, "not-nan"}, "not-nan": {OpNotNaN, "is-nan"},
	"lt": {OpLess, "gt-eq"}, "gt-eq": {OpGreaterOrEqual, "lt"},
	"lt-eq": {OpLessOrEqual, "gt"}, "gt": {OpGreater, "lt-eq"},
	"eq": {OpIn, "not-eq"}, "not-eq": {OpNotIn, "eq"}, "in": {OpIn, "not-in"}, "not-in": {OpNotIn, "in"},
	"starts-with": {OpStartsWith, "not-starts-with"}, "not-starts-with": {OpNotStartsWith, "starts-with"},
}

// filterBinder binds a predicate to the fields of a schema.
type filterBinder struct {
	schema        *SchemaIndex
	caseSensitive bool
	policy        bool      // fields may belong to other schemas
	current       *Schema   // of the table, for a policy
	all           []*Schema // of the table, for a policy
}

// Filter parses the filter of a scan and binds it to the schema.
func (s *Schema) Filter(text []byte, caseSensitive bool) (*Filter, error) {
	return s.bindFilter(text, filterBinder{caseSensitive: caseSensitive})
}

// RowFilter parses a filter that [Predicate.Bind] returned. The filter may refer to columns that s lacks but other schemas of the
// table have. The argument all lists the table's schemas, oldest first.
func (s *Schema) RowFilter(text []byte, current *Schema, all []*Schema) (*Filter, error) {
	return s.bindFilter(text, filterBinder{policy: true, current: current, all: all})
}

// FilterColumns returns the names of the columns in the filter of a scan.
func FilterColumns(text []byte) ([]string, error) {
	p, err := parseFilter(text)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, comparison := range p.columnPredicates(nil) {
		names = append(names, comparison.column)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func parseFilter(text []byte) (*Predicate, error) {
	if len(text) > maxFilterBytes {
		return nil, formaterr.Invalidf("Invalid expression: larger than %d bytes", maxFilterBytes)
	}
	raw, err := jsonread.Compact(text)
	if err != nil {
		return nil, err
	}
	return predicateParser{filter: true, depth: maxFilterDepth}.parse(raw, 0)
}

func (s *Schema) bindFilter(text []byte, b filterBinder) (*Filter, error) {
	p, err := parseFilter(text)
	if err != nil {
		return nil, err
	}
	if b.schema, err = s.Index(); err != nil {
		return nil, err
	}
	return b.bind(p, false)
}

// bind returns the filter for a predicate or its opposite.
func (b *filterBinder) bind(p *Predicate, negated bool) (*Filter, error) {
	switch p.op {
	case "not":
		return b.bind(p.operands[0], !negated)
	case "true", "false":
		if (p.op == "true") != negated {
			return &Filter{Op: OpTrue}, nil
		}
		return &Filter{Op: OpFalse}, nil
	case "and", "or":
		f := &Filter{Op: OpOr}
		if (p.op == "and") != negated {
			f.Op = OpAnd
		}
		for _, operand := range p.operands {
			bound, err := b.bind(operand, negated)
			if err != nil {
				return nil, err
			}
			f.Operands = append(f.Operands, bound)
		}
		return f, nil
	}
	return b.bindComparison(p, negated)
}

func (b *filterBinder) bindComparison(p *Predicate, negated bool) (*Filter, error) {
	field, named, err := b.field(p)
	if err != nil {
		return nil, err
	}
	name := p.op
	if negated {
		name = comparisons[name].opposite
	}
	f := &Filter{Op: comparisons[name].op, FieldID: field.ID, Column: field.Type, Type: field.Type}
	if p.transform != "" {
		transform, ok := newTransform(p.transform, field.Type)
		if !ok {
			return nil, formaterr.Invalidf("Cannot apply the transform %s to column %s of type %s", jsonread.Excerpt([]byte(p.transform)), field.Path, field.Type)
		}
		if f.Type = transform.Result(); !transform.Identity() {
			f.Transform = &transform
		}
	}
	if err := p.checkOperation(f.Type); err != nil {
		return nil, err
	}
	if named {
		f.JSON = p.legacyJSON(name, field.Path)
	}
	for _, value := range p.values {
		v, exact, ok := b.value(f, value)
		if !ok {
			return nil, formaterr.Invalidf("%s is not a valid value of type %s of column %s", jsonread.Excerpt(value.raw), f.Type, field.Path)
		}
		f.addValue(v, exact)
	}
	slices.SortFunc(f.Values, Value.Compare)
	return f, nil
}

// value converts the literal of a comparison. A policy's literal has the column's current type, which may have been promoted since the scan's schema.
// Such a literal must not be rounded to the older type.
func (b *filterBinder) value(f *Filter, l literal) (v Value, exact, ok bool) {
	switch {
	case b.policy && f.Type.Kind == KindDate:
		v, ok = f.Type.parseValue(l.raw)
		return v, ok, ok
	case b.policy && f.Type.Kind == KindFloat:
		if now, _, err := b.current.FieldType(f.FieldID, b.all); err == nil && now.IsFloat() {
			return now.filterValue(l)
		}
	}
	return f.Type.filterValue(l)
}

// addValue adds a literal to a comparison. If exact is false, the literal lies between v and the
// next value of the type.
func (f *Filter) addValue(v Value, exact bool) {
	switch {
	case exact:
	case f.Op == OpIn || f.Op == OpNotIn:
		return
	case f.Op == OpLess:
		f.Op = OpLessOrEqual
	case f.Op == OpGreaterOrEqual:
		f.Op = OpGreater
	}
	f.Values = append(f.Values, v)
}

// field returns the field that a comparison refers to. named is false if the field was looked up in the table's other schemas.
func (b *filterBinder) field(p *Predicate) (f *IndexedField, named bool, err error) {
	if p.id == nil {
		f, err = b.schema.findField(p.column, b.caseSensitive)
	} else if f = b.schema.FieldByID(*p.id); f == nil && b.policy {
		f, err = lastField(b.all, *p.id)
		return f, false, err
	}
	switch {
	case err != nil:
		return nil, false, err
	case f == nil && p.id != nil:
		return nil, false, formaterr.Invalidf("Cannot find field %d in the schema", *p.id)
	case f == nil:
		return nil, false, formaterr.Invalidf("Cannot find field '%s' in the schema", jsonread.Excerpt([]byte(p.column)))
	}
	if around := b.schema.enclosingCollection(b.schema.byID[f.ID]); around != nil {
		return nil, false, formaterr.Invalidf("Cannot filter by column %s: it is within the %s %s", f.Path, around.Type, around.Path)
	}
	return f, true, nil
}

// legacyJSON returns the comparison p in the legacy JSON form, with the given operation and column name in place of its own.
func (p *Predicate) legacyJSON(op, column string) []byte {
	dst := jsonread.AppendStringMember([]byte{'{'}, "type", op)
	if p.transform == "" {
		dst = jsonread.AppendStringMember(dst, "term", column)
	} else {
		dst = append(jsonread.AppendName(dst, "term"), `{"type":"transform"`...)
		dst = append(jsonread.AppendStringMember(jsonread.AppendStringMember(dst, "transform", p.transform), "term", column), '}')
	}
	switch predicateShapes[op] {
	case shapeComparison:
		dst = jsonread.AppendRawMember(dst, "value", p.values[0].raw)
	case shapeSet:
		dst = jsonread.AppendRawArray(dst, "values", p.values, func(l literal) []byte { return l.raw })
	}
	return append(dst, '}')
}

// AppendJSON appends the filter to dst as JSON. Comparisons are already encoded in Filter.JSON, and are copied unchanged.
func (f *Filter) AppendJSON(dst []byte) []byte {
	switch f.Op {
	case OpFalse:
		return append(dst, "false"...)
	case OpTrue:
		return append(dst, "true"...)
	case OpAnd:
		dst = append(dst, `{"type":"and","left":`...)
	case OpOr:
		dst = append(dst, `{"type":"or","left":`...)
	default:
		return append(dst, f.JSON...)
	}
	dst = append(f.Operands[0].AppendJSON(dst), `,"right":`...)
	return append(f.Operands[1].AppendJSON(dst), '}')
}
