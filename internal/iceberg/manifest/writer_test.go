package manifest_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// layoutOf returns the layout of a table that is partitioned by its only column.
func layoutOf(t *testing.T, version int, typ, transform string) (*manifest.Layout, error) {
	t.Helper()
	table, err := iceberg.NewTable(iceberg.Env{NewUUID: func() string { return "6cf6e6ec-8745-44a2-a71a-59c6da2806af" }}, iceberg.CreateSpec{
		Location: "s3://lake/t", Properties: map[string]string{"format-version": fmt.Sprint(version)},
		Schema:        fmt.Appendf(nil, `{"type":"struct","fields":[{"id":1,"name":"c","required":false,"type":%q}]}`, typ),
		PartitionSpec: fmt.Appendf(nil, `{"fields":[{"source-id":1,"field-id":1000,"name":"1 \"é","transform":%q}]}`, transform),
	})
	if err != nil {
		t.Fatal(err)
	}
	return manifest.NewLayout(table, table.PartitionSpecs()[0])
}

// copyOf copies the files of a manifest into a new manifest. It returns the new manifest, and the entry that a
// scan would read from the manifest list.
func copyOf(l *manifest.Layout, version int, body []byte, f manifest.File) ([]byte, manifest.File, error) {
	w := l.NewWriter(f.Deletes, 99, int64(50*(version-1)))
	for r, err := range l.Records(bytes.NewReader(body), &f) {
		if err == nil {
			r.Status = manifest.FileExisting
			err = w.Add(r)
		}
		if err != nil {
			return nil, f, err
		}
	}
	body, listed, err := w.Finish("s3://lake/t/copy.avro")
	if err != nil {
		return nil, f, err
	}
	list, _, err := manifest.ListOf(manifest.ListHeader{Version: version, FirstRowID: 5000}, []manifest.Listed{listed})
	if err != nil {
		return nil, f, err
	}
	for f, err := range manifest.ReadList(bytes.NewReader(list)) {
		return body, f, err
	}
	return nil, f, errors.New("the list is empty")
}

// described returns everything that a scan learns about the files in a manifest.
func described(t *testing.T, body []byte, f manifest.File) (all []any) {
	t.Helper()
	m, err := manifest.Read(bytes.NewReader(body), &f)
	if err != nil {
		t.Fatal(err)
	}
	for i := range m.Len() {
		for n := manifest.SnapshotID; n < manifest.Partition; n++ {
			all = append(all, m.Number(n, i))
		}
		for text := manifest.Path; text <= manifest.EqualityIDs; text++ {
			all = append(all, fmt.Sprint(m.Text(text, i)))
		}
		all = append(all, m.Number(manifest.Content, i), fmt.Sprint(m.PartitionValue(0, int(m.Number(manifest.Partition, i)))))
		for id := range 10 {
			if c := m.Column(id); c != nil {
				all = append(all, id, fmt.Sprint(m.Bounds(c, i)))
				for n := manifest.ColumnSize; n <= manifest.NaNCount; n++ {
					all = append(all, m.Count(c, n, i))
				}
			}
		}
	}
	return all
}

