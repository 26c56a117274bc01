package manifest_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

func read(t interface{ Fatal(...any) }, raw []byte, f manifest.File) *manifest.Manifest {
	m, err := manifest.Read(bytes.NewReader(raw), &f)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func long(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func ref[T any](v T) *T { return &v }

func TestFilesOfOtherWriters(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"pyiceberg_v1_manifest.avro", "pyiceberg_v2_manifest.avro", "fastavro_null_manifest.avro",
		"fastavro_deflate_manifest.avro", "fastavro_snappy_manifest.avro", "fastavro_zstandard_manifest.avro",
	} {
		m := read(t, sample(t, name), manifest.File{SnapshotID: 7, SequenceNumber: 3})
		if m.Len() != 3 || m.Bytes() < 500 || m.Bytes() > 5000 {
			t.Errorf("%s has %d files and %d bytes", name, m.Len(), m.Bytes())
		}
		field := m.PartitionField(1000, 0)
		for i, want := range []string{"a", "b", "c%2F d"} {
			value, _ := m.PartitionValue(field, int(m.Number(manifest.Partition, i)))
			path, _ := m.Text(manifest.Path, i)
			format, _ := m.Text(manifest.Format, i)
			if value != want || !strings.Contains(path, "/data/cat="+want[:1]) || format != "PARQUET" {
				t.Errorf("%s: file %d is %s of partition %q in %s", name, i, format, value, path)
			}
			if m.Number(manifest.Records, i) != 1 || m.Number(manifest.SequenceNumber, i) < 0 || m.Number(manifest.Added, i) != 1 || m.Number(manifest.SnapshotID, i) <= 0 {
				t.Errorf("%s: file %d has %d rows, sequence number %d", name, i, m.Number(manifest.Records, i), m.Number(manifest.SequenceNumber, i))
			}
			c := m.Column(1)
			if c == nil {
				t.Fatalf("%s has no statistics", name)
			}
			lower, upper, ok, okToo := m.Bounds(c, i)
			if !ok || !okToo || lower != upper || m.Count(c, manifest.ValueCount, i) != 1 || m.Count(c, manifest.NullCount, i) != 0 {
				t.Errorf("%s: file %d has bounds %q and %q, %d values", name, i, lower, upper, m.Count(c, manifest.ValueCount, i))
			}
		}
	}
	if m := read(t, sample(t, "pyiceberg_v2_removed.avro"), manifest.File{}); m.Len() != 0 {
		t.Errorf("a removed file is still there")
	}
}

func TestSummariesOfOtherWriters(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pyiceberg_v1_list.avro", "pyiceberg_v2_list.avro", "fastavro_null_list.avro"} {
		files, err := collect(manifest.ReadList(bytes.NewReader(sample(t, name))))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if f.SnapshotID == 0 || f.AddedFiles < 1 || f.ExistingFiles != 0 || len(f.Partitions) != 1 || f.FirstRowID != nil {
				t.Fatalf("%s: %+v", name, f)
			}
			if p := f.Partitions[0]; p.HasNull || p.HasNaN || p.Lower == nil || p.Upper == nil {
				t.Errorf("%s: %+v", name, p)
			}
		}
	}
}

func TestInheritedValues(t *testing.T) {
	t.Parallel()
	raw := manifesttest.Files(3, nil, []manifesttest.DataFile{
		{Status: 1, Path: "a", Records: 10},
		{Status: 2, Path: "removed", Records: 100},
		{Status: 0, Path: "b", Records: 5, Snapshot: ref(int64(2)), Sequence: ref(int64(1)), FirstRowID: ref(int64(7))},
		{Status: 1, Path: "c", Records: 1},
	})
	list := manifest.File{SpecID: 4, SnapshotID: 9, SequenceNumber: 8, FirstRowID: ref(int64(1000))}
	numbers := func(m *manifest.Manifest, n manifest.Number) (all []int64) {
		for i := range m.Len() {
			all = append(all, m.Number(n, i))
		}
		return all
	}
	m := read(t, raw, list)
	for n, want := range map[manifest.Number][]int64{
		manifest.SnapshotID: {9, 2, 9}, manifest.SequenceNumber: {8, 1, 8}, manifest.FirstRowID: {1000, 7, 1010}, manifest.Added: {1, 0, 1},
	} {
		if diff := cmp.Diff(want, numbers(m, n)); diff != "" {
			t.Errorf("number %d: %s", n, diff)
		}
	}
	if m.SpecID != 4 {
		t.Errorf("spec %d", m.SpecID)
	}
	list.FirstRowID = nil
	if got := numbers(read(t, raw, list), manifest.FirstRowID); got[0] != -1 || got[1] != -1 {
		t.Errorf("row ids of a manifest without any: %v", got)
	}
	// Manifests of version 1 have no sequence numbers.
	old := manifesttest.Files(1, nil, []manifesttest.DataFile{{Status: 0, Path: "a"}, {Status: 1, Path: "b"}})
	if got := numbers(read(t, old, manifest.Embedded("m", 5)), manifest.SequenceNumber); got[0] != 0 || got[1] != 0 {
		t.Errorf("sequence numbers in version 1: %v", got)
	}
	if _, err := manifest.Read(bytes.NewReader(old), &list); !errors.Is(err, manifest.ErrMalformed) {
		t.Errorf("an existing file without sequence number: %v", err)
	}
}

