package iceberg

import (
	"maps"
	"slices"
	"strings"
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
	raw, err := compactJSON(text)
	if err != nil {
		return nil, err
	}
	return predicateParser{depth: maxPredicateDepth}.parse(raw, 0)
}

func (pp predicateParser) parse(raw []byte, depth int) (*Predicate, error) {
	if depth > pp.depth {
		return nil, invalidf("Invalid expression: nested more than %d deep", pp.depth)
	}
	if text := string(raw); text == "true" || text == "false" {
		return &Predicate{op: text}, nil
	}
	r := readObject(raw, "expression")
	p := &Predicate{op: r.string("type")}
	if r.err != nil {
		return nil, r.err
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
			r.fail("Invalid expression: %s has no values", p.op)
		}
	default:
		return nil, invalidf("Invalid expression: unknown operation %q (supported: %s)", excerpt([]byte(p.op)), strings.Join(slices.Sorted(maps.Keys(predicateShapes)), ", "))
	}
	if r.err != nil {
		return nil, r.err
	}
	if others := r.others(append(known, "type")); len(others) > 0 {
		return nil, invalidf("Invalid expression: unknown member %[2]q of %[1]s", p.op, excerpt([]byte(others[0].name)))
	}
	return p, nil
}

// operands parses members that are predicates.
func (pp predicateParser) operands(r *reader, depth int, names ...string) []*Predicate {
	out := make([]*Predicate, 0, len(names))
	for _, name := range names {
		raw := r.raw(name)
		if r.err != nil {
			return nil
		}
		p, err := pp.parse(raw, depth+1)
		if err != nil {
			r.err = err
			return nil
		}
		out = append(out, p)
	}
	return out
}

// preferredOrLegacy returns the member with the preferred or the legacy name. It fails if
// both or none are present.
func preferredOrLegacy(r *reader, op, preferred, old string) (raw []byte, isOld bool) {
	raw, ok := r.optional(preferred)
	other, isOld := r.optional(old)
	switch {
	case ok && isOld:
		r.fail("Invalid expression: %s has both %s and %s", op, preferred, old)
	case !ok && !isOld:
		r.fail("Invalid expression: %s has no %s", op, preferred)
	case isOld:
		return other, true
	}
	return raw, false
}

// readColumn reads the column that a predicate refers to, and its transform.
func (pp predicateParser) readColumn(p *Predicate, r *reader, preferred string) {
	raw, isTerm := preferredOrLegacy(r, p.op, preferred, "term")
	if r.err == nil && pp.filter {
		if transform, column := readTransformTerm(r, raw); column != nil {
			p.transform, raw, isTerm = transform, column, true
		}
		p.id = readObject(raw, "reference").optInt("id")
	}
	if r.err == nil && p.id == nil {
		p.column = readReference(r, p.op, raw, isTerm)
	}
}

// readReference returns the name of the column that a reference or a legacy term refers to.
func readReference(r *reader, op string, raw []byte, isTerm bool) string {
	if name, ok := decodeString(raw); ok && isTerm {
		return checkColumnName(r, op, name)
	}
	ref := readObject(raw, "reference to a column")
	kind := ref.optString("type")
	switch {
	case ref.err != nil || kind == nil:
		r.fail(`Invalid expression: %s requires a column reference of the form {"type":"reference","name":"…"}, not %s`, op, excerpt(raw))
	case *kind == "apply" || *kind == "transform":
		r.fail("Invalid expression: %s does not support transforms of a column", op)
	case *kind != "reference":
		r.fail("Invalid expression: %s requires a column reference, not a %s", op, excerpt([]byte(*kind)))
	case ref.has("id"):
		r.fail("Invalid expression: %s refers to a column by id, which differs between tables: use its name", op)
	default:
		name := ref.string("name")
		if r.err = ref.err; r.err == nil && len(ref.others([]string{"type", "name"})) > 0 {
			r.fail("Invalid expression: a reference must have only the members type and name: %s", excerpt(raw))
		}
		return checkColumnName(r, op, name)
	}
	return ""
}

func checkColumnName(r *reader, op, name string) string {
	if name == "" {
		r.fail("Invalid expression: %s has an empty column name", op)
	}
	return name
}

// readLiteral parses the literal of a comparison.
func readLiteral(r *reader, op string) []literal {
	raw, _ := preferredOrLegacy(r, op, "right", "value")
	if r.err != nil {
		return nil
	}
	value, ok := readScalar(r, op, raw)
	if !ok {
		return nil
	}
	return []literal{value}
}

// readLiterals parses the literals of a set predicate.
func readLiterals(r *reader, op string) []literal {
	raw := r.raw("values")
	if r.err != nil {
		return nil
	}
	var of *Type
	if raw[0] == '{' {
		list := readObject(raw, "literals")
		if kind := list.string("type"); list.err == nil && kind != "literals" {
			list.fail("Invalid expression: the values of %s are not a list", op)
		}
		of = readDataType(list, op)
		raw = list.raw("values")
		if others := list.others([]string{"type", "values", "data-type"}); len(others) > 0 {
			list.fail("Invalid expression: unknown member %q of a list of literals", excerpt([]byte(others[0].name)))
		}
		if r.err = list.err; r.err != nil {
			return nil
		}
	}
	var out []literal
	for _, item := range r.toArray("values", raw) {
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
func readScalar(r *reader, op string, raw []byte) (literal, bool) {
	if isScalar(raw) {
		return literal{raw: raw}, true
	}
	object := readObject(raw, "literal")
	if kind := object.string("type"); object.err != nil || kind != "literal" {
		r.fail("Invalid expression: %s requires a literal, not %s", op, excerpt(raw))
		return literal{}, false
	}
	out := literal{raw: object.raw("value"), dataType: readDataType(object, op)}
	switch others := object.others([]string{"type", "value", "data-type"}); {
	case object.err != nil:
		r.err = object.err
	case len(others) > 0:
		r.fail("Invalid expression: unknown member %q of a literal", excerpt([]byte(others[0].name)))
	case !isScalar(out.raw):
		r.fail("Invalid expression: %s requires a string, a number, true or false, not %s", op, excerpt(out.raw))
	}
	return out, r.err == nil
}

// isScalar reports whether a JSON value is a string, a number, true or false.
func isScalar(raw []byte) bool {
	return raw[0] != '{' && raw[0] != '[' && !isNull(raw)
}

// readDataType parses the data type of a literal. It returns nil if there is none.
func readDataType(r *reader, op string) *Type {
	name := r.optString("data-type")
	if name == nil || r.err != nil {
		return nil
	}
	t, err := parsePrimitive(*name)
	if err != nil {
		r.fail("Invalid expression: invalid data type of the literal of %s: %v", op, err)
	}
	return t
}
