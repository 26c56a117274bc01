package scan_test

import (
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

// history is a table whose snapshots 1 to 5 follow each other. Snapshot 3 replaced files,
// and snapshot 5 has another schema.
func history(t testing.TB) *iceberg.Table {
	t.Helper()
	document := tableDocument([]string{idAndDay, strings.Replace(idAndDay, `"name":"id"`, `"name":"key"`, 1)}, byDay...)
	begin := strings.Index(document, `"snapshots":[`)
	var snapshots []string
	for id := 1; id <= 5; id++ {
		operation, schema := "append", 0
		if id == 3 {
			operation = "replace"
		}
		if id == 5 {
			schema = 1
		}
		parent := ""
		if id > 1 {
			parent = fmt.Sprintf(`,"parent-snapshot-id":%d`, id-1)
		}
		snapshots = append(snapshots, fmt.Sprintf(`{"snapshot-id":%d%s,"sequence-number":%d,"timestamp-ms":%d,"manifest-list":"s3://b/t/%d.avro","summary":{"operation":%q},"schema-id":%d}`, id, parent, id, 1700000000000+id, id, operation, schema))
	}
	head := strings.NewReplacer(`"current-snapshot-id":1`, `"current-snapshot-id":5`, `"snapshot-id":1`, `"snapshot-id":5`).Replace(document[:begin])
	return parse(t, head+`"snapshots":[`+strings.Join(snapshots, ",")+"]}")
}

func TestSnapshots(t *testing.T) {
	t.Parallel()
	table := history(t)
	for _, tc := range []struct {
		name string
		r    scan.Request
		want []int64
		err  string
	}{
		{"the current one", scan.Request{}, []int64{5}, ""},
		{"an older one", scan.Request{SnapshotID: ref(int64(2))}, []int64{2}, ""},
		{"appends", scan.Request{StartSnapshotID: ref(int64(1)), EndSnapshotID: ref(int64(4))}, []int64{4, 2}, ""},
		{"all appends", scan.Request{EndSnapshotID: ref(int64(4))}, []int64{4, 2, 1}, ""},
		{"unknown", scan.Request{SnapshotID: ref(int64(9))}, nil, "Cannot find snapshot with ID 9"},
		{"unknown end", scan.Request{EndSnapshotID: ref(int64(9))}, nil, "Cannot find the end snapshot: 9"},
		{"start after the end", scan.Request{StartSnapshotID: ref(int64(4)), EndSnapshotID: ref(int64(2))}, nil, "not a parent ancestor"},
		{"start is the end", scan.Request{StartSnapshotID: ref(int64(4)), EndSnapshotID: ref(int64(4))}, nil, "not a parent ancestor"},
		{"start only", scan.Request{StartSnapshotID: ref(int64(4))}, nil, "requires end-snapshot-id"},
		{"both kinds", scan.Request{SnapshotID: ref(int64(1)), EndSnapshotID: ref(int64(4))}, nil, "can't be combined"},
	} {
		s, err := scan.New(table, tc.r)
		if tc.err != "" {
			if !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), tc.err) {
				t.Errorf("%s: %v", tc.name, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", tc.name, err)
			continue
		}
		var ids []int64
		for _, snapshot := range s.Snapshots() {
			ids = append(ids, snapshot.ID)
		}
		if !slices.Equal(ids, tc.want) {
			t.Errorf("%s: %v, want %v", tc.name, ids, tc.want)
		}
	}
}

func TestSchemaOfTheScan(t *testing.T) {
	t.Parallel()
	table := history(t)
	filter := func(column string) []byte { return []byte(`{"type":"is-null","term":"` + column + `"}`) }
	for _, tc := range []struct {
		r  scan.Request
		ok string
	}{
		{scan.Request{SnapshotID: ref(int64(2)), UseSnapshotSchema: true}, "id"},
		{scan.Request{SnapshotID: ref(int64(2))}, "key"},
		{scan.Request{}, "key"},
		{scan.Request{StartSnapshotID: ref(int64(1)), EndSnapshotID: ref(int64(2)), UseSnapshotSchema: true}, "key"},
	} {
		for _, column := range []string{"id", "key"} {
			tc.r.Filter, tc.r.CaseSensitive = filter(column), true
			if _, err := scan.New(table, tc.r); (err == nil) != (column == tc.ok) {
				t.Errorf("%+v with column %s: %v", tc.r, column, err)
			}
		}
	}
}

func TestAppendedFiles(t *testing.T) {
	t.Parallel()
	s := newScan(t, history(t), scan.Request{StartSnapshotID: ref(int64(1)), EndSnapshotID: ref(int64(4))})
	for _, tc := range []struct {
		snapshot int64
		f        manifest.File
		want     bool
	}{
		{4, manifest.File{SnapshotID: 4, AddedFiles: 1}, true},
		{4, manifest.File{SnapshotID: 4, AddedFiles: -1}, true},
		{4, manifest.File{SnapshotID: 2, AddedFiles: 1}, false},
		{2, manifest.File{SnapshotID: 2, AddedFiles: 1}, true},
		{4, manifest.File{SnapshotID: 4, AddedFiles: 0, ExistingFiles: 5}, false},
		{4, manifest.File{SnapshotID: 4, AddedFiles: 1, Deletes: true}, false},
	} {
		if got := s.Keep(tc.snapshot, &tc.f); got != tc.want {
			t.Errorf("manifest %+v of snapshot %d: %v", tc.f, tc.snapshot, got)
		}
	}
	m := readFiles(t, 0, manifesttest.DataFile{Path: "a", Snapshot: ref(int64(4))}, manifesttest.DataFile{Path: "b", Snapshot: ref(int64(3))}, manifesttest.DataFile{Path: "c", Snapshot: ref(int64(2))})
	var got []string
	for task, err := range s.Files(m, nil) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, task.File.Path)
	}
	if !slices.Equal(got, []string{"a", "c"}) {
		t.Errorf("appended files: %v", got)
	}
}

