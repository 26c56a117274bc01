package types

import (
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// SortOrder is one sort order of a table. It is immutable.
type SortOrder struct {
	ID     int
	Fields []SortField

	raw []byte
}

// JSON returns the stored form of the order. It must not be modified.
func (o *SortOrder) JSON() []byte { return o.raw }

// SortField is one field of a sort order.
type SortField struct {
	SourceIDs []int
	Transform string
	Direction string // asc or desc
	NullOrder string // nulls-first or nulls-last
}

// String returns the field as error messages show it.
func (f *SortField) String() string {
	return fmt.Sprintf("%s(%s) %s %s", f.Transform, joinInts(f.SourceIDs), strings.ToUpper(f.Direction),
		strings.ToUpper(strings.ReplaceAll(f.NullOrder, "-", " ")))
}

// ParseSortOrder parses a sort order. The JSON must contain order-id.
func ParseSortOrder(raw []byte) (*SortOrder, error) {
	r := jsonread.Object(raw, "sort order")
	o := &SortOrder{ID: r.Int("order-id"), raw: raw}
	var err error
	if o.Fields, err = parseSortFields(r); err != nil {
		return nil, err
	}
	switch {
	case len(o.Fields) == 0 && o.ID != 0:
		return nil, formaterr.Invalidf("Unsorted order ID must be 0")
	case len(o.Fields) > 0 && o.ID == 0:
		return nil, formaterr.Invalidf("Sort order ID 0 is reserved for unsorted order")
	}
	return o, nil
}

// RequestedSortOrder parses a sort order of a request. Its order-id may be missing or null, because the order gets a new id anyway.
func RequestedSortOrder(raw []byte) (*SortOrder, error) {
	r := jsonread.Object(raw, "sort order")
	if _, given := r.Optional("order-id"); given {
		return ParseSortOrder(raw)
	}
	fields, err := parseSortFields(r)
	return NewSortOrder(1, fields), err
}

func parseSortFields(r *jsonread.Reader) ([]SortField, error) {
	elems := r.Array("fields")
	if r.Err != nil {
		return nil, r.Err
	}
	var fields []SortField
	for _, elem := range elems {
		f, err := parseSortField(elem)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	return fields, nil
}

func parseSortField(raw []byte) (SortField, error) {
	r := jsonread.Object(raw, "sort field")
	f := SortField{
		Transform: r.String("transform"),
		Direction: strings.ToLower(r.String("direction")),
		NullOrder: strings.ToLower(r.String("null-order")),
		SourceIDs: readSources(r),
	}
	switch {
	case r.Err != nil:
		return f, r.Err
	case f.Direction != "asc" && f.Direction != "desc":
		return f, formaterr.Invalidf("Invalid sort direction: %s", jsonread.Excerpt([]byte(f.Direction)))
	case f.NullOrder != "nulls-first" && f.NullOrder != "nulls-last":
		return f, formaterr.Invalidf("Unexpected null order: %s", jsonread.Excerpt([]byte(f.NullOrder)))
	}
	return f, checkTransform(f.Transform, nil)
}

// NewSortOrder creates an order in canonical form. An order without fields has the id 0.
func NewSortOrder(id int, fields []SortField) *SortOrder {
	if len(fields) == 0 {
		id = 0
	}
	o := &SortOrder{ID: id, Fields: fields}
	dst := jsonread.AppendIntMember([]byte{'{'}, "order-id", int64(id))
	dst = append(jsonread.AppendName(dst, "fields"), '[')
	for i := range fields {
		f := &fields[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, '{')
		dst = jsonread.AppendStringMember(dst, "transform", f.Transform)
		dst = appendSources(dst, f.SourceIDs)
		dst = jsonread.AppendStringMember(dst, "direction", f.Direction)
		dst = jsonread.AppendStringMember(dst, "null-order", f.NullOrder)
		dst = append(dst, '}')
	}
	o.raw = append(dst, ']', '}')
	return o
}

// SameOrder reports whether two orders are equal except for their ids.
func (o *SortOrder) SameOrder(other *SortOrder) bool {
	return slices.EqualFunc(o.Fields, other.Fields, func(a, b SortField) bool {
		return a.Transform == b.Transform && a.Direction == b.Direction && a.NullOrder == b.NullOrder &&
			slices.Equal(a.SourceIDs, b.SourceIDs)
	})
}

// Check checks the sort order against a schema.
func (o *SortOrder) Check(schema *SchemaIndex) error {
	for i := range o.Fields {
		f := &o.Fields[i]
		if err := checkSource(schema, f.SourceIDs, f.Transform, "sort", f.String()); err != nil {
			return err
		}
	}
	return nil
}