func TestCopyKeepsEveryField(t *testing.T) {
	t.Parallel()
	fields := []manifesttest.PartitionField{{ID: 1000, Name: "c", Type: `"string"`}}
	data := manifesttest.DataFile{
		Status: 1, Path: "a", Format: "PARQUET", Partition: []any{"x"}, Records: 10, Size: 11, SplitOffsets: []int64{4, 9}, SortOrder: new(int64(2)),
		Sizes: map[int]int64{1: 2}, Values: map[int]int64{1: 3, 2: 4}, Nulls: map[int]int64{1: 0}, NaNs: map[int]int64{2: 1},
		Lower: map[int][]byte{1: {}}, Upper: map[int][]byte{1: {1}, 3: {2}}, Key: []byte("key"),
	}
	existing, removed, vector, equality := data, data, data, data
	existing.Status, existing.Snapshot, existing.Sequence, existing.FirstRowID, existing.Partition = 0, new(int64(3)), new(int64(2)), new(int64(0)), []any{nil}
	removed.Status = 2
	vector.Content, vector.ReferencedFile, vector.ContentOffset, vector.ContentLength = 1, "a", new(int64(4)), new(int64(40))
	equality.Content, equality.EqualityIDs = 2, []int64{1, 2}
	cases := map[string][]byte{
		"data":    manifesttest.Files(3, fields, []manifesttest.DataFile{data, existing, removed, data}),
		"deletes": manifesttest.Files(3, fields, []manifesttest.DataFile{vector, equality}),
	}
	for _, name := range []string{"pyiceberg_v1_manifest", "pyiceberg_v2_manifest", "fastavro_snappy_manifest"} {
		var err error
		if cases[name], err = os.ReadFile("testdata/" + name + ".avro"); err != nil {
			t.Fatal(err)
		}
	}
	l, _ := layoutOf(t, 3, "string", "identity")
	for name, body := range cases {
		f := manifest.File{SnapshotID: 8, SequenceNumber: 7, FirstRowID: new(int64(100)), Deletes: name == "deletes"}
		copied, listed, err := copyOf(l, 3, body, f)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, want := described(t, copied, listed), described(t, body, f); len(want) == 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the copy has\n%v, want\n%v", name, got, want)
		}
	}
	// Format version 1 has no sequence numbers.
	l, _ = layoutOf(t, 1, "string", "identity")
	old, f := manifesttest.Files(1, fields, []manifesttest.DataFile{data, removed, data}), manifest.File{SnapshotID: 8}
	copied, listed, err := copyOf(l, 1, old, f)
	if err != nil || !reflect.DeepEqual(described(t, copied, listed), described(t, old, f)) {
		t.Errorf("version 1: the copy differs, or has the error %v", err)
	}
	if _, _, err := copyOf(l, 1, old, manifest.File{SequenceNumber: 7}); !errors.Is(err, manifest.ErrUnsupported) {
		t.Errorf("version 1 with a sequence number: got %v", err)
	}
	// Format version 2 has no field for the offset of a deletion vector.
	l, _ = layoutOf(t, 2, "string", "identity")
	if _, _, err := copyOf(l, 2, cases["deletes"], manifest.File{Deletes: true}); !errors.Is(err, manifest.ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}

// Partition values get the column's current type, and the summaries are exact.
func TestCopyConvertsPartitions(t *testing.T) {
	t.Parallel()
	const decimal, uuid = `{"type":"fixed","name":"f","size":2,"logicalType":"decimal","precision":4,"scale":2}`, `{"type":"fixed","name":"f","size":16,"logicalType":"uuid"}`
	low, high := bytes.Repeat([]byte{0x7f}, 16), bytes.Repeat([]byte{0x80}, 16)
	for _, c := range []struct {
		typ, transform, avro string
		values               []any
		lower, upper         string // in hexadecimal
		null, nan            bool
	}{
		{"boolean", "identity", `"boolean"`, []any{true, false}, "00", "01", false, false},
		{"int", "truncate[2]", `"int"`, []any{int32(2), nil, int32(-2)}, "feffffff", "02000000", true, false},
		{"long", "identity", `"int"`, []any{int32(1), int32(-1), int32(0)}, "ffffffffffffffff", "0100000000000000", false, false},
		{"float", "identity", `"float"`, []any{float32(0), float32(math.NaN()), float32(math.Copysign(0, -1))}, "00000080", "00000000", false, true},
		{"double", "identity", `"float"`, []any{float32(1.5), float32(math.Inf(-1))}, "000000000000f0ff", "000000000000f83f", false, false},
		{"decimal(20, 2)", "identity", decimal, []any{[]byte{0, 0x80}, []byte{0xff, 0x80}}, "80", "0080", false, false},
		{"timestamp", "day", `"int"`, []any{int32(3)}, "03000000", "03000000", false, false},
		{"time", "identity", `"long"`, []any{int64(3)}, "0300000000000000", "0300000000000000", false, false},
		{"timestamptz", "identity", `{"type":"long","logicalType":"timestamp-millis"}`, []any{int64(1)}, "e803000000000000", "e803000000000000", false, false},
		{"timestamp_ns", "identity", `"long"`, []any{int64(1)}, "0100000000000000", "0100000000000000", false, false},
		{"string", "identity", `"string"`, []any{"é", "", "z"}, "", "c3a9", false, false},
		{"binary", "truncate[1]", `"bytes"`, []any{"\x80", "\x7f"}, "7f", "80", false, false},
		{"uuid", "identity", uuid, []any{high, low}, fmt.Sprintf("%x", low), fmt.Sprintf("%x", high), false, false},
		{"fixed[2]", "bucket[4]", `"int"`, []any{int32(3)}, "03000000", "03000000", false, false},
	} {
		var files []manifesttest.DataFile
		for _, v := range c.values {
			files = append(files, manifesttest.DataFile{Status: 1, Path: "a", Format: "PARQUET", Partition: []any{v}})
		}
		l, err := layoutOf(t, 3, c.typ, c.transform)
		if err != nil {
			t.Fatal(err)
		}
		_, f, err := copyOf(l, 3, manifesttest.Files(2, []manifesttest.PartitionField{{Name: "c", Type: c.avro}}, files), manifest.File{})
		if err != nil {
			t.Fatalf("%s: %v", c.typ, err)
		}
		if s := f.Partitions[0]; s.Lower == nil || fmt.Sprintf("%x %x", s.Lower, s.Upper) != c.lower+" "+c.upper || s.HasNull != c.null || s.HasNaN != c.nan {
			t.Errorf("%s: the summary is %+v", c.typ, s)
		}
	}
}

