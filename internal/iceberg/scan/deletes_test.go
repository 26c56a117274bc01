package scan_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

const idAndDay = `{"id":1,"name":"id","required":false,"type":"long"},{"id":2,"name":"day","required":false,"type":"date"}`

func ref[T any](v T) *T { return &v }

func newScan(t rapid.TB, table *iceberg.Table, r scan.Request) *scan.Scan {
	t.Helper()
	r.CaseSensitive = true
	s, err := scan.New(table, r)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// readFiles reads a manifest of files that are partitioned by day.
func readFiles(t testing.TB, spec int, files ...manifesttest.DataFile) *manifest.Manifest {
	t.Helper()
	fields := []manifesttest.PartitionField{{ID: 1000, Name: "day", Type: `"int"`}}[:min(spec, 1)]
	for i := range files {
		files[i].Status = 1
		files[i].Records = 1
		if files[i].Format == "" {
			files[i].Format = "PARQUET"
		}
	}
	m, err := manifest.Read(bytes.NewReader(manifesttest.Files(3, fields, files)), &manifest.File{SpecID: spec})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

var byDay = []string{`{"spec-id":0,"fields":[]}`, `{"spec-id":1,"fields":[{"source-id":2,"field-id":1000,"name":"day","transform":"identity"}]}`}

func TestDeletes(t *testing.T) {
	t.Parallel()
	// The filter must not rule out any delete file: an engine that changes the matching rows also rewrites the other rows of their data files.
	s := newScan(t, parse(t, tableDocument([]string{idAndDay}, byDay...)), scan.Request{Filter: []byte(`{"type":"not-eq","term":"id","value":15}`)})
	one, two := []any{int32(1)}, []any{int32(2)}
	deletes, err := s.Deletes([]*manifest.Manifest{
		readFiles(t, 0,
			manifesttest.DataFile{Path: "everywhere", Content: 2, EqualityIDs: []int64{1}, Sequence: ref(int64(5))},
			manifesttest.DataFile{Path: "positions of spec 0", Content: 1, Sequence: ref(int64(5))},
		),
		readFiles(t, 1,
			manifesttest.DataFile{Path: "equality", Partition: one, Content: 2, EqualityIDs: []int64{1}, Sequence: ref(int64(5))},
			manifesttest.DataFile{Path: "equality 10 to 20", Partition: one, Nulls: map[int]int64{1: 0}, Content: 2, EqualityIDs: []int64{1}, Sequence: ref(int64(9)), Lower: map[int][]byte{1: {10, 0, 0, 0, 0, 0, 0, 0}}, Upper: map[int][]byte{1: {20, 0, 0, 0, 0, 0, 0, 0}}},
			manifesttest.DataFile{Path: "positions", Partition: one, Content: 1, Sequence: ref(int64(5))},
			manifesttest.DataFile{Path: "of a", Partition: one, Content: 1, Sequence: ref(int64(5)), ReferencedFile: "a"},
			manifesttest.DataFile{Path: "of b by bounds", Partition: one, Content: 1, Sequence: ref(int64(5)), Lower: map[int][]byte{2147483546: []byte("b")}, Upper: map[int][]byte{2147483546: []byte("b")}},
			manifesttest.DataFile{Path: "v", Format: "PUFFIN", Partition: one, Content: 1, Sequence: ref(int64(6)), ReferencedFile: "vector", ContentOffset: ref(int64(4)), ContentLength: ref(int64(40))},
		),
	})
	if err != nil {
		t.Fatal(err)
	}
	low := map[int][]byte{1: {1, 0, 0, 0, 0, 0, 0, 0}}
	data := []*manifest.Manifest{
		readFiles(t, 1,
			manifesttest.DataFile{Path: "a", Partition: one, Sequence: ref(int64(4))},
			manifesttest.DataFile{Path: "a", Partition: one, Sequence: ref(int64(5))},
			manifesttest.DataFile{Path: "a", Partition: one, Sequence: ref(int64(6)), Lower: low, Upper: low},
			manifesttest.DataFile{Path: "b", Partition: one, Sequence: ref(int64(5))},
			manifesttest.DataFile{Path: "vector", Partition: one, Sequence: ref(int64(1))},
			manifesttest.DataFile{Path: "c", Partition: two, Sequence: ref(int64(1))},
		),
		readFiles(t, 0, manifesttest.DataFile{Path: "unpartitioned", Sequence: ref(int64(5))}),
	}
	var got []string
	for _, m := range data {
		for task, err := range s.Files(m, deletes) {
			if err != nil {
				t.Fatal(err)
			}
			var paths []string
			for _, f := range task.Deletes {
				paths = append(paths, f.Path)
				if f.Path == "v" && (f.ReferencedFile != "vector" || f.ContentOffset != 4 || f.ContentSize != 40 || f.Format != "puffin" || f.Content != scan.PositionDeletes) {
					t.Errorf("the vector is %+v", f)
				}
				if f.Path == "of b by bounds" && f.ReferencedFile != "b" {
					t.Errorf("the deletes of b refer to %q", f.ReferencedFile)
				}
				if f.Path == "equality" && (f.Content != scan.EqualityDeletes || !slices.Equal(f.EqualityIDs, []int64{1}) || string(f.Partition) != `["1970-01-02"]`) {
					t.Errorf("the equality deletes are %+v", f)
				}
			}
			got = append(got, task.File.Path+": "+strings.Join(paths, ", "))
		}
	}
	want := []string{
		"a: everywhere, equality, equality 10 to 20, positions, of a",
		"a: equality 10 to 20, positions, of a",
		"a: ",
		"b: equality 10 to 20, positions, of b by bounds",
		"vector: everywhere, equality, equality 10 to 20, v",
		"c: everywhere",
		"unpartitioned: positions of spec 0",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestDeletionVectorsThatContradict(t *testing.T) {
	t.Parallel()
	s := newScan(t, parse(t, tableDocument([]string{idAndDay}, byDay...)), scan.Request{})
	vector := manifesttest.DataFile{Path: "v", Format: "PUFFIN", Content: 1, Sequence: ref(int64(2)), ReferencedFile: "a"}
	if _, err := s.Deletes([]*manifest.Manifest{readFiles(t, 0, vector, vector)}); !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), "several deletion vectors") {
		t.Errorf("two vectors: %v", err)
	}
	deletes, err := s.Deletes([]*manifest.Manifest{readFiles(t, 0, vector)})
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range s.Files(readFiles(t, 0, manifesttest.DataFile{Path: "a", Sequence: ref(int64(3))}), deletes) {
		if !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), "older than the file") {
			t.Errorf("an old vector: %v", err)
		}
	}
}

