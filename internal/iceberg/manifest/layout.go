package manifest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Layout describes how manifests are encoded for one partition spec, using the column types of one schema. It is
// immutable.
type Layout struct {
	spec   *types.PartitionSpec
	types  []*types.Type // types of the partition values
	header []string      // alternating names and values
	schema *schema
	// version is the format version.
	version int
}

// NewLayout returns the layout for a partition spec of a table. It returns ErrUnsupported if the type or the encoding
// of a partition value is uncertain.
func NewLayout(t *iceberg.Table, spec *types.PartitionSpec) (*Layout, error) {
	return NewLayoutOf(t, spec, t.Schema(nil))
}

// NewLayoutOf is like NewLayout, but uses the given schema instead of the table's current one.
func NewLayoutOf(t *iceberg.Table, spec *types.PartitionSpec, schema *types.Schema) (*Layout, error) {
	l := &Layout{spec: spec, version: t.FormatVersion()}
	if l.version >= len(listSchemas) {
		return nil, fmt.Errorf("%w: manifests of format version %d can't be written", ErrUnsupported, l.version)
	}
	fields := make([]string, len(spec.Fields))
	for i := range spec.Fields {
		f := &spec.Fields[i]
		typ, err := partitionType(t, schema, f)
		if err != nil {
			return nil, err
		}
		avro, ok := typ.AvroType("fixed_" + strconv.Itoa(i))
		if !ok {
			return nil, fmt.Errorf("%w: partition field %s has the type %s", ErrUnsupported, f.Name, typ)
		}
		l.types, fields[i] = append(l.types, typ), partitionSchema(f, avro)
	}
	text := entrySchema(l.version, strings.Join(fields, ","))
	l.header = []string{
		"avro.schema", text, "avro.codec", "deflate", "format-version", strconv.Itoa(l.version),
		"schema", schema.Text(), "schema-id", strconv.Itoa(schema.ID()),
		"partition-spec", spec.FieldsText(), "partition-spec-id", strconv.Itoa(spec.ID),
	}
	var err error
	l.schema, _, err = parseSchema([]byte(text))
	return l, err
}

// HasDisputedOrder reports whether clients disagree on the sort order of a partition field's type. position is the
// field's index in the spec.
func (l *Layout) HasDisputedOrder(position int) bool {
	return l.types[position].IsFloat() || l.types[position].Kind == types.KindUUID
}

// HidingField checks that the partition summaries of a manifest cover the file r. The parameter "listed" is the manifest's entry in the
// manifest list. If a summary wrongly excludes the file's partition value, HidingField returns the name of that partition field. Otherwise it
// returns "". Missing bounds exclude every non-null value, because clients then assume that all values are null.
func (l *Layout) HidingField(listed *Listed, r *Record) string {
	for i, s := range listed.summaries[:min(len(listed.summaries), len(r.Partition))] {
		hides := !listed.MayHaveNull(i)
		if v := r.Partition[i]; v.Valid {
			bounds := l.types[i].ReadRange(string(s.lower), string(s.upper), true, true)
			hides = s.lower == nil || s.upper == nil || !l.HasDisputedOrder(i) && bounds.Excludes(v.Value)
		}
		if f := &l.spec.Fields[i]; hides && !f.IsVoid() {
			return f.Name
		}
	}
	return ""
}

// partitionType returns the type of a field's values. For a dropped column, it uses the type in the last schema that
// contains the column.
func partitionType(t *iceberg.Table, schema *types.Schema, f *types.PartitionField) (*types.Type, error) {
	source, _, err := t.FieldType(schema, f.SourceIDs[0])
	if err != nil {
		return nil, fmt.Errorf("%w: no schema has the column of partition field %s", ErrUnsupported, f.Name)
	}
	if f.IsVoid() {
		return source, nil
	}
	transform, ok := f.TransformOf(source)
	if !ok {
		return nil, fmt.Errorf("%w: partition field %s has the unknown transform %s", ErrUnsupported, f.Name, f.Transform)
	}
	return transform.Result(), nil
}