func TestCopyRefusesPartitionsInDoubt(t *testing.T) {
	t.Parallel()
	if _, err := layoutOf(t, 2, "fixed[2]", "identity"); !errors.Is(err, manifest.ErrUnsupported) {
		t.Errorf("fixed: got %v", err)
	}
	l, _ := layoutOf(t, 2, "decimal(2, 0)", "identity")
	for name, c := range map[string]struct {
		field manifesttest.PartitionField
		value any
	}{
		"another type":    {manifesttest.PartitionField{ID: 1000, Type: `"string"`}, "1"},
		"too many digits": {manifesttest.PartitionField{ID: 1000, Type: `"bytes"`}, "\x01\x00"},
		"another field":   {manifesttest.PartitionField{ID: 1001, Type: `"bytes"`}, "\x01"},
		"missing field":   {manifesttest.PartitionField{ID: 1001, Type: `"bytes"`}, nil},
	} {
		body := manifesttest.Files(2, []manifesttest.PartitionField{c.field}, []manifesttest.DataFile{{Status: 1, Path: "a", Format: "PARQUET", Partition: []any{c.value}}})
		if _, _, err := copyOf(l, 2, body, manifest.File{}); !errors.Is(err, manifest.ErrUnsupported) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCopyOfList(t *testing.T) {
	t.Parallel()
	entries := func(body []byte) (files []manifest.File) {
		for f, err := range manifest.ReadList(bytes.NewReader(body)) {
			if files = append(files, f); err != nil {
				t.Fatal(err)
			}
		}
		return files
	}
	for name, version := range map[string]int{"pyiceberg_v1": 2, "pyiceberg_v2": 2, "duckdb_v2": 2, "duckdb_v3": 3, "fastavro_null": 0} {
		body, err := os.ReadFile("testdata/" + name + "_list.avro")
		if err != nil {
			t.Fatal(err)
		}
		list, err := manifest.ReadListed(bytes.NewReader(body))
		if encrypted := version == 0; encrypted || err != nil {
			if !encrypted || !errors.Is(err, manifest.ErrUnsupported) {
				t.Errorf("%s: got %v", name, err)
			}
			continue
		}
		copied, rowIDs, err := manifest.ListOf(manifest.ListHeader{Version: version}, list)
		if err != nil || rowIDs != 0 || !slices.EqualFunc(entries(copied), entries(body), func(a, b manifest.File) bool { return reflect.DeepEqual(a, b) }) {
			t.Errorf("%s: the copy takes %d row ids and has the error %v", name, rowIDs, err)
		}
	}
}
