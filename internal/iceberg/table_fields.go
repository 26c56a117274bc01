package iceberg

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// CurrentSnapshotID returns the current snapshot of the main branch, or false if the table
// is empty.
func (t *Table) CurrentSnapshotID() (int64, bool) {
	return t.currentSnapshotID, t.currentSnapshotID != noSnapshot
}

// Schema returns the schema with the given id, or nil if there is no such schema. If id is nil, it returns the current schema.
func (t *Table) Schema(id *int) *types.Schema {
	if id == nil {
		return t.currentSchema()
	}
	return t.schema(*id)
}

// SchemasSince returns the given schema, followed by the schemas that may have been current at a later time.
func (t *Table) SchemasSince(first *types.Schema) []*types.Schema {
	out := []*types.Schema{first}
	for _, s := range t.schemas {
		if s != first && (s.ID() > first.ID() || s == t.currentSchema()) {
			out = append(out, s)
		}
	}
	return out
}

// HasRowLineage reports whether a document has format version 3. It parses nothing, so the document must have been assembled by this package.
func HasRowLineage(document [][]byte) bool {
	return len(document) > 0 && bytes.HasPrefix(document[0], []byte(`{"format-version":3,`))
}

// Schemas returns all schemas, the oldest first. They must not be modified.
func (t *Table) Schemas() []*types.Schema { return t.schemas }

// PartitionSpecs returns all partition specs. They must not be modified.
func (t *Table) PartitionSpecs() []*types.PartitionSpec { return t.specs }

// FieldType returns the type of a field in the schema s. If s lacks the field, found is false, and the type comes from the table's
// last schema that has the field.
func (t *Table) FieldType(s *types.Schema, id int) (typ *types.Type, found bool, err error) {
	return s.FieldType(id, t.schemas)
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
		b, err := s.Index()
		if err != nil {
			return nil, err
		}
		for _, f := range b.Fields { // enclosing fields come first
			if f.Parent >= 0 && within[b.Fields[f.Parent].ID] {
				within[f.ID] = true
			}
		}
	}
	return within, nil
}

// FieldPath returns the fields that enclose a field, outermost first, followed by the field itself.
// It uses the current schema, or else the last schema that has the field. It returns nil if no schema has the field.
func (t *Table) FieldPath(id int) ([]*types.Field, error) {
	for _, s := range slices.Backward(append(slices.Clip(t.schemas), t.currentSchema())) {
		b, err := s.Index()
		if err != nil {
			return nil, err
		}
		if f := b.FieldByID(id); f != nil {
			path := []*types.Field{f.Field}
			for f.Parent >= 0 {
				f = &b.Fields[f.Parent]
				path = append(path, f.Field)
			}
			slices.Reverse(path)
			return path, nil
		}
	}
	return nil, nil
}