// Whatever a manifest has, its columns return it.
func TestColumnsKeepEachValue(t *testing.T) {
	t.Parallel()
	fields := []manifesttest.PartitionField{{ID: 1000, Name: "a", Type: `"string"`}, {Name: "b", Type: `"int"`}}
	numberOf := rapid.OneOf(rapid.Int64Range(0, 3), rapid.Int64Range(0, 1<<20), rapid.Int64Min(0))
	counts := rapid.MapOfN(rapid.IntRange(1, 6), numberOf, 0, 5)
	bounds := rapid.MapOfN(rapid.IntRange(1, 6), rapid.SliceOfN(rapid.Byte(), 0, 9), 0, 5)
	rapid.Check(t, func(t *rapid.T) {
		files := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) manifesttest.DataFile {
			return manifesttest.DataFile{
				Status: 1, Path: "s3://b/" + rapid.StringN(0, 3, -1).Draw(t, "path") + "/x", Format: "PARQUET",
				Partition: []any{rapid.SampledFrom([]any{nil, "", "x", "y"}).Draw(t, "a"), rapid.SampledFrom([]any{nil, int32(1), int32(-2)}).Draw(t, "b")},
				Records:   numberOf.Draw(t, "records"), Size: numberOf.Draw(t, "size"), Sequence: ref(numberOf.Draw(t, "sequence")),
				Sizes: counts.Draw(t, "sizes"), Values: counts.Draw(t, "values"), Nulls: counts.Draw(t, "nulls"), NaNs: counts.Draw(t, "nans"),
				Lower: bounds.Draw(t, "lower"), Upper: bounds.Draw(t, "upper"), Key: rapid.SampledFrom([][]byte{nil, {}, {1, 2}}).Draw(t, "key"),
				SplitOffsets: rapid.SampledFrom([][]int64{nil, {4}, {4, 1 << 40}}).Draw(t, "offsets"),
			}
		}), 0, 12).Draw(t, "files")
		m := read(t, manifesttest.Files(2, fields, files), manifest.File{})
		if m.Len() != len(files) {
			t.Fatalf("%d files, want %d", m.Len(), len(files))
		}
		for i, f := range files {
			path, _ := m.Text(manifest.Path, i)
			key, hasKey := m.Text(manifest.KeyMetadata, i)
			if path != f.Path || hasKey != (f.Key != nil) || key != string(f.Key) || cmp.Diff(f.SplitOffsets, m.List(manifest.SplitOffsets, i)) != "" {
				t.Fatalf("file %d: %q %q %v", i, path, key, m.List(manifest.SplitOffsets, i))
			}
			for n, want := range map[manifest.Number]int64{manifest.Records: f.Records, manifest.Size: f.Size, manifest.SequenceNumber: *f.Sequence, manifest.SortOrderID: -1} {
				if got := m.Number(n, i); got != want {
					t.Fatalf("file %d: number %d is %d, want %d", i, n, got, want)
				}
			}
			partition := int(m.Number(manifest.Partition, i))
			a, hasA := m.PartitionValue(m.PartitionField(1000, 0), partition)
			b, hasB := m.PartitionValue(m.PartitionField(1001, 1), partition)
			if hasA != (f.Partition[0] != nil) || hasA && a != f.Partition[0].(string) || hasB != (f.Partition[1] != nil) ||
				hasB && int32(binary.LittleEndian.Uint32([]byte(b))) != f.Partition[1].(int32) {
				t.Fatalf("file %d: partition %q %q, want %v", i, a, b, f.Partition)
			}
			for id := 1; id <= 6; id++ {
				checkStats(t, m, i, id, &f)
			}
		}
	})
}