func TestEmptyTable(t *testing.T) {
	t.Parallel()
	document := tableDocument([]string{idAndDay}, byDay...)
	document = document[:strings.Index(document, `"current-snapshot-id"`)] + `"snapshots":[]}`
	if s := newScan(t, parse(t, document), scan.Request{}); len(s.Snapshots()) != 0 {
		t.Errorf("a table without snapshots has %v", s.Snapshots())
	}
}

func TestFileOfATask(t *testing.T) {
	t.Parallel()
	s := newScan(t, parse(t, tableDocument([]string{idAndDay}, byDay...)), scan.Request{StatsFields: []string{"id", "nothing"}, Filter: []byte(`{"type":"eq","term":"day","value":"1970-01-02"}`)})
	m := readFiles(t, 1,
		manifesttest.DataFile{Path: "b", Partition: []any{int32(2)}},
		manifesttest.DataFile{
			Path: "a", Partition: []any{int32(1)}, Size: 7, SplitOffsets: []int64{4, 8}, Key: []byte{1}, SortOrder: ref(int64(3)),
			Sizes: map[int]int64{1: 10, 2: 11}, Nulls: map[int]int64{1: 0}, Lower: map[int][]byte{1: {1}, 2: {2}}, Upper: map[int][]byte{2: {2}},
		})
	for task, err := range s.Files(m, nil) {
		want := scan.File{
			Content: scan.Data, Path: "a", Format: "parquet", SpecID: 1, Partition: []byte(`["1970-01-02"]`), Records: 1, Size: 7, KeyMetadata: []byte{1},
			SplitOffsets: []int64{4, 8}, SortOrderID: 3, FirstRowID: -1, ContentOffset: -1, ContentSize: -1,
			Stats: []scan.Stats{{FieldID: 1, Size: 10, Values: -1, Nulls: 0, NaNs: -1, Lower: []byte{1}}},
		}
		if diff := cmp.Diff(scan.Task{File: want, Residual: []byte("true")}, task, cmp.AllowUnexported(task)); err != nil || diff != "" {
			t.Errorf("%v %s", err, diff)
		}
	}
	for _, err := range s.Files(readFiles(t, 7, manifesttest.DataFile{Path: "a", Partition: []any{nil}}), nil) {
		if !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), "partition spec 7") {
			t.Errorf("an unknown spec: %v", err)
		}
	}
}

