package scan_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func column(id int, name, typ string) string {
	return fmt.Sprintf(`{"id":%d,"name":%q,"required":false,"type":%q}`, id, name, typ)
}

// partitioned returns a table whose spec 1 has a transform of column 1. Its snapshot has the first schema.
func partitioned(t *testing.T, transform string, schemas ...string) *iceberg.Table {
	t.Helper()
	return parse(t, tableDocument(schemas, byDay[0], fmt.Sprintf(`{"spec-id":1,"fields":[{"source-id":1,"field-id":1000,"name":"p","transform":%q}]}`, transform)))
}

// plannedPartitions plans a scan of a manifest that has one file for each given partition value. The files have no statistics. It
// returns the partitions of the tasks, or "refused".
func plannedPartitions(t *testing.T, table *iceberg.Table, r scan.Request, avro string, values ...any) string {
	t.Helper()
	var files []manifesttest.DataFile
	for _, v := range values {
		files = append(files, manifesttest.DataFile{Status: 1, Path: "f", Format: "PARQUET", Records: 1, Partition: []any{v}})
	}
	raw := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "p", Type: avro}}, files)
	m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{SpecID: 1, SequenceNumber: 1})
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	s, err := scan.New(table, r)
	if err == nil {
		for task, failed := range s.Files(m, nil) {
			out, err = append(out, strings.Trim(string(task.File.Partition), `["]`)), failed
		}
	}
	if errors.Is(err, formaterr.ErrUnsupported) {
		return "refused"
	} else if err != nil {
		t.Fatal(err)
	}
	return strings.Join(out, " ")
}

func TestSelectedPartitions(t *testing.T) {
	t.Parallel()
	numbers := []any{math.Inf(-1), math.Copysign(0, -1), 0.0, 1.5, math.NaN(), nil}
	around := []any{int32(-2), int32(-1), int32(0), int32(1)}
	cents := []any{[]byte{0xFF}, []byte{0}, []byte{1}}
	const cent, bucket = `{"type":"fixed","name":"d","size":1,"logicalType":"decimal","scale":2}`, `{"type":"transform","transform":"bucket[4]","term":"c"}`
	for _, tc := range []struct {
		typ, transform, avro string
		values               []any
		op, term, literal    string
		want, java           string // java is "" if it is the same
	}{
		{"double", "identity", `"double"`, numbers, "lt", `"c"`, `0.0`, "-1e999", "-1e999 -0.0"},
		{"double", "identity", `"double"`, numbers, "eq", `"c"`, `0.0`, "-0.0 0.0", "0.0"},
		{"double", "identity", `"double"`, numbers, "not-eq", `"c"`, `0.0`, "-1e999 1.5 NaN null", "-1e999 -0.0 1.5 NaN null"},
		{"double", "identity", `"double"`, numbers, "gt", `"c"`, `0.0`, "1.5", "1.5 NaN"},
		{"double", "identity", `"double"`, numbers, "lt-eq", `"c"`, `"-Infinity"`, "-1e999", ""},
		{"date", "day", `"int"`, around, "eq", `"c"`, `-1`, "1969-12-31", ""},
		{"date", "year", `"int"`, around, "lt", `"c"`, `0`, "-2 -1", ""},
		{"timestamp", "hour", `"int"`, around, "eq", `"c"`, `-1`, "-1", ""},
		{"timestamp", "hour", `"int"`, around, "eq", `{"type":"transform","transform":"day","term":"c"}`, `0`, "0 1", ""},
		{"timestamp", "identity", `"long"`, []any{int64(0), int64(1)}, "lt", `"c"`, `"1970-01-01T00:00:00.000000001"`, "1970-01-01T00:00:00", ""},
		{"decimal(2, 2)", "identity", cent, cents, "lt", `"c"`, `"-0.005"`, "-0.01", ""},
		{"decimal(2, 2)", "identity", cent, cents, "gt-eq", `"c"`, `"0.005"`, "0.01", ""},
		{"decimal(2, 2)", "identity", cent, cents, "eq", `"c"`, `"0.005"`, "", ""},
		{"long", "bucket[4]", `"int"`, []any{int32(1), int32(2), nil}, "eq", bucket, `2`, "2", ""},
		{"long", "identity", `"long"`, []any{int64(3), int64(34), int64(0)}, "eq", bucket, `3`, "3 34", ""},
		{"int", "truncate[10]", `"int"`, []any{int32(10), int32(math.MaxInt32 - 1)}, "gt-eq", `"c"`, `10`, "10", ""},
	} {
		table := partitioned(t, tc.transform, column(1, "c", tc.typ))
		filter := fmt.Sprintf(`{"type":%q,"term":%s,"value":%s}`, tc.op, tc.term, tc.literal)
		for _, java := range []bool{false, true} {
			if java && tc.java != "" {
				tc.want = tc.java
			}
			if got := plannedPartitions(t, table, scan.Request{Filter: []byte(filter), Java: java}, tc.avro, tc.values...); got != tc.want {
				t.Errorf("%s of %s, %s, Java %v: %q, want %q", tc.transform, tc.typ, filter, java, got, tc.want)
			}
		}
	}
}

