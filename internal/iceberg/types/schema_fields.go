package types

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// FieldType returns the type of a field. If s lacks the field, found is false, and the type comes from the last schema in the
// argument others that has the field.
func (s *Schema) FieldType(id int, others []*Schema) (typ *Type, found bool, err error) {
	b, err := s.Index()
	if err != nil {
		return nil, false, err
	}
	if f := b.FieldByID(id); f != nil {
		return f.Type, true, nil
	}
	f, err := lastField(others, id)
	if err != nil {
		return nil, false, err
	}
	return f.Type, false, nil
}

// lastField returns the field with the given id from the last schema that has such a field.
func lastField(schemas []*Schema, id int) (*IndexedField, error) {
	for _, s := range slices.Backward(schemas) {
		b, err := s.Index()
		if err != nil {
			return nil, err
		}
		if f := b.FieldByID(id); f != nil {
			return f, nil
		}
	}
	return nil, formaterr.Invalidf("Cannot find field %d in any schema of the table", id)
}

// findField returns the field with a name, or nil.
func (b *SchemaIndex) findField(name string, caseSensitive bool) (*IndexedField, error) {
	if caseSensitive {
		return b.FieldByName(name), nil
	}
	var found *IndexedField
	for path, i := range b.ByName {
		switch f := &b.Fields[i]; {
		case !strings.EqualFold(path, name) || f == found:
		case found != nil:
			return nil, formaterr.Invalidf("Column name %s is ambiguous: the schema has %s and %s", jsonread.Excerpt([]byte(name)), found.Path, f.Path)
		default:
			found = f
		}
	}
	return found, nil
}

// enclosingCollection returns the innermost list or map that contains a field, or nil.
func (b *SchemaIndex) enclosingCollection(i int) *IndexedField {
	for p := b.Fields[i].Parent; p >= 0; p = b.Fields[p].Parent {
		if b.Fields[p].Type.Kind != KindStruct {
			return &b.Fields[p]
		}
	}
	return nil
}

// FieldIDs returns the ids of named columns. It ignores unknown names.
func (s *Schema) FieldIDs(names []string, caseSensitive bool) ([]int, error) {
	b, err := s.Index()
	if err != nil {
		return nil, err
	}
	ids := make([]int, 0, len(names))
	for _, name := range names {
		f, err := b.findField(name, caseSensitive)
		if err != nil {
			return nil, err
		}
		if f != nil {
			ids = append(ids, f.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// NamedField is a field at any level of a schema, with its full name, such as shipping.street.
type NamedField struct {
	*Field
	Path string
}

// AllFields returns all columns and the fields within them. A nil schema has none.
func (s *Schema) AllFields() ([]NamedField, error) {
	if s == nil {
		return nil, nil
	}
	b, err := s.Index()
	if err != nil {
		return nil, err
	}
	all := make([]NamedField, len(b.Fields))
	for i, f := range b.Fields {
		all[i] = NamedField{f.Field, f.Path}
	}
	return all, nil
}

// TopFields returns the top-level columns. They must not be modified.
func (s *Schema) TopFields() ([]Field, error) {
	b, err := s.Index()
	if err != nil {
		return nil, err
	}
	return b.Root.Fields, nil
}
