package iceberg

import (
	"bytes"
	"slices"
)

// CurrentSnapshotID returns the current snapshot of the main branch, or false if the table
// is empty.
func (t *Table) CurrentSnapshotID() (int64, bool) {
	return t.currentSnapshotID, t.currentSnapshotID != noSnapshot
}

// Schema returns the schema with an id, or the current one for nil. It returns nil if there
// is none with the id.
func (t *Table) Schema(id *int) *Schema {
	if id == nil {
		return t.currentSchema()
	}
	return t.schema(*id)
}

// ID returns the id of the schema.
func (s *Schema) ID() int { return s.id }

// SchemasSince returns a schema and those that may have been the current one later, in this order.
func (t *Table) SchemasSince(first *Schema) []*Schema {
	out := []*Schema{first}
	for _, s := range t.schemas {
		if s != first && (s.id > first.id || s == t.currentSchema()) {
			out = append(out, s)
		}
	}
	return out
}

// HasRowLineage reports whether a document that this package has assembled has format version 3.
// It parses nothing.
func HasRowLineage(document [][]byte) bool {
	return len(document) > 0 && bytes.HasPrefix(document[0], []byte(`{"format-version":3,`))
}

// Schemas returns all schemas, the oldest first. They must not be modified.
func (t *Table) Schemas() []*Schema { return t.schemas }

// PartitionSpecs returns all partition specs. They must not be modified.
func (t *Table) PartitionSpecs() []*PartitionSpec { return t.specs }

// FieldType returns the type of a field in a schema. If the schema does not have the field,
// it returns the type in the last schema that does, and false.
func (t *Table) FieldType(s *Schema, id int) (typ *Type, found bool, err error) {
	b, err := s.parsed()
	if err != nil {
		return nil, false, err
	}
	if f := b.fieldByID(id); f != nil {
		return f.Type, true, nil
	}
	f, err := t.fieldByID(id)
	if err != nil {
		return nil, false, err
	}
	return f.Type, false, nil
}

// fieldByID returns a field of the last schema that has it.
func (t *Table) fieldByID(id int) (*indexedField, error) {
	for _, s := range slices.Backward(t.schemas) {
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

// FieldsWithin returns the given fields and all fields that were ever within them.
func (t *Table) FieldsWithin(ids []int) (map[int]bool, error) {
	within := map[int]bool{}
	for _, id := range ids {
		within[id] = true
	}
	if len(ids) == 0 {
		return within, nil
	}
	for _, s := range t.schemas {
		b, err := s.parsed()
		if err != nil {
			return nil, err
		}
		for _, f := range b.fields { // enclosing fields come first
			if f.parent >= 0 && within[b.fields[f.parent].ID] {
				within[f.ID] = true
			}
		}
	}
	return within, nil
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