// For Java, a file in a NaN partition matches c > 1, whatever the file's statistics say. If the plan omitted the file, a DELETE in Spark would
// leave the file's rows in the table.
func TestPartitionOfNaNDecidesBeforeStatistics(t *testing.T) {
	t.Parallel()
	raw := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "p", Type: `"double"`}}, []manifesttest.DataFile{{
		Status: 1, Path: "f", Format: "PARQUET", Records: 1, Partition: []any{math.NaN()}, Values: map[int]int64{1: 1}, NaNs: map[int]int64{1: 1},
	}})
	m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{SpecID: 1, SequenceNumber: 1})
	if err != nil {
		t.Fatal(err)
	}
	for op, want := range map[string]int{"gt": 1, "lt": 0} {
		got, r := 0, scan.Request{Filter: []byte(`{"type":"` + op + `","term":"c","value":1}`), Java: true}
		for _, err := range newScan(t, partitioned(t, "identity", column(1, "c", "double")), r).Files(m, nil) {
			if got++; err != nil {
				t.Fatal(err)
			}
		}
		if got != want {
			t.Errorf("%s: %d files, want %d", op, got, want)
		}
	}
}

// In Spark, NaN matches c > 1. The plan must contain the same files that Spark's own planner would select.
func TestNaNIsGreatestForJava(t *testing.T) {
	t.Parallel()
	table := parse(t, tableDocument([]string{column(1, "c", "double") + "," + column(2, "day", "date")}, byDay...))
	m := readFiles(t, 1, manifesttest.DataFile{Path: "f", Partition: []any{int32(0)}, Values: map[int]int64{1: 1}, NaNs: map[int]int64{1: 1}})
	const greater = `{"type":"gt","term":"c","value":1}`
	for filter, want := range map[string]int{greater: 0, `{"type":"or","left":` + greater + `,"right":{"type":"eq","term":"day","value":5}}`: 1} {
		got := 0
		for _, err := range newScan(t, table, scan.Request{Filter: []byte(filter), Java: true}).Files(m, nil) {
			if got++; err != nil {
				t.Fatal(err)
			}
		}
		if got != want {
			t.Errorf("%s: %d files, want %d", filter, got, want)
		}
	}
}

