package scan

import (
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// spec is a partition spec whose fields are bound to the columns of the scan.
type spec struct {
	id          int
	fields      []specField
	partitioned bool
}

type specField struct {
	id, source int
	name       string
	// transform is nil if the partition value says nothing about a column of the scan.
	transform *types.Transform
	// buckets maps each filter to the bucket numbers of its literals. It is used only for bucket transforms.
	buckets map[*types.Filter][]int64
	// shown is the type that the value has in responses, or nil if that type is unknown. Clients bind all specs to the table's
	// current schema, so shown may be a promotion of the type in the scan's schema.
	shown *types.Type
	// void is true if the value is always null.
	void bool
	// dropped is true if the current schema lacks the source column. untyped is true if, in addition, the value's type
	// can't be derived without that column.
	dropped, untyped bool
	// inScan is true if the scan's schema contains the source column.
	inScan bool
	// hidden is true if the value must be null in responses.
	hidden bool
}

func (s *Scan) newSpec(p *types.PartitionSpec, masked map[int]bool) (*spec, error) {
	out := &spec{id: p.ID, fields: make([]specField, len(p.Fields))}
	for i := range p.Fields {
		f := s.newField(&p.Fields[i])
		if masked[f.source] && f.transform != nil && f.transform.Identity() {
			return nil, unsupported("partition field %s has the values of a masked column", f.name)
		}
		// Java can represent a value of unknown type only as null. See checkDropped.
		f.hidden = masked[f.source] || f.untyped && s.java
		out.fields[i], out.partitioned = f, out.partitioned || !f.void
	}
	return out, nil
}

func (s *Scan) newField(p *types.PartitionField) specField {
	f := specField{id: p.FieldID, source: p.SourceIDs[0], name: p.Name, void: p.IsVoid(), shown: p.ResultWithoutSource()}
	t, current, err := s.table.FieldType(s.table.Schema(nil), f.source)
	f.dropped, f.untyped = !current, !current && f.shown == nil
	if err != nil {
		return f // The schemas with the column have been removed.
	}
	if transform, ok := p.TransformOf(t); ok {
		f.shown = transform.Result()
	}
	if t, f.inScan, err = s.table.FieldType(s.schemas[0], f.source); err != nil {
		return f
	}
	if transform, ok := p.TransformOf(t); ok {
		f.transform = &transform
		if transform.IsBucket() {
			f.buckets = map[*types.Filter][]int64{}
			addBuckets(f.buckets, s.filter, f.source, transform)
		}
	}
	return f
}

// partitionsBy reports whether a column is the source of a partition field in any spec.
func (s *Scan) partitionsBy(column int) bool {
	for _, p := range s.table.PartitionSpecs() {
		for i := range p.Fields {
			if p.Fields[i].SourceIDs[0] == column && !p.Fields[i].IsVoid() {
				return true
			}
		}
	}
	return false
}

// test evaluates the comparison f against each partition field that is derived from f's column. values(i) describes the values of partition
// field i. roundedUp is true if an old writer may have rounded times up; see [types.Transform.Sources].
func (s *spec) test(f *types.Filter, roundedUp bool, values func(i int) column) (some, all bool) {
	some = true
	for i := range s.fields {
		if field := &s.fields[i]; field.source == f.FieldID && field.transform != nil {
			fieldSome, fieldAll := field.compared(f, values(i), roundedUp).test(f)
			some, all = some && fieldSome, all || fieldAll
		}
	}
	return some, all
}

// compared converts c, which describes the partition field's values, into a description of the values that the filter
// compares.
func (f *specField) compared(filter *types.Filter, c column, roundedUp bool) column {
	if filter.Transform != nil && filter.Transform.Equal(*f.transform) {
		return c
	}
	if f.transform.IsBucket() {
		c.bucketed, c.first, c.last = c.HasLower && c.HasUpper, c.Lower.Int(), c.Upper.Int()
		c.Range, c.buckets = types.Range{}, f.buckets[filter]
	} else {
		c.Range = f.transform.Sources(c.Range, roundedUp)
	}
	return c.transformed(filter)
}

// summaryRows describes the rows of all files in a manifest, using only the partition summaries from the manifest list.
type summaryRows struct {
	spec      *spec
	summaries []manifest.Summary
}

func (r *summaryRows) test(f *types.Filter) (some, all bool) {
	return r.spec.test(f, true, func(i int) column {
		p, t := &r.summaries[i], r.spec.fields[i].transform.Result()
		bounds := t.ReadRange(string(p.Lower), string(p.Upper), p.Lower != nil, p.Upper != nil)
		return column{nulls: p.HasNull, nans: p.HasNaN && t.IsFloat(), values: true, Range: bounds}
	})
}
