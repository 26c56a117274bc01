package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Column describes a column for display.
type Column struct {
	ID       int    `json:"id"`
	Name     string `json:"name"`
	Type     string `json:"type"`
	Required bool   `json:"required"`
	Doc      string `json:"doc,omitempty"`
}

// schema is a schema in a metadata document.
type schema struct {
	ID     int     `json:"schema-id"`
	Fields []field `json:"fields"`
	// Identifiers are the ids of the fields that identify a row.
	Identifiers []int `json:"identifier-field-ids"`
}

type field struct {
	ID       int       `json:"id"`
	Name     string    `json:"name"`
	Type     fieldType `json:"type"`
	Required bool      `json:"required"`
	Doc      string    `json:"doc"`
	// Default is the value for writers that leave the field out.
	Default json.RawMessage `json:"write-default"`
}

// fieldType is the type of a field: primitive, or nested.
type fieldType struct {
	word   string
	kind   string
	fields []field // of a struct; or the element, key and value of a list or map
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *fieldType) UnmarshalJSON(raw []byte) error {
	if json.Unmarshal(raw, &t.word) == nil {
		return nil
	}
	var nested struct {
		Type      string
		Fields    []field
		ElementID int        `json:"element-id"`
		Element   *fieldType `json:"element"`
		KeyID     int        `json:"key-id"`
		Key       *fieldType `json:"key"`
		ValueID   int        `json:"value-id"`
		Value     *fieldType `json:"value"`

		ElementRequired bool `json:"element-required"`
		ValueRequired   bool `json:"value-required"`
	}
	if err := json.Unmarshal(raw, &nested); err != nil {
		return err
	}
	t.kind, t.fields = nested.Type, nested.Fields
	for _, inner := range []struct {
		name     string
		id       int
		of       *fieldType
		required bool
	}{
		{"element", nested.ElementID, nested.Element, nested.ElementRequired},
		{"key", nested.KeyID, nested.Key, true},
		{"value", nested.ValueID, nested.Value, nested.ValueRequired},
	} {
		if inner.of != nil {
			t.fields = append(t.fields, field{ID: inner.id, Name: inner.name, Type: *inner.of, Required: inner.required})
		}
	}
	return nil
}

// String returns the type in the notation of engines.
func (t *fieldType) String() string {
	if t.kind == "" {
		return t.word
	}
	inner := make([]string, len(t.fields))
	for i := range t.fields {
		inner[i] = t.fields[i].Type.String()
		if t.kind == "struct" {
			inner[i] = t.fields[i].Name + ": " + inner[i]
		}
	}
	return t.kind + "<" + strings.Join(inner, ", ") + ">"
}

func (s *schema) columns() []Column {
	out := make([]Column, len(s.Fields))
	for i := range s.Fields {
		f := &s.Fields[i]
		out[i] = Column{ID: f.ID, Name: f.Name, Type: f.Type.String(), Required: f.Required, Doc: f.Doc}
	}
	return out
}

// Field is a column or a nested field. A nested field is a struct's member, a list's element, or a map's key or value.
type Field struct {
	// ParentID is 0 for a column.
	ID, ParentID int
	// Prefix has the names of the enclosing fields, each followed by a dot.
	Prefix, Name string
	// Type is struct, list or map if other fields are inside this one.
	Type                 string
	Required, Identifier bool
	Doc                  string
	// Default is JSON, or "" if there is none.
	Default string
	Labels  map[string]string
}

// FullName returns the name as engines write it, such as shipping.street.
func (f *Field) FullName() string { return f.Prefix + f.Name }

// flat returns all fields, each followed by those inside it.
func (s *schema) flat() (out []Field) {
	var walk func(parent int, prefix string, fields []field)
	walk = func(parent int, prefix string, fields []field) {
		for i := range fields {
			f := &fields[i]
			out = append(out, Field{
				ID: f.ID, ParentID: parent, Prefix: prefix, Name: f.Name, Type: cmp.Or(f.Type.kind, f.Type.word),
				Required: f.Required, Identifier: slices.Contains(s.Identifiers, f.ID), Doc: f.Doc, Default: string(f.Default),
			})
			walk(f.ID, prefix+f.Name+".", f.Type.fields)
		}
	}
	walk(0, "", s.Fields)
	return out
}

// fieldNames returns the full names of all fields, also nested ones, by ID.
func (s *schema) fieldNames() map[int]string {
	out := map[int]string{}
	fields := s.flat()
	for i := range fields {
		out[fields[i].ID] = fields[i].FullName()
	}
	return out
}

// Schemas are all schemas that a table or view has kept.
type Schemas struct {
	all    []schema
	labels LoadedLabels
}

// IDs returns the ids of the schemas, the oldest first.
func (s *Schemas) IDs() []int {
	ids := make([]int, len(s.all))
	for i := range s.all {
		ids[i] = s.all[i].ID
	}
	slices.Sort(ids)
	return ids
}

// Fields returns the fields of a schema, each followed by those inside it. It returns nil if there is no such schema.
func (s *Schemas) Fields(id int) []Field {
	at := slices.IndexFunc(s.all, func(one schema) bool { return one.ID == id })
	if at < 0 {
		return nil
	}
	labels := map[int]map[string]string{}
	for _, f := range s.labels.Fields {
		labels[f.ID] = f.Labels
	}
	fields := s.all[at].flat()
	for i := range fields {
		fields[i].Labels = labels[fields[i].ID]
	}
	return fields
}

// sourceNames returns the names of the source fields of a partition or sort field. A field
// that is no longer in the current schema is shown by its ID.
func sourceNames(names map[int]string, one int, more []int) string {
	if len(more) == 0 {
		more = []int{one}
	}
	out := make([]string, len(more))
	for i, id := range more {
		name, ok := names[id]
		if !ok {
			name = "#" + strconv.Itoa(id)
		}
		out[i] = name
	}
	return strings.Join(out, ", ")
}

// byID returns the list item with the given id, such as a schema of a metadata document. The parameter "what" names the kind of item in the
// error message.
func byID[T any](what string, all []T, id int, of func(*T) int) (*T, error) {
	for i := range all {
		if of(&all[i]) == id {
			return &all[i], nil
		}
	}
	return nil, fmt.Errorf("the metadata names %s %d and does not have it", what, id)
}
