package types

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// maxPredicateDepth and maxFilterDepth limit the nesting of predicates and of filters of
// scans, because readers use recursion. Engines nest a filter once for each "or".
const (
	maxPredicateDepth = 32
	maxFilterDepth    = 256
)

// predicateParser parses predicates. For the filter of a scan, it also accepts field ids
// and partition transforms.
type predicateParser struct {
	filter bool
	depth  int // maximum
}

// ParsePredicate parses a filter expression in the current or the legacy JSON form (term,
// value). It accepts only comparisons of a named column with literals, and their
// combinations.
func ParsePredicate(text []byte) (*Predicate, error) {
	raw, err := jsonread.Compact(text)
	if err != nil {
		return nil, err
	}
	return predicateParser{depth: maxPredicateDepth}.parse(raw, 0)
}

func (pp predicateParser) parse(raw []byte, depth int) (*Predicate, error) {
	if depth > pp.depth {
		return nil, formaterr.Invalidf("Invalid expression: nested more than %d deep", pp.depth)
	}
	if text := string(raw); text == "true" || text == "false" {
		return &Predicate{op: text}, nil
	}
	r := jsonread.Object(raw, "expression")
	p := &Predicate{op: r.String("type")}
	if r.Err != nil {
		return nil, r.Err
	}
	var known []string
	switch predicateShapes[p.op] {
	case shapeConstant:
	case shapeBinary:
		known = []string{"left", "right"}
		p.operands = pp.operands(r, depth, known...)
	case shapeNot:
		known = []string{"child"}
		p.operands = pp.operands(r, depth, known...)
	case shapeUnary:
		known = []string{"child", "term"}
		pp.readColumn(p, r, "child")
	case shapeComparison:
		known = []string{"left", "term", "right", "value"}
		pp.readColumn(p, r, "left")
		p.values = readLiteral(r, p.op)
	case shapeSet:
		known = []string{"child", "term", "values"}
		pp.readColumn(p, r, "child")
		if p.values = readLiterals(r, p.op); len(p.values) == 0 && !pp.filter { // Spark sends none for IN (NULL)
			r.Fail("Invalid expression: %s has no values", p.op)
		}
	default:
		return nil, formaterr.Invalidf("Invalid expression: unknown operation %q (supported: %s)", jsonread.Excerpt([]byte(p.op)), strings.Join(slices.Sorted(maps.Keys(predicateShapes)), ", "))
	}
	if r.Err != nil {
		return nil, r.Err
	}
	if others := r.Others(append(known, "type")); len(others) > 0 {
		return nil, formaterr.Invalidf("Invalid expression: unknown member %[2]q of %[1]s", p.op, jsonread.Excerpt([]byte(others[0].Name)))
	}
	return p, nil
}

// operands parses members that are predicates.
func (pp predicateParser) operands(r *jsonread.Reader, depth int, names ...string) []*Predicate {
	out := make([]*Predicate, 0, len(names))
	for _, name := range names {
		raw := r.Raw(name)
		if r.Err != nil {
			return nil
		}
		p, err := pp.parse(raw, depth+1)
		if err != nil {
			r.Err = err
			return nil
		}
		out = append(out, p)
	}
	return out
}

// preferredOrLegacy returns the member with the preferred or the legacy name. It fails if
// both or none are present.
func preferredOrLegacy(r *jsonread.Reader, op, preferred, old string) (raw []byte, isOld bool) {
	raw, ok := r.Optional(preferred)
	other, isOld := r.Optional(old)
	switch {
	case ok && isOld:
		r.Fail("Invalid expression: %s has both %s and %s", op, preferred, old)
	case !ok && !isOld:
		r.Fail("Invalid expression: %s has no %s", op, preferred)
	case isOld:
		return other, true
	}
	return raw, false
}

// readColumn reads the column that a predicate refers to, and its transform.
func (pp predicateParser) readColumn(p *Predicate, r *jsonread.Reader, preferred string) {
	raw, isTerm := preferredOrLegacy(r, p.op, preferred, "term")
	if r.Err == nil && pp.filter {
		if transform, column := readTransformTerm(r, raw); column != nil {
			p.transform, raw, isTerm = transform, column, true
		}
		p.id = jsonread.Object(raw, "reference").OptInt("id")
	}
	if r.Err == nil && p.id == nil {
		p.column = readReference(r, p.op, raw, isTerm)
	}
}

