package iceberg

import (
	"slices"
	"strings"
)

// fieldType returns the type of a field. If the schema does not have the field, it returns the type in the last of
// others that does, and false.
func (s *Schema) fieldType(id int, others []*Schema) (typ *Type, found bool, err error) {
	b, err := s.parsed()
	if err != nil {
		return nil, false, err
	}
	if f := b.fieldByID(id); f != nil {
		return f.Type, true, nil
	}
	f, err := lastField(others, id)
	if err != nil {
		return nil, false, err
	}
	return f.Type, false, nil
}

// lastField returns a field of the last schema that has it.
func lastField(schemas []*Schema, id int) (*indexedField, error) {
	for _, s := range slices.Backward(schemas) {
		b, err := s.parsed()
		if err != nil {
			return nil, err
		}
		if f := b.fieldByID(id); f != nil {
			return f, nil
		}
	}
	return nil, invalidf("Cannot find field %d in any schema of the table", id)
}

// findField returns the field with a name, or nil.
func (b *schemaBody) findField(name string, caseSensitive bool) (*indexedField, error) {
	if caseSensitive {
		return b.fieldByName(name), nil
	}
	var found *indexedField
	for path, i := range b.byName {
		switch f := &b.fields[i]; {
		case !strings.EqualFold(path, name) || f == found:
		case found != nil:
			return nil, invalidf("Column name %s is ambiguous: the schema has %s and %s", excerpt([]byte(name)), found.path, f.path)
		default:
			found = f
		}
	}
	return found, nil
}

// enclosingCollection returns the innermost list or map that contains a field, or nil.
func (b *schemaBody) enclosingCollection(i int) *indexedField {
	for p := b.fields[i].parent; p >= 0; p = b.fields[p].parent {
		if b.fields[p].Type.Kind != KindStruct {
			return &b.fields[p]
		}
	}
	return nil
}

// FieldIDs returns the ids of named columns. It ignores unknown names.
func (s *Schema) FieldIDs(names []string, caseSensitive bool) ([]int, error) {
	b, err := s.parsed()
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
	b, err := s.parsed()
	if err != nil {
		return nil, err
	}
	all := make([]NamedField, len(b.fields))
	for i, f := range b.fields {
		all[i] = NamedField{f.Field, f.path}
	}
	return all, nil
}

// TopFields returns the top-level columns. They must not be modified.
func (s *Schema) TopFields() ([]Field, error) {
	b, err := s.parsed()
	if err != nil {
		return nil, err
	}
	return b.root.Fields, nil
}
