package iceberg

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// ReadSchemaHistory reads the schemas of a table's metadata document; see Table.Pieces.
func ReadSchemaHistory(pieces ...[]byte) (*types.SchemaHistory, error) {
	document := withoutHistory(pieces)
	var schemas, current []byte
	c := jsonread.WalkObject(document)
	for (schemas == nil || current == nil) && c.Next() {
		switch string(c.Key) {
		case "schemas":
			schemas = c.Value
		case "current-schema-id":
			current = c.Value
		}
	}
	id, ok := jsonread.DecodeInt(current, 32)
	if c.Bad || schemas == nil || !ok {
		return nil, formaterr.Corrupt(formaterr.Invalidf("Document has no schemas: %s", jsonread.Excerpt(document)))
	}
	return types.ParseSchemaHistory(schemas, int(id))
}

// SchemaHistory returns the view's current schema, with the earlier names of its columns. Engines assign new column ids in each
// version of a view. An equal id alone therefore does not show a rename. A column counts as renamed only if its name has
// disappeared, and its id now belongs to a name that is new.
func (v *View) SchemaHistory() (*types.SchemaHistory, error) {
	schema := v.Schema()
	if schema == nil {
		return nil, formaterr.Corrupt(formaterr.Invalidf("View has no schema for its current version"))
	}
	return types.SchemaHistoryOfView(schema, v.schemas)
}

// SchemaHistory returns the schemas of the table.
func (t *Table) SchemaHistory() (*types.SchemaHistory, error) {
	return ReadSchemaHistory(t.Pieces(false)...)
}

// SameSchemas reports whether two versions of a table have the same schemas, and the same current one. It parses no schema.
func (t *Table) SameSchemas(other *Table) bool {
	same := func(a, b *types.Schema) bool { return a == b || bytes.Equal(a.JSON(), b.JSON()) }
	return t.currentSchemaID == other.currentSchemaID && slices.EqualFunc(t.schemas, other.schemas, same)
}

// ReadViewSchemaHistory parses a view's metadata document and returns its schema history; see View.SchemaHistory.
func ReadViewSchemaHistory(document []byte) (*types.SchemaHistory, error) {
	v, err := ParseView(document)
	if err != nil {
		return nil, err
	}
	return v.SchemaHistory()
}

// WithSchemasOf returns a copy of v that also contains the schemas that have expired since an earlier version of the view. If no schema has
// expired, it returns nil.
func (v *View) WithSchemasOf(base *View) *View {
	expired := slices.DeleteFunc(slices.Clone(base.schemas), func(s *types.Schema) bool { return slices.Contains(v.schemas, s) })
	if len(expired) == 0 {
		return nil
	}
	out := *v
	out.schemas = slices.Concat(v.schemas, expired)
	return &out
}