// readReference returns the name of the column that a reference or a legacy term refers to.
func readReference(r *jsonread.Reader, op string, raw []byte, isTerm bool) string {
	if name, ok := jsonread.DecodeString(raw); ok && isTerm {
		return checkColumnName(r, op, name)
	}
	ref := jsonread.Object(raw, "reference to a column")
	kind := ref.OptString("type")
	switch {
	case ref.Err != nil || kind == nil:
		r.Fail(`Invalid expression: %s requires a column reference of the form {"type":"reference","name":"…"}, not %s`, op, jsonread.Excerpt(raw))
	case *kind == "apply" || *kind == "transform":
		r.Fail("Invalid expression: %s does not support transforms of a column", op)
	case *kind != "reference":
		r.Fail("Invalid expression: %s requires a column reference, not a %s", op, jsonread.Excerpt([]byte(*kind)))
	case ref.Has("id"):
		r.Fail("Invalid expression: %s refers to a column by id, which differs between tables: use its name", op)
	default:
		name := ref.String("name")
		if r.Err = ref.Err; r.Err == nil && len(ref.Others([]string{"type", "name"})) > 0 {
			r.Fail("Invalid expression: a reference must have only the members type and name: %s", jsonread.Excerpt(raw))
		}
		return checkColumnName(r, op, name)
	}
	return ""
}

func checkColumnName(r *jsonread.Reader, op, name string) string {
	if name == "" {
		r.Fail("Invalid expression: %s has an empty column name", op)
	}
	return name
}

// readLiteral parses the literal of a comparison.
func readLiteral(r *jsonread.Reader, op string) []literal {
	raw, _ := preferredOrLegacy(r, op, "right", "value")
	if r.Err != nil {
		return nil
	}
	value, ok := readScalar(r, op, raw)
	if !ok {
		return nil
	}
	return []literal{value}
}

// readLiterals parses the literals of a set predicate.
func readLiterals(r *jsonread.Reader, op string) []literal {
	raw := r.Raw("values")
	if r.Err != nil {
		return nil
	}
	var of *Type
	if raw[0] == '{' {
		list := jsonread.Object(raw, "literals")
		if kind := list.String("type"); list.Err == nil && kind != "literals" {
			list.Fail("Invalid expression: the values of %s are not a list", op)
		}
		of = readDataType(list, op)
		raw = list.Raw("values")
		if others := list.Others([]string{"type", "values", "data-type"}); len(others) > 0 {
			list.Fail("Invalid expression: unknown member %q of a list of literals", jsonread.Excerpt([]byte(others[0].Name)))
		}
		if r.Err = list.Err; r.Err != nil {
			return nil
		}
	}
	var out []literal
	for _, item := range r.ToArray("values", raw) {
		value, ok := readScalar(r, op, item)
		if !ok {
			return nil
		}
		if of != nil {
			value.dataType = of
		}
		out = append(out, value)
	}
	return out
}

// readScalar parses a literal: a plain JSON value, or an object with an optional data type.
func readScalar(r *jsonread.Reader, op string, raw []byte) (literal, bool) {
	if isScalar(raw) {
		return literal{raw: raw}, true
	}
	object := jsonread.Object(raw, "literal")
	if kind := object.String("type"); object.Err != nil || kind != "literal" {
		r.Fail("Invalid expression: %s requires a literal, not %s", op, jsonread.Excerpt(raw))
		return literal{}, false
	}
	out := literal{raw: object.Raw("value"), dataType: readDataType(object, op)}
	switch others := object.Others([]string{"type", "value", "data-type"}); {
	case object.Err != nil:
		r.Err = object.Err
	case len(others) > 0:
		r.Fail("Invalid expression: unknown member %q of a literal", jsonread.Excerpt([]byte(others[0].Name)))
	case !isScalar(out.raw):
		r.Fail("Invalid expression: %s requires a string, a number, true or false, not %s", op, jsonread.Excerpt(out.raw))
	}
	return out, r.Err == nil
}

// isScalar reports whether a JSON value is a string, a number, true or false.
func isScalar(raw []byte) bool {
	return raw[0] != '{' && raw[0] != '[' && !jsonread.IsNull(raw)
}

// readDataType parses the data type of a literal. It returns nil if there is none.
func readDataType(r *jsonread.Reader, op string) *Type {
	name := r.OptString("data-type")
	if name == nil || r.Err != nil {
		return nil
	}
	t, err := parsePrimitive(*name)
	if err != nil {
		r.Fail("Invalid expression: invalid data type of the literal of %s: %v", op, err)
	}
	return t
}
