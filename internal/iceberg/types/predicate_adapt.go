package types

import (
	"encoding/json"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// InTexts returns the predicate "column IN values", with string literals. [Predicate.Adapt] converts them to the
// column's type.
func InTexts(column string, values []string) *Predicate {
	p := &Predicate{op: "in", column: column}
	for _, value := range values {
		p.values = append(p.values, literal{raw: jsonread.AppendString(nil, value)})
	}
	return p
}

// Columns returns the names that the predicate refers to.
func (p *Predicate) Columns() (names []string) {
	for _, leaf := range p.columnPredicates(nil) {
		names = append(names, leaf.column)
	}
	return names
}

// Adapt returns a copy of the predicate in which each column name is replaced by that column's current name. It matches
// former names too, ignoring case. It converts string literals to numbers or booleans if the column's type requires
// that.
func (p *Predicate) Adapt(l *SchemaHistory) (*Predicate, error) {
	out := &Predicate{op: p.op}
	for _, operand := range p.operands {
		adapted, err := operand.Adapt(l)
		if err != nil {
			return nil, err
		}
		out.operands = append(out.operands, adapted)
	}
	if p.column == "" {
		return out, nil
	}
	ids := l.names[FoldName(p.column)]
	switch {
	case len(ids) > 1:
		return nil, formaterr.Invalidf("column name %s is ambiguous: %d different columns have had it", jsonread.Excerpt([]byte(p.column)), len(ids))
	case len(ids) == 0 || l.current.FieldByID(ids[0]) == nil:
		return nil, formaterr.Invalidf("column %s was dropped", jsonread.Excerpt([]byte(p.column)))
	}
	f := l.current.FieldByID(ids[0])
	out.column = f.Path
	for _, value := range p.values {
		out.values = append(out.values, value.convertedTo(f.Type))
	}
	return out, nil
}

// convertedTo unquotes a string literal if JSON writes values of the type without quotes.
func (v literal) convertedTo(t *Type) literal {
	var bare json.RawMessage
	switch t.Kind {
	case KindBoolean, KindInt, KindLong, KindFloat, KindDouble:
		if v.raw[0] == '"' && json.Unmarshal(v.raw[1:len(v.raw)-1], &bare) == nil && string(bare) != "null" {
			v.raw = bare
		}
	}
	return v
}
