package iceberg

import "slices"

// ReadLineage reads the schemas of a table's metadata document; see Table.Pieces.
func ReadLineage(pieces ...[]byte) (*Lineage, error) {
	document := withoutHistory(pieces)
	var schemas, current []byte
	c := WalkObject(document)
	for (schemas == nil || current == nil) && c.Next() {
		switch string(c.Key) {
		case "schemas":
			schemas = c.Value
		case "current-schema-id":
			current = c.Value
		}
	}
	id, ok := DecodeInt(current, 32)
	if c.Bad || schemas == nil || !ok {
		return nil, Corrupt(Invalidf("Document has no schemas: %s", Excerpt(document)))
	}
	return ParseLineage(schemas, int(id))
}

// Lineage returns the view's current schema, with the earlier names of its columns. Engines number the columns of each version
// anew. So a column counts as renamed only if its name is gone, and a new name has its id.
func (v *View) Lineage() (*Lineage, error) {
	schema := v.Schema()
	if schema == nil {
		return nil, Corrupt(Invalidf("View has no schema for its current version"))
	}
	return LineageOfView(schema, v.schemas)
}

// Lineage returns the schemas of the table.
func (t *Table) Lineage() (*Lineage, error) { return ReadLineage(t.Pieces(false)...) }

// ReadViewLineage is View.Lineage for a view's document.
func ReadViewLineage(document []byte) (*Lineage, error) {
	v, err := ParseView(document)
	if err != nil {
		return nil, err
	}
	return v.Lineage()
}

// WithSchemasOf returns the view as if the schemas of an earlier version had not expired, or nil if none has.
func (v *View) WithSchemasOf(base *View) *View {
	expired := slices.DeleteFunc(slices.Clone(base.schemas), func(s *Schema) bool { return slices.Contains(v.schemas, s) })
	if len(expired) == 0 {
		return nil
	}
	out := *v
	out.schemas = slices.Concat(v.schemas, expired)
	return &out
}