func checkStats(t *rapid.T, m *manifest.Manifest, i, id int, f *manifesttest.DataFile) {
	c := m.Column(id)
	all := []map[int]int64{f.Sizes, f.Values, f.Nulls, f.NaNs}
	for n, counts := range all {
		want, ok := counts[id]
		if !ok {
			want = -1
		}
		if c == nil && ok || c != nil && m.Count(c, manifest.Count(n), i) != want {
			t.Fatalf("file %d: count %d of column %d is wrong", i, n, id)
		}
	}
	if c == nil {
		return
	}
	lower, upper, hasLower, hasUpper := m.Bounds(c, i)
	wantLower, wantHasLower := f.Lower[id]
	wantUpper, wantHasUpper := f.Upper[id]
	if hasLower != wantHasLower || hasUpper != wantHasUpper || lower != string(wantLower) || upper != string(wantUpper) {
		t.Fatalf("file %d: bounds of column %d are %q and %q", i, id, lower, upper)
	}
}

func TestManifestsThatCostTooMuch(t *testing.T) {
	t.Parallel()
	files := make([]manifesttest.DataFile, 3000)
	for i := range files {
		files[i] = manifesttest.DataFile{Status: 1, Path: "a", Values: map[int]int64{}}
		for k := range 30 {
			files[i].Values[i*30+k] = 1
		}
	}
	_, err := manifest.Read(bytes.NewReader(manifesttest.Files(2, nil, files)), &manifest.File{})
	if !errors.Is(err, manifest.ErrMalformed) || !strings.Contains(err.Error(), "memory") {
		t.Errorf("90,000 columns with one value each: %v", err)
	}

}

func TestMalformedManifests(t *testing.T) {
	t.Parallel()
	const path = `{"name":"file_path","type":"string"}`
	entry := func(fields string) string {
		return `{"type":"record","name":"e","fields":[{"name":"status","type":"int"},{"name":"data_file","type":{"type":"record","name":"f","fields":[` + fields + `]}}]}`
	}
	for name, tc := range map[string]struct {
		schema string
		body   []byte
	}{
		"status 3":            {entry(path), []byte{6, 2, 'x'}},
		"status null":         {strings.Replace(entry(path), `"int"`, `["null","int"]`, 1), []byte{0, 2, 'x'}},
		"no path":             {entry(`{"name":"record_count","type":"long"}`), []byte{2, 2}},
		"path twice":          {entry(path + "," + path), []byte{2, 2, 'x', 2, 'y'}},
		"partition is no one": {entry(`{"name":"partition","type":"string"},` + path), []byte{2, 2, 'x', 2, 'y'}},
		"partition of lists":  {entry(`{"name":"partition","type":{"type":"record","name":"p","fields":[{"name":"x","type":{"type":"array","items":"int"}}]}},` + path), []byte{2, 0, 2, 'y'}},
		"counts are a number": {entry(path + `,{"name":"value_counts","type":"long"}`), []byte{2, 2, 'x', 2}},
		"counts without keys": {entry(path + `,{"name":"value_counts","type":{"type":"array","items":"long"}}`), []byte{2, 2, 'x', 2, 2, 0}},
	} {
		raw := file(tc.schema, "null", block(1, int64(len(tc.body)), tc.body))
		if m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{}); !errors.Is(err, manifest.ErrMalformed) {
			t.Errorf("%s: %v, %v", name, m, err)
		}
	}
}

func FuzzReadFiles(f *testing.F) {
	f.Add(sample(f, "pyiceberg_v1_manifest.avro"))
	f.Add(sample(f, "pyiceberg_v2_manifest.avro"))
	f.Add(manifesttest.Files(3, []manifesttest.PartitionField{{ID: 1000, Name: "p", Type: `"long"`}}, []manifesttest.DataFile{
		{Status: 1, Path: "a", Partition: []any{int64(1)}, Values: map[int]int64{1: 2}, Lower: map[int][]byte{1: long(3)}, EqualityIDs: []int64{1}},
		{Status: 1, Path: "b", Partition: []any{nil}, Nulls: map[int]int64{2: 2}, SplitOffsets: []int64{4, 5}},
	}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{SequenceNumber: 1, FirstRowID: ref(int64(5))})
		if err != nil {
			if !errors.Is(err, manifest.ErrMalformed) && !errors.Is(err, manifest.ErrUnsupported) {
				t.Fatalf("an error of no class: %v", err)
			}
			return
		}
		for i := range m.Len() {
			for n := manifest.Content; n <= manifest.Partition; n++ {
				m.Number(n, i)
			}
			for n := manifest.Path; n <= manifest.EqualityIDs; n++ {
				m.Text(n, i)
			}
			m.List(manifest.SplitOffsets, i)
			for id := range 5 {
				if c := m.Column(id); c != nil {
					m.Bounds(c, i)
					m.Count(c, manifest.NullCount, i)
				}
				if k := m.PartitionField(1000, id); k >= 0 {
					m.PartitionValue(k, int(m.Number(manifest.Partition, i)))
				}
			}
		}
	})
}