// partitionSchema returns the Avro field of a partition field. It escapes the characters that Avro forbids in names.
func partitionSchema(f *types.PartitionField, avro string) string {
	var name strings.Builder
	for i, r := range f.Name {
		switch digit := r >= '0' && r <= '9'; {
		case r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || digit && i > 0:
			name.WriteRune(r)
		case digit:
			name.WriteString("_" + string(r))
		default:
			fmt.Fprintf(&name, "_x%X", r)
		}
	}
	field := optionalField(name.String(), f.FieldID, avro)
	if name.String() == f.Name {
		return field
	}
	original, _ := json.Marshal(f.Name) //nolint:errchkjson // a string
	return strings.TrimSuffix(field, "}") + `,"iceberg-field-name":` + string(original) + "}"
}

func requiredField(name string, id int, avro string) string {
	return fmt.Sprintf(`{"name":"%s","type":%s,"field-id":%d}`, name, avro, id)
}

func optionalField(name string, id int, avro string) string {
	return fmt.Sprintf(`{"name":"%s","type":["null",%s],"default":null,"field-id":%d}`, name, avro, id)
}

// mapField returns the Avro field for a map that is keyed by column id. The map's keys have the field id in the parameter key, and its
// values have the field id key+1.
func mapField(name string, id, key int, value string) string {
	return optionalField(name, id, fmt.Sprintf(`{"type":"array","logicalType":"map","items":{"type":"record","name":"k%d_v%d","fields":[%s,%s]}}`,
		key, key+1, requiredField("key", key, `"int"`), requiredField("value", key+1, value)))
}

// entrySchema returns the Avro schema of a manifest. Record.append writes the fields in this order.
func entrySchema(version int, partition string) string {
	const integer, long, text, raw = `"int"`, `"long"`, `"string"`, `"bytes"`
	file := []string{
		requiredField("file_path", 100, text), requiredField("file_format", 101, text),
		requiredField("partition", 102, `{"type":"record","name":"r102","fields":[`+partition+`]}`),
		requiredField("record_count", 103, long), requiredField("file_size_in_bytes", 104, long),
	}
	stats := []string{
		mapField("column_sizes", 108, 117, long), mapField("value_counts", 109, 119, long),
		mapField("null_value_counts", 110, 121, long), mapField("nan_value_counts", 137, 138, long),
		mapField("lower_bounds", 125, 126, raw), mapField("upper_bounds", 128, 129, raw),
		optionalField("key_metadata", 131, raw),
		optionalField("split_offsets", 132, `{"type":"array","items":"long","element-id":133}`),
	}
	status, sortOrder := requiredField("status", 0, integer), optionalField("sort_order_id", 140, integer)
	if version == 1 {
		file = slices.Concat(file, []string{requiredField("block_size_in_bytes", 105, long)}, stats, []string{sortOrder})
		return entryRecord(file, status, requiredField("snapshot_id", 1, long))
	}
	file = slices.Concat([]string{requiredField("content", 134, integer)}, file, stats, []string{
		optionalField("equality_ids", 135, `{"type":"array","items":"int","element-id":136}`), sortOrder, optionalField("referenced_data_file", 143, text),
	})
	if version > 2 {
		file = append(file, optionalField("first_row_id", 142, long), optionalField("content_offset", 144, long),
			optionalField("content_size_in_bytes", 145, long))
	}
	return entryRecord(file, status, optionalField("snapshot_id", 1, long), optionalField("sequence_number", 3, long), optionalField("file_sequence_number", 4, long))
}

// entryRecord returns the Avro schema of a manifest entry: the fields in entry, followed by a data_file record with the
// fields in file.
func entryRecord(file []string, entry ...string) string {
	entry = append(entry, requiredField("data_file", 2, `{"type":"record","name":"r2","fields":[`+strings.Join(file, ",")+`]}`))
	return `{"type":"record","name":"manifest_entry","fields":[` + strings.Join(entry, ",") + `]}`
}