// A task gets every equality delete file that deletes a row of its data file, whether or not that row matches the filter.
func TestNoDeleteIsLost(t *testing.T) {
	t.Parallel()
	needed := 0
	rapid.Check(t, func(t *rapid.T) {
		d := drawTable(t)
		deletes := &drawnTable{old: d.old, now: d.now, names: d.names, specs: d.specs, addedLate: d.addedLate}
		deletes.drawFiles(t)
		for i := range d.files {
			d.files[i].Sequence = ref(int64(rapid.IntRange(1, 3).Draw(t, "sequence")))
		}
		for i := range deletes.files {
			f := &deletes.files[i]
			f.Content, f.Sequence = 2, ref(int64(rapid.IntRange(1, 4).Draw(t, "delete sequence")))
			f.EqualityIDs = rapid.SampledFrom([][]int64{{1}, {2}, {1, 2}}).Draw(t, "columns")
		}
		filter := d.drawFilter(t, 1, false)
		s, err := scan.New(d.table(t), scan.Request{Filter: []byte(filter.json(d.names)), CaseSensitive: true})
		if err != nil {
			t.Fatal(err)
		}
		tasks := d.plan(t, s, deletes)
		for _, f := range d.files {
			for _, by := range deletes.files {
				if _, planned := tasks[f.Path]; !planned || *by.Sequence <= *f.Sequence || !by.reaches(d, &f) || !deletesRow(&by, &f) {
					continue
				}
				needed++
				if !slices.ContainsFunc(tasks[f.Path].Deletes, func(o *scan.File) bool { return o.Path == by.Path }) {
					t.Fatalf("data file %+v lacks the deletes %+v\nfilter %s", f, by, filter.json(d.names))
				}
			}
		}
	})
	if needed == 0 {
		t.Error("no deletes were needed")
	}
}

// reaches reports whether the deletes apply to the partition of a data file.
func (f *drawnFile) reaches(d *drawnTable, data *drawnFile) bool {
	unpartitioned := !slices.ContainsFunc(d.specs[f.spec], func(transform string) bool { return transform != "" && transform != "void" })
	return unpartitioned || f.spec == data.spec && fmt.Sprintf("%#v", f.tuple) == fmt.Sprintf("%#v", data.tuple)
}

func deletesRow(by, data *drawnFile) bool {
	for _, row := range data.rows {
		for _, deleted := range by.rows {
			equal := true
			for _, id := range by.EqualityIDs {
				a, b := row[id-1], deleted[id-1]
				equal = equal && (a == nil && b == nil || a != nil && b != nil && (isNaN(a) && isNaN(b) || !isNaN(a) && !isNaN(b) && compare(a, b) == 0))
			}
			if equal {
				return true
			}
		}
	}
	return false
}

// Whatever a manifest contains, a plan of it ends without a panic.
func FuzzPlan(f *testing.F) {
	columns := idAndDay + `,{"id":3,"name":"u","required":false,"type":"uuid"},{"id":4,"name":"p","required":false,"type":"decimal(9, 2)"}`
	spec := `{"spec-id":1,"fields":[{"source-id":2,"field-id":1000,"name":"day","transform":"month"},{"source-id":3,"field-id":1001,"name":"u","transform":"identity"},{"source-id":4,"field-id":1002,"name":"b","transform":"bucket[4]"}]}`
	s := newScan(f, parse(f, tableDocument([]string{columns}, byDay[0], spec)), scan.Request{StatsFields: []string{"id", "u"}, Filter: []byte(
		`{"type":"or","left":{"type":"lt","term":"day","value":5},"right":{"type":"or","left":{"type":"eq","term":"p","value":"1.00"},"right":{"type":"not-eq","term":"u","value":"f79c3e09-677c-4bbd-a479-3f349cb785e7"}}}`)})
	fields := []manifesttest.PartitionField{{ID: 1000, Name: "a", Type: `"int"`}, {ID: 1001, Name: "b", Type: `"bytes"`}, {ID: 1002, Name: "c", Type: `"int"`}}
	f.Add(manifesttest.Files(2, fields, []manifesttest.DataFile{
		{Status: 1, Path: "a", Records: 1, Partition: []any{int32(1), "x", int32(2)}, Lower: map[int][]byte{1: {1}, 3: {2}}, Upper: map[int][]byte{3: {1}, 4: {0, 1}}, EqualityIDs: []int64{1}, Content: 2},
	}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{SpecID: 1})
		if err != nil {
			return
		}
		d, err := s.Deletes([]*manifest.Manifest{m})
		if err != nil {
			return
		}
		for task, err := range s.Files(m, d) {
			if err == nil && !json.Valid(task.File.Partition) {
				t.Fatalf("the partition is %s", task.File.Partition)
			}
		}
	})
}