func BenchmarkRead(b *testing.B) {
	files := make([]manifesttest.DataFile, 100)
	for i := range files {
		f := manifesttest.DataFile{
			Status: 1, Path: fmt.Sprintf("s3://bucket/warehouse/db/events/data/day=2026-01-%02d/00000-%d-5f3a9c1e-0001.parquet", i%28, i), Format: "PARQUET",
			Partition: []any{int32(i / 10)}, Records: int64(100_000 + i*37), Size: int64(50_000_000 + i*7919),
			Sizes: map[int]int64{}, Values: map[int]int64{}, Nulls: map[int]int64{}, Lower: map[int][]byte{}, Upper: map[int][]byte{}, SplitOffsets: []int64{4},
		}
		for id := 1; id <= 20; id++ {
			f.Sizes[id], f.Values[id], f.Nulls[id] = int64(1_000_000+i*id*31), f.Records, int64(id%2)*int64(i)
			f.Lower[id], f.Upper[id] = long(int64(i*id)), long(int64(1_000_000+i*id*3))
		}
		files[i] = f
	}
	raw := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "day", Type: `"int"`}}, files)
	b.SetBytes(int64(len(raw)))
	b.ReportAllocs()
	size := 0
	for b.Loop() {
		size = read(b, raw, manifest.File{}).Bytes()
	}
	b.ReportMetric(float64(size)/float64(len(files)), "cached-B/file")
}

// TestFixedPartition reads partition values of a fixed type, as Avro encodes them and as Iceberg's Java
// library does, with their length.
func TestFixedPartition(t *testing.T) {
	t.Parallel()
	fields := []manifesttest.PartitionField{{ID: 1000, Name: "hash", Type: `{"type":"fixed","name":"hash","size":4}`}}
	for _, value := range []any{[]byte("abcd"), "abcd"} {
		m := read(t, manifesttest.Files(2, fields, []manifesttest.DataFile{
			{Path: "a", Format: "PARQUET", Partition: []any{value}}, {Path: "b", Format: "PARQUET", Partition: []any{nil}},
		}), manifest.File{})
		if got, _ := m.PartitionValue(0, 0); m.Len() != 2 || got != "abcd" {
			t.Errorf("%d files, the first in partition %q", m.Len(), got)
		}
	}
}

// General Avro writers make each type a union with null, and some compress with bzip2.
func TestEachTypeMayBeNull(t *testing.T) {
	t.Parallel()
	optional := func(typ string) string { return `["null",` + typ + `]` }
	field := func(name, typ string) string { return `{"name":"` + name + `","type":` + optional(typ) + `}` }
	record := func(name string, fields ...string) string {
		return `{"type":"record","name":"` + name + `","fields":[` + strings.Join(fields, ",") + `]}`
	}
	counts := `{"type":"array","items":` + optional(record("pair", field("key", `"int"`), field("value", `"long"`))) + `}`
	schema := optional(record("entry", field("status", `"int"`),
		field("data_file", record("file", field("file_path", `"string"`), field("partition", record("partition")), field("value_counts", counts)))))
	// The file "f" has a null partition, and the counts [null, {1: 5}].
	for codec, text := range map[string]string{
		"null":  "0202020202026600020400020202020a00",
		"bzip2": "425a683931415926535943f406a4000004410054100100200030cd0094f51ea6f50438a2f8bb9229c284821fa03520",
	} {
		body, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		m := read(t, file(schema, codec, block(1, int64(len(body)), body)), manifest.File{})
		if path, _ := m.Text(manifest.Path, 0); m.Len() != 1 || path != "f" || m.Count(m.Column(1), manifest.ValueCount, 0) != 5 {
			t.Errorf("%s: %d files, the first is %q", codec, m.Len(), path)
		}
	}
}