// TestNullsAndNaNs applies a greater-than filter to files without bounds. A file with a NaN must match, because some
// engines order NaN above all numbers.
func TestNullsAndNaNs(t *testing.T) {
	t.Parallel()
	const ratio = `{"id":1,"name":"ratio","type":"double","required":false}`
	s := newScan(t, parse(t, tableDocument([]string{ratio}, byDay[0])), scan.Request{Filter: []byte(`{"type":"gt","term":"ratio","value":0.0}`)})
	var got []string
	for task, err := range s.Files(readFiles(t, 0,
		manifesttest.DataFile{Path: "both", Values: map[int]int64{1: 2}, Nulls: map[int]int64{1: 1}, NaNs: map[int]int64{1: 1}},
		manifesttest.DataFile{Path: "nulls", Values: map[int]int64{1: 2}, Nulls: map[int]int64{1: 2}, NaNs: map[int]int64{1: 0}},
	), nil) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, task.File.Path)
	}
	if !slices.Equal(got, []string{"both"}) {
		t.Errorf("files: %v", got)
	}
}

func TestMaskedPartition(t *testing.T) {
	t.Parallel()
	spec := func(transform string) string {
		return fmt.Sprintf(`{"spec-id":1,"fields":[{"source-id":2,"field-id":1000,"name":"p","transform":%q}]}`, transform)
	}
	_, err := scan.New(parse(t, tableDocument([]string{idAndDay}, byDay[0], spec("identity"))), scan.Request{Masked: []int{2}})
	if !errors.Is(err, formaterr.ErrUnsupported) || !strings.Contains(err.Error(), "masked column") {
		t.Errorf("an identity partition: %v", err)
	}
	s := newScan(t, parse(t, tableDocument([]string{idAndDay}, byDay[0], spec("year"))), scan.Request{
		Masked: []int{2}, Filter: []byte(`{"type":"lt","term":"day","value":"1960-01-01"}`),
		RowFilter: []byte(`{"type":"gt","left":{"type":"reference","id":2},"right":{"type":"literal","value":"1971-06-01"}}`),
	})
	var got []string
	m := readFiles(t, 1, manifesttest.DataFile{Path: "1970", Partition: []any{int32(0)}}, manifesttest.DataFile{Path: "1972", Partition: []any{int32(2)}})
	for task, err := range s.Files(m, nil) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%s %s %s", task.File.Path, task.File.Partition, task.Residual))
	}
	// The policy's filter rules out the file of 1970. The client's filter on the masked column rules out no file, and becomes the residual.
	if diff := cmp.Diff([]string{`1972 [null] {"type":"lt","term":"day","value":"1960-01-01"}`}, got); diff != "" {
		t.Error(diff)
	}
}

// Scans of two tables return the same responses if the tables differ only in the values of a masked column.
func TestMaskedValuesDecideNothing(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		d := drawTable(t)
		masked := rapid.IntRange(0, len(d.now)-1).Draw(t, "masked")
		for i := range d.specs {
			if d.specs[i][masked] != "" {
				return
			}
		}
		filter := d.drawFilter(t, 2, false)
		s, err := scan.New(d.table(t), scan.Request{Filter: []byte(filter.json(d.names)), CaseSensitive: true, Masked: []int{masked + 1}, StatsFields: d.names})
		if err != nil {
			t.Fatal(err)
		}
		before := d.plan(t, s, nil)
		for i := range d.files {
			f := &d.files[i]
			for _, row := range f.rows {
				row[masked] = rapid.SampledFrom(append([]any{nil}, d.old[masked].samples...)).Draw(t, "other value")
			}
			keep := f.DataFile
			f.describe(t, d, i)
			for id := range len(d.now) {
				if id != masked { // describe omits statistics at random, so restore those of the unmasked columns.
					copyStats(&f.DataFile, &keep, id+1)
				}
			}
		}
		if diff := cmp.Diff(before, d.plan(t, s, nil), cmp.AllowUnexported(scan.Task{})); diff != "" {
			t.Fatalf("filter %s, column %d: %s", filter.json(d.names), masked, diff)
		}
	})
}

func copyStats(to, from *manifesttest.DataFile, id int) {
	copyValue(to.Values, from.Values, id)
	copyValue(to.Nulls, from.Nulls, id)
	copyValue(to.NaNs, from.NaNs, id)
	copyValue(to.Lower, from.Lower, id)
	copyValue(to.Upper, from.Upper, id)
}

func copyValue[V any](to, from map[int]V, id int) {
	delete(to, id)
	if v, ok := from[id]; ok {
		to[id] = v
	}
}
