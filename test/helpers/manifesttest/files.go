package manifesttest

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// DataFile is an entry of a manifest with all fields. Nil fields are written as null.
type DataFile struct {
	Status                       int64 // 0 existing, 1 added, 2 removed
	Snapshot, Sequence           *int64
	Content                      int64 // 0 data, 1 position deletes, 2 equality deletes
	Path, Format                 string
	Partition                    []any // nil, bool, int32, int64, float32, float64, string or []byte
	Records, Size                int64
	Sizes, Values, Nulls, NaNs   map[int]int64
	Lower, Upper                 map[int][]byte
	Key                          []byte
	SplitOffsets, EqualityIDs    []int64
	SortOrder, FirstRowID        *int64
	ReferencedFile               string
	ContentOffset, ContentLength *int64
}

// PartitionField is a field of the partition struct. Type is its Avro type.
type PartitionField struct {
	ID   int
	Name string
	Type string
}

// Files writes a manifest. Version 1 has fewer fields.
func Files(version int, fields []PartitionField, files []DataFile) []byte {
	partition := make([]string, len(fields))
	for i, f := range fields {
		id := ""
		if f.ID > 0 {
			id = `,"field-id":` + strconv.Itoa(f.ID)
		}
		partition[i] = fmt.Sprintf(`{"name":%q,"type":["null",%s],"default":null%s}`, f.Name, f.Type, id)
	}
	pairs := func(name, value string) string {
		return `{"name":"` + name + `","type":["null",{"type":"array","logicalType":"map","items":{"type":"record","name":"` + name +
			`_pair","fields":[{"name":"key","type":"int"},{"name":"value","type":"` + value + `"}]}}],"default":null}`
	}
	data := []string{
		`{"name":"file_path","type":"string"}`, `{"name":"file_format","type":"string"}`,
		`{"name":"partition","type":{"type":"record","name":"r102","fields":[` + strings.Join(partition, ",") + `]}}`,
		`{"name":"record_count","type":"long"}`, `{"name":"file_size_in_bytes","type":"long"}`,
		pairs("column_sizes", "long"), pairs("value_counts", "long"), pairs("null_value_counts", "long"), pairs("nan_value_counts", "long"),
		pairs("lower_bounds", "bytes"), pairs("upper_bounds", "bytes"), `{"name":"key_metadata","type":["null","bytes"]}`,
		`{"name":"split_offsets","type":["null",{"type":"array","items":"long"}]}`, `{"name":"sort_order_id","type":["null","int"]}`,
	}
	entry := []string{`{"name":"status","type":"int"}`, `{"name":"snapshot_id","type":["null","long"]}`}
	if version > 1 {
		entry = append(entry, `{"name":"sequence_number","type":["null","long"]}`)
		data = append(data, `{"name":"content","type":"int"}`, `{"name":"equality_ids","type":["null",{"type":"array","items":"int"}]}`,
			`{"name":"referenced_data_file","type":["null","string"]}`, `{"name":"content_offset","type":["null","long"]}`,
			`{"name":"content_size_in_bytes","type":["null","long"]}`, `{"name":"first_row_id","type":["null","long"]}`)
	}
	schema := `{"type":"record","name":"manifest_entry","fields":[` + strings.Join(entry, ",") +
		`,{"name":"data_file","type":{"type":"record","name":"r2","fields":[` + strings.Join(data, ",") + `]}}]}`
	objects := make([][]byte, len(files))
	for i := range files {
		objects[i] = files[i].append(nil, version)
	}
	return container(schema, map[string]string{"format-version": strconv.Itoa(version)}, objects)
}

func (f *DataFile) append(b []byte, version int) []byte {
	b = optional(number(b, f.Status), f.Snapshot)
	if version > 1 {
		b = optional(b, f.Sequence)
	}
	b = text(text(b, f.Path), f.Format)
	for _, v := range f.Partition {
		b = value(b, v)
	}
	b = number(number(b, f.Records), f.Size)
	for _, counts := range []map[int]int64{f.Sizes, f.Values, f.Nulls, f.NaNs} {
		b = pairs(b, counts, number)
	}
	for _, bounds := range []map[int][]byte{f.Lower, f.Upper} {
		b = pairs(b, bounds, func(b, v []byte) []byte { return text(b, string(v)) })
	}
	if b = number(b, flag(f.Key != nil)); f.Key != nil {
		b = text(b, string(f.Key))
	}
	b = optional(list(b, f.SplitOffsets), f.SortOrder)
	if version == 1 {
		return b
	}
	b = list(number(b, f.Content), f.EqualityIDs)
	if b = number(b, flag(f.ReferencedFile != "")); f.ReferencedFile != "" {
		b = text(b, f.ReferencedFile)
	}
	return optional(optional(optional(b, f.ContentOffset), f.ContentLength), f.FirstRowID)
}