func TestPartitionValueIsTrueOrAnError(t *testing.T) {
	t.Parallel()
	const id = "0f8fad5b-d9cb-469f-a165-70867728950e"
	logical := func(typ, name string) string { return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, typ, name) }
	for _, tc := range []struct {
		typ, transform, avro string
		value                any
		want                 string
	}{
		{"uuid", "identity", logical("string", "uuid"), id, id},
		{"uuid", "identity", `"string"`, "sixteen letters.", "refused"},
		{"timestamp", "identity", logical("long", "timestamp-millis"), int64(-1), "1969-12-31T23:59:59.999"},
		{"timestamp_ns", "identity", logical("long", "local-timestamp-micros"), int64(1), "1970-01-01T00:00:00.000001"},
		{"timestamp", "identity", logical("long", "timestamp-nanos"), int64(1), "refused"},
		{"timestamp", "identity", logical("int", "date"), int32(1), "1970-01-02T00:00:00"},
		{"timestamp", "day", logical("long", "timestamp-micros"), int64(1), "refused"},
		{"time", "identity", logical("int", "time-millis"), int32(1500), "00:00:01.5"},
		{"int", "identity", `"string"`, "1234", "refused"},
		{"int", "identity", `"long"`, int64(1 << 40), "refused"},
		{"long", "identity", `"double"`, 1.0, "refused"},
		{"double", "identity", `"long"`, int64(1), "refused"},
		{"float", "identity", `"double"`, 0.1, "refused"},
		{"string", "identity", `"int"`, int32(65), "refused"},
		{"string", "identity", `{"type":"enum","name":"e","symbols":["eu"]}`, int32(0), "refused"},
		{"string", "identity", `"bytes"`, "\xFF", "refused"},
		{"decimal(9, 2)", "identity", `{"type":"bytes","logicalType":"decimal","scale":2}`, "\x01", "0.01"},
		{"decimal(9, 2)", "identity", `{"type":"bytes","logicalType":"decimal","scale":3}`, "\x01", "refused"},
		{"int", "later[1]", `"int"`, int32(1), "refused"},
		{"int", "void", `"int"`, nil, "null"},
	} {
		if got := plannedPartitions(t, partitioned(t, tc.transform, column(1, "c", tc.typ)), scan.Request{}, tc.avro, tc.value); got != tc.want {
			t.Errorf("%s of %s, %v as %s: %s, want %s", tc.transform, tc.typ, tc.value, tc.avro, got, tc.want)
		}
	}
	// The manifest lacks the field.
	m, err := manifest.Read(bytes.NewReader(manifesttest.Files(2, nil, []manifesttest.DataFile{{Status: 1, Path: "f"}})), &manifest.File{SpecID: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, err = range newScan(t, partitioned(t, "identity", column(1, "c", "int")), scan.Request{}).Files(m, nil) {
		break
	}
	if !errors.Is(err, formaterr.ErrUnsupported) {
		t.Errorf("a missing value: %v", err)
	}
}

func TestPartitionOfADroppedColumn(t *testing.T) {
	t.Parallel()
	before, after := column(1, "c", "int")+","+column(2, "id", "int"), column(2, "id", "int")
	for _, tc := range []struct {
		transform string
		r         scan.Request
		want      string
	}{
		{"identity", scan.Request{UseSnapshotSchema: true}, "7"},
		{"identity", scan.Request{}, "7"},
		{"identity", scan.Request{Java: true, UseSnapshotSchema: true}, "refused"},
		{"identity", scan.Request{Java: true, UseSnapshotSchema: true, Select: []string{"id", "c"}}, "refused"},
		{"identity", scan.Request{Java: true, UseSnapshotSchema: true, Select: []string{"id"}}, "null"}, // the only value that Java can parse
		{"bucket[8]", scan.Request{Java: true, UseSnapshotSchema: true}, "7"},
	} {
		if got := plannedPartitions(t, partitioned(t, tc.transform, before, after), tc.r, `"int"`, int32(7)); got != tc.want {
			t.Errorf("%s, %+v: %s, want %s", tc.transform, tc.r, got, tc.want)
		}
	}
}

// Java asks for the snapshot's schema even if its column names come from a later schema.
func TestNamesOfJavaClients(t *testing.T) {
	t.Parallel()
	first := column(1, "a", "int") + "," + column(2, "b", "int")
	for _, tc := range []struct {
		name, later, term string
		selected          []string
		want              string
	}{
		{"renamed", column(1, "x", "int"), "x", nil, "1"},
		{"renamed, in a DELETE", column(1, "x", "int"), "x", []string{"a", "b"}, "1"},
		{"time travel", column(1, "x", "int"), "a", nil, "1"},
		{"added", first + "," + column(3, "x", "int"), "x", nil, "1 2"},
		{"promoted", column(1, "a", "long"), "a", nil, "1"},
		{"dropped and added", column(1, "a", "int") + "," + column(3, "b", "int"), "b", nil, "1 2"},
		{"swapped", column(1, "b", "int") + "," + column(2, "a", "int"), "b", []string{"a", "b"}, "refused"},
		{"the literal fits only one", column(1, "x", "int") + "," + column(3, "a", "binary"), "a", nil, "1"},
		{"swapped, with a new column", column(1, "b", "int") + "," + column(2, "a", "int") + "," + column(3, "x", "int"), "b", []string{"x", "_file"}, "1"},
	} {
		r := scan.Request{Java: true, UseSnapshotSchema: true, Select: tc.selected, Filter: []byte(`{"type":"eq","term":"` + tc.term + `","value":1}`)}
		if got := plannedPartitions(t, partitioned(t, "identity", first, tc.later), r, `"int"`, int32(1), int32(2)); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
}

// A policy must not expose more rows to a client that asks for an older schema.
func TestPolicyOnAPromotedColumn(t *testing.T) {
	t.Parallel()
	policy := func(op, literal string) scan.Request {
		return scan.Request{UseSnapshotSchema: true, RowFilter: []byte(`{"type":"` + op + `","left":{"type":"reference","id":1},"right":` + literal + `}`)}
	}
	// The float 0.1 is greater than the double 0.1.
	table := partitioned(t, "identity", column(1, "c", "float"), column(1, "c", "double"))
	if got := plannedPartitions(t, table, policy("lt-eq", `0.1`), `"float"`, float32(0), float32(0.1)); got != "0.0" {
		t.Errorf("got %s", got)
	}
	table = partitioned(t, "identity", column(1, "c", "date"), column(1, "c", "timestamp"))
	if _, err := scan.New(table, policy("gt-eq", `"1970-01-01T12:00:00"`)); !errors.Is(err, formaterr.ErrInvalid) {
		t.Errorf("noon as a date: %v", err)
	}
}

// A comparison with a masked column rules out no file. If the column is a partition source, Java would not apply the comparison to
// the rows either, so the scan is refused.
func TestMaskedPartitionForJava(t *testing.T) {
	t.Parallel()
	r := scan.Request{Java: true, Masked: []int{1}, Filter: []byte(`{"type":"is-null","term":"c"}`)}
	if got := plannedPartitions(t, partitioned(t, "bucket[4]", column(1, "c", "int")), r, `"int"`, int32(1)); got != "refused" {
		t.Errorf("got %s", got)
	}
}

func TestSummaryWithoutBounds(t *testing.T) {
	t.Parallel()
	table := partitioned(t, "identity", column(1, "c", "string"))
	for _, summary := range []manifesttest.Summary{{}, {HasNull: true}, {HasNaN: true}, {Lower: []byte{}, Upper: []byte{}}} {
		for f, err := range manifest.ReadList(bytes.NewReader(manifesttest.Listing([]manifesttest.Listed{{Path: "m", SpecID: 1, Added: 1, Partitions: []manifesttest.Summary{summary}}}))) {
			for _, filter := range []string{`{"type":"eq","term":"c","value":"x"}`, `{"type":"is-null","term":"c"}`} {
				if err != nil || !newScan(t, table, scan.Request{Filter: []byte(filter)}).Keep(1, &f) {
					t.Errorf("%+v rules out %s: %v", summary, filter, err)
				}
			}
		}
	}
}
