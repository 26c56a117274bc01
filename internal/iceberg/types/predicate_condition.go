package types

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Condition is a predicate whose column names are resolved to the fields of one table, so that it can be translated
// into another language.
type Condition struct {
	// Op is the type of the predicate in the REST protocol, such as "and" or "lt-eq".
	Op       string
	Operands []Condition
	// Path is the chain of nested fields in the current schema, from the top-level column down to the compared field.
	Path []Field
	// Values are the literals, in the canonical JSON single-value form of the compared field's type, but without JSON's quotes and escapes.
	Values []string
}

// Resolve resolves the predicate's column names to fields of the table's current schema. It returns the errors of
// [Predicate.Bind].
func (p *Predicate) Resolve(l *SchemaHistory) (Condition, error) {
	out := Condition{Op: p.op}
	for _, operand := range p.operands {
		resolved, err := operand.Resolve(l)
		if err != nil {
			return out, err
		}
		out.Operands = append(out.Operands, resolved)
	}
	if p.column == "" {
		return out, nil
	}
	f, err := l.currentField(p.column)
	if err == nil {
		err = p.checkColumnType(f.Type)
	}
	if err != nil {
		return out, err
	}
	for i := l.current.byID[f.ID]; i >= 0; i = l.current.Fields[i].Parent {
		out.Path = append(out.Path, *l.current.Fields[i].Field)
	}
	slices.Reverse(out.Path)
	for _, value := range p.values {
		text, ok := value.canonical(f.Type)
		if !ok {
			return out, formaterr.Invalidf("%s is not a valid value of type %s of column %s", jsonread.Excerpt(value.raw), f.Type, p.column)
		}
		out.Values = append(out.Values, text)
	}
	return out, nil
}

// canonical formats the literal as a value of type t, in the form that [Condition.Values] uses.
func (v literal) canonical(t *Type) (text string, ok bool) {
	if t.IsFloat() {
		return string(t.AppendValue(nil, t.parseFloat(v.raw))), true
	}
	value, ok := t.parseValue(v.raw)
	if !ok || t.Kind == KindString {
		return value.text, ok
	}
	return strings.Trim(string(t.AppendValue(nil, value)), `"`), true
}

// Schemas returns the top-level columns of each schema, oldest first.
func (l *SchemaHistory) Schemas() [][]Field {
	out := make([][]Field, len(l.schemas))
	for i, b := range l.schemas {
		out[i] = b.Root.Fields
	}
	return out
}