func optional(b []byte, v *int64) []byte {
	if v == nil {
		return number(b, 0)
	}
	return number(number(b, 1), *v)
}

func list(b []byte, values []int64) []byte {
	if values == nil {
		return number(b, 0)
	}
	b = number(b, 1)
	if len(values) > 0 {
		b = number(b, int64(len(values)))
	}
	for _, v := range values {
		b = number(b, v)
	}
	return number(b, 0)
}

func pairs[V any](b []byte, m map[int]V, value func([]byte, V) []byte) []byte {
	if m == nil {
		return number(b, 0)
	}
	b = number(b, 1)
	if len(m) > 0 {
		b = number(b, int64(len(m)))
	}
	for _, id := range slices.Sorted(maps.Keys(m)) {
		b = value(number(b, int64(id)), m[id])
	}
	return number(b, 0)
}

// value writes an optional value of the partition struct.
func value(b []byte, v any) []byte {
	if v == nil {
		return number(b, 0)
	}
	b = number(b, 1)
	switch v := v.(type) {
	case bool:
		return append(b, byte(flag(v)))
	case int32:
		return number(b, int64(v))
	case int64:
		return number(b, v)
	case float32:
		return binary.LittleEndian.AppendUint32(b, math.Float32bits(v))
	case float64:
		return binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
	case string:
		return text(b, v)
	case []byte: // of a fixed type
		return append(b, v...)
	}
	panic(fmt.Sprintf("manifesttest: no Avro value for %T", v))
}

// Listed is an entry of a manifest list with all fields.
type Listed struct {
	Path               string
	Length             int64
	SpecID             int64
	Deletes            bool
	Sequence, Snapshot int64
	Added, Existing    int64
	FirstRowID         *int64
	Partitions         []Summary // nil is written as null
}

// Summary describes the values of a partition field.
type Summary struct {
	HasNull, HasNaN bool
	Lower, Upper    []byte
}

// Listing writes a manifest list with all fields.
func Listing(files []Listed) []byte {
	const schema = `{"type":"record","name":"manifest_file","fields":[
{"name":"manifest_path","type":"string"},{"name":"manifest_length","type":"long"},{"name":"partition_spec_id","type":"int"},
{"name":"content","type":"int"},{"name":"sequence_number","type":"long"},{"name":"added_snapshot_id","type":["null","long"]},
{"name":"added_files_count","type":["null","int"]},{"name":"existing_files_count","type":["int","null"]},
{"name":"partitions","type":["null",{"type":"array","items":{"type":"record","name":"r508","fields":[
 {"name":"contains_null","type":"boolean"},{"name":"contains_nan","type":["null","boolean"]},
 {"name":"lower_bound","type":["null","bytes"]},{"name":"upper_bound","type":["null","bytes"]}]}}]},
{"name":"first_row_id","type":["null","long"]}]}`
	objects := make([][]byte, len(files))
	for i, f := range files {
		b := number(number(text(nil, f.Path), f.Length), f.SpecID)
		b = number(number(b, flag(f.Deletes)), f.Sequence)
		b = optional(optional(b, &f.Snapshot), &f.Added)
		b = number(number(b, 0), f.Existing)
		b = number(b, flag(f.Partitions != nil))
		if f.Partitions != nil {
			if len(f.Partitions) > 0 {
				b = number(b, int64(len(f.Partitions)))
			}
			for _, p := range f.Partitions {
				b = append(b, byte(flag(p.HasNull)))
				b = value(b, p.HasNaN)
				for _, bound := range [][]byte{p.Lower, p.Upper} {
					if b = number(b, flag(bound != nil)); bound != nil {
						b = text(b, string(bound))
					}
				}
			}
			b = number(b, 0)
		}
		objects[i] = optional(b, f.FirstRowID)
	}
	return container(schema, map[string]string{"format-version": "3"}, objects)
}
