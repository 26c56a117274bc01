package types

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// FirstPartitionFieldID is the lowest id of a partition field.
const FirstPartitionFieldID = 1000

// PartitionSpec is a partition spec of a table. It is immutable.
type PartitionSpec struct {
	ID     int
	Fields []PartitionField

	raw   []byte
	Bound bool // all fields have ids
}

// JSON returns the stored form of the spec. It must not be modified.
func (s *PartitionSpec) JSON() []byte { return s.raw }

// PartitionField is a field of a partition spec.
type PartitionField struct {
	SourceIDs []int
	FieldID   int
	Name      string
	Transform string
}

// String returns the field as error messages show it.
func (f *PartitionField) String() string {
	return fmt.Sprintf("%d: %s: %s(%s)", f.FieldID, f.Name, f.Transform, joinInts(f.SourceIDs))
}

// Derivation returns the source columns and the transform. Fields with equal derivations
// have equal values.
func (f *PartitionField) Derivation() string {
	return joinInts(f.SourceIDs) + ":" + f.Transform
}

func joinInts(ids []int) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.Itoa(id)
	}
	return strings.Join(texts, ",")
}

// ParseSpec parses a partition spec. If its spec-id is missing or null, it gets defaultID.
// Either all fields have ids or none.
func ParseSpec(raw []byte, defaultID *int) (*PartitionSpec, error) {
	r := jsonread.Object(raw, "spec")
	s := &PartitionSpec{raw: raw}
	if _, given := r.Optional("spec-id"); !given && defaultID != nil {
		s.ID = *defaultID
	} else {
		s.ID = r.Int("spec-id")
	}
	fields := r.Raw("fields")
	if r.Err != nil {
		return nil, r.Err
	}
	var err error
	s.Fields, s.Bound, err = ParseSpecFields(fields)
	return s, err
}

// ParseSpecFields parses the fields of a spec. bound reports whether all of them have ids.
func ParseSpecFields(raw []byte) (fields []PartitionField, bound bool, err error) {
	c := jsonread.WalkArray(raw)
	ids := 0
	for c.Next() {
		r := jsonread.Object(c.Value, "partition field")
		f := PartitionField{Name: r.String("name"), Transform: r.String("transform"), SourceIDs: readSources(r)}
		if id := r.OptInt("field-id"); id != nil {
			f.FieldID = *id
			ids++
		}
		if r.Err != nil {
			return nil, false, r.Err
		}
		if err := checkTransform(f.Transform, nil); err != nil {
			return nil, false, err
		}
		fields = append(fields, f)
	}
	if c.Bad {
		return nil, false, formaterr.Invalidf("Cannot parse partition spec fields, not an array: %s", jsonread.Excerpt(raw))
	}
	if ids != 0 && ids != len(fields) {
		return nil, false, formaterr.Invalidf("Cannot parse spec with missing field IDs: %d missing of %d fields.", len(fields)-ids, len(fields))
	}
	return fields, ids == len(fields), nil
}

// Numbered returns the spec with consecutive field ids if it has none, as the
// specification of version 1 defines.
func (s *PartitionSpec) Numbered() *PartitionSpec {
	if s.Bound {
		return s
	}
	fields := slices.Clone(s.Fields)
	for i := range fields {
		fields[i].FieldID = FirstPartitionFieldID + i
	}
	return NewSpec(s.ID, fields)
}

// NewSpec creates a spec in canonical form.
func NewSpec(id int, fields []PartitionField) *PartitionSpec {
	s := &PartitionSpec{ID: id, Fields: fields, Bound: true}
	s.raw = jsonread.AppendIntMember([]byte{'{'}, "spec-id", int64(id))
	s.raw = s.AppendFields(jsonread.AppendName(s.raw, "fields"))
	s.raw = append(s.raw, '}')
	return s
}

// AppendFields appends the JSON array of the fields.
func (s *PartitionSpec) AppendFields(dst []byte) []byte {
	dst = append(dst, '[')
	for i := range s.Fields {
		f := &s.Fields[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, '{')
		dst = jsonread.AppendStringMember(dst, "name", f.Name)
		dst = jsonread.AppendStringMember(dst, "transform", f.Transform)
		dst = appendSources(dst, f.SourceIDs)
		dst = jsonread.AppendIntMember(dst, "field-id", int64(f.FieldID))
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

// LastFieldID returns the highest field id, or 999 if there are no fields.
func (s *PartitionSpec) LastFieldID() int {
	last := FirstPartitionFieldID - 1
	for i := range s.Fields {
		last = max(last, s.Fields[i].FieldID)
	}
	return last
}

// Sequential reports whether the field ids count up from FirstPartitionFieldID.
func (s *PartitionSpec) Sequential() bool {
	for i := range s.Fields {
		if s.Fields[i].FieldID != FirstPartitionFieldID+i {
			return false
		}
	}
	return true
}

// Compatible reports whether two specs have the same fields, regardless of ids.
func (s *PartitionSpec) Compatible(other *PartitionSpec) bool {
	return slices.EqualFunc(s.Fields, other.Fields, func(a, b PartitionField) bool {
		return a.Name == b.Name && a.Transform == b.Transform && slices.Equal(a.SourceIDs, b.SourceIDs)
	})
}

// Check checks the spec against a schema.
func (s *PartitionSpec) Check(schema *SchemaIndex) error {
	for i := range s.Fields {
		f := &s.Fields[i]
		if column := schema.FieldByName(f.Name); column != nil && !slices.Contains(f.SourceIDs, column.ID) {
			return formaterr.Invalidf("Cannot create identity partition sourced from different field in schema: %s", f.Name)
		}
		if err := checkSource(schema, f.SourceIDs, f.Transform, "partition", f.String()); err != nil {
			return err
		}
	}
	return s.checkNames()
}

// checkNames checks that field names and ids are unique and that no name is empty.
func (s *PartitionSpec) checkNames() error {
	names := make(map[string]struct{}, len(s.Fields))
	ids := make(map[int]struct{}, len(s.Fields))
	for i := range s.Fields {
		f := &s.Fields[i]
		if f.Name == "" {
			return formaterr.Invalidf("Cannot use empty or null partition name: %s", f.Name)
		}
		if _, twice := names[f.Name]; twice {
			return formaterr.Invalidf("Cannot use partition name more than once: %s", f.Name)
		}
		if _, twice := ids[f.FieldID]; twice && s.Bound {
			return formaterr.Invalidf("Cannot use partition field id more than once: %d", f.FieldID)
		}
		names[f.Name], ids[f.FieldID] = struct{}{}, struct{}{}
	}
	return nil
}

// FieldsText returns the JSON array of the spec's fields, as the header of a manifest has it.
func (s *PartitionSpec) FieldsText() string { return string(s.AppendFields(nil)) }
