package scan

import (
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// partitionRows are the rows of a partition.
type partitionRows struct {
	spec *spec
	java bool
	// values has an element for each field of the spec.
	values    []partitionValue
	roundedUp bool // an old writer may have rounded times up; see [types.Transform.Sources]
}

type partitionValue struct {
	null bool
	raw  string
	// shown is the value in the type that responses use. compared is the same value in the type of the scan's schema.
	shown, compared types.Value
}

// read decodes the values of one partition in a manifest. It returns an error if a value can't be decoded with certainty. A guess
// would do harm: readers fill columns from these values, and writers use the values to partition their delete files.
func (r *partitionRows) read(m *manifest.Manifest, partition int) error {
	r.values = r.values[:0]
	for i := range r.spec.fields {
		f, v := &r.spec.fields[i], partitionValue{null: true}
		switch k := m.PartitionField(f.id, i); {
		case f.void:
		case k >= 0 && partition >= 0:
			if raw, ok := m.PartitionValue(k, partition); ok {
				var err error
				if v, err = f.read(raw, m.PartitionType(k)); err != nil {
					return err
				}
			}
		case !f.untyped || f.inScan:
			return unsupported("a manifest lacks the partition field %s", f.name)
		}
		r.values = append(r.values, v)
	}
	return nil
}

// read decodes a value that is not null.
func (f *specField) read(raw, avro string) (partitionValue, error) {
	v := partitionValue{raw: raw}
	switch {
	case f.shown == nil && f.dropped:
		return v, nil // No schema has the column, so nobody can read it.
	case f.shown == nil:
		return v, unsupported("partition field %s has an unknown transform", f.name)
	}
	var ok bool
	v.shown, ok = f.shown.ReadPartition(raw, avro)
	if v.compared = v.shown; ok && f.transform != nil && f.transform.Result().Kind != f.shown.Kind {
		v.compared, ok = f.transform.Result().ReadPartition(raw, avro)
	}
	if !ok {
		return v, unsupported("a manifest has a value of the Avro type %.64q in partition field %s, which is not a value of type %s", avro, f.name, f.shown)
	}
	return v, nil
}

func (r *partitionRows) test(f *types.Filter) (some, all bool) {
	return r.spec.test(f, r.roundedUp, func(i int) column {
		v := r.values[i].compared
		switch float := r.spec.fields[i].transform.Result().IsFloat(); {
		case r.values[i].null:
			return column{nulls: true}
		case float && v == types.NaN:
			return column{nans: true}
		case float && !r.java:
			v = v.WithoutSignOfZero()
		}
		return column{values: true, Range: types.Only(v)}
	})
}

// hasNaN reports whether a value of the partition is NaN.
func (r *partitionRows) hasNaN() bool {
	for i, v := range r.values {
		if shown := r.spec.fields[i].shown; !v.null && shown != nil && shown.IsFloat() && v.shown == types.NaN {
			return true
		}
	}
	return false
}

// json returns the partition values as an array, with null for hidden ones.
func (r *partitionRows) json() []byte {
	dst := []byte{'['}
	for i := range r.values {
		if i > 0 {
			dst = append(dst, ',')
		}
		if f := &r.spec.fields[i]; r.values[i].null || f.hidden || f.shown == nil {
			dst = append(dst, "null"...)
		} else {
			dst = f.shown.AppendValue(dst, r.values[i].shown)
		}
	}
	return append(dst, ']')
}

// key returns a string that identifies the partition and its spec, to match delete files with data files. Promoting a column's type
// does not change the key.
//
// Java writes null for the values of dropped columns, so the key for position deletes omits those values. A position delete may
// then be matched with files of other partitions. This is harmless, because it names the data file to which it applies.
func (r *partitionRows) key(content Content) string {
	dst := strconv.AppendInt(nil, int64(r.spec.id), 10)
	for i := range r.values {
		dst = append(dst, ',')
		switch f, v := &r.spec.fields[i], &r.values[i]; {
		case v.null || f.dropped && content == PositionDeletes:
		case f.shown == nil:
			dst = strconv.AppendQuote(dst, v.raw)
		default:
			dst = f.shown.AppendValue(dst, v.shown)
		}
	}
	return string(dst)
}
