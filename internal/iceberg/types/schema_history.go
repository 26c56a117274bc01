package types

import (
	"slices"
	"sync"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// SchemaHistory holds all schemas of a table. It resolves a column name to every field that
// ever had this name. It is immutable.
type SchemaHistory struct {
	schemas []*SchemaIndex // oldest first
	current *SchemaIndex
	bytes   int
	// names maps each path, normalized by FoldName, to the ids of all fields that ever had that path. The path of a column that was
	// removed from a view has no ids.
	names map[string][]int
	// dotted is the sorted list of the names that contain a dot. It is computed on first use.
	dotted     []string
	findDotted sync.Once
}

// Column combines a field's definitions in all schemas of a table.
type Column struct {
	ID int
	// Types has the field's types in all schemas, oldest first.
	Types []*Type
	// Required is true if the field is required in the current schema, or in the last
	// schema that had it.
	Required bool
}

// ParseSchemaHistory reads the stored JSON array of a table's schemas.
func ParseSchemaHistory(schemas []byte, currentID int) (*SchemaHistory, error) {
	l := &SchemaHistory{bytes: len(schemas)}
	items := jsonread.WalkArray(schemas)
	for items.Next() {
		s, err := StoredSchema(items.Value)
		if err != nil {
			return nil, formaterr.Corrupt(err)
		}
		b, err := s.Index()
		if err != nil {
			return nil, err
		}
		l.schemas = append(l.schemas, b)
		if s.id == currentID {
			l.current = b
		}
	}
	if items.Bad || l.current == nil {
		return nil, formaterr.Corrupt(formaterr.Invalidf("Document has no schema %d", currentID))
	}
	l.names = foldedIDs(l.schemas...)
	return l, nil
}

// WithLater returns a schema history that also has the schemas of a later version of the table. The current schema is
// unchanged.
func (l *SchemaHistory) WithLater(later *SchemaHistory) *SchemaHistory {
	all := slices.Concat(l.schemas, later.schemas)
	return &SchemaHistory{schemas: all, current: l.current, bytes: l.bytes + later.bytes, names: foldedIDs(all...)}
}

// Bytes returns the approximate memory size. A decoded schema takes about six times the
// size of its JSON.
func (l *SchemaHistory) Bytes() int { return 6 * l.bytes }

// ColumnsNamed returns all fields that ever had this name, ordered by id. The name is the
// full path with dots. It returns an error if no schema has the name, or if the field is
// within a list or a map.
func (l *SchemaHistory) ColumnsNamed(path string) ([]Column, error) {
	var ids []int
	for _, id := range l.IDs(path) {
		hasExactPath := func(b *SchemaIndex) bool {
			f := b.FieldByID(id)
			return f != nil && slices.Contains(pathsOf(f.Path), path)
		}
		if slices.ContainsFunc(l.schemas, hasExactPath) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil, formaterr.Invalidf("there is no column %s in any schema of the table", jsonread.Excerpt([]byte(path)))
	}
	slices.Sort(ids)
	out := make([]Column, len(ids))
	for n, id := range ids {
		c, err := l.ColumnByID(id)
		if err != nil {
			return nil, err
		}
		out[n] = *c
	}
	return out, nil
}

// ColumnByID returns a field, or nil if no schema has it. It returns an error if the field is within a list or a map.
func (l *SchemaHistory) ColumnByID(id int) (*Column, error) {
	out := &Column{ID: id}
	for _, b := range l.schemas {
		i, ok := b.byID[id]
		if !ok {
			continue
		}
		if around := b.enclosingCollection(i); around != nil {
			return nil, formaterr.Invalidf("column %s is within the %[3]s %[2]s: use that column instead", jsonread.Excerpt([]byte(b.Fields[i].Path)), around.Path, around.Type)
		}
		out.Types = append(out.Types, b.Fields[i].Type)
		out.Required = b.Fields[i].Required
	}
	if out.Types == nil {
		return nil, nil
	}
	if f := l.current.FieldByID(id); f != nil {
		out.Required = f.Required
	}
	return out, nil
}

// Within reports whether the field with the id outer contains the field with the id inner. The first result is true if this holds
// in all schemas that have the inner field. The second result is true if it holds in at least one schema.
func (l *SchemaHistory) Within(inner, outer int) (always, ever bool) {
	always = true
	for _, b := range l.schemas {
		i, ok := b.byID[inner]
		if !ok {
			continue
		}
		inside := false
		for p := b.Fields[i].Parent; p >= 0 && !inside; p = b.Fields[p].Parent {
			inside = b.Fields[p].ID == outer
		}
		always, ever = always && inside, ever || inside
	}
	return always && ever, ever
}

// HasMovedField reports whether some field is nested in the given outer field in one schema, but lies outside of the outer field in another
// schema.
func (l *SchemaHistory) HasMovedField(outer int) bool {
	seen := map[int]bool{}
	for _, b := range l.schemas {
		for id := range b.byID {
			if !seen[id] {
				if always, ever := l.Within(id, outer); ever && !always {
					return true
				}
				seen[id] = true
			}
		}
	}
	return false
}

// currentField returns the current field with this name. It returns an error if the name
// is ambiguous across schemas or the column was dropped.
func (l *SchemaHistory) currentField(path string) (Field, error) {
	columns, err := l.ColumnsNamed(path)
	if err != nil {
		return Field{}, err
	}
	if len(columns) > 1 {
		return Field{}, formaterr.Invalidf("column name %s is ambiguous: schemas of the table use it for %d different fields, including ids %d and %d", jsonread.Excerpt([]byte(path)), len(columns), columns[0].ID, columns[1].ID)
	}
	f := l.current.FieldByID(columns[0].ID)
	if f == nil {
		return Field{}, formaterr.Invalidf("column %s was dropped from the table", jsonread.Excerpt([]byte(path)))
	}
	return *f.Field, nil
}
