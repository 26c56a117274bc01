package rows_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"
	"go.uber.org/goleak"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const rowID, lastUpdated = 2147483540, 2147483539

// store has files in memory.
type store struct {
	mu    sync.Mutex
	files map[string][]byte
	reads map[string]int
	// fail is a hook that runs before each call, and may return an error for that call. change is a hook that may alter the body of an upload.
	fail   func() error
	change func(body []byte) []byte
}

func (s *store) Get(_ context.Context, location string, maxBytes int64) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads[location]++
	body, ok := s.files[location]
	if !ok || int64(len(body)) > maxBytes {
		return nil, fmt.Errorf("%s is missing or too large", location)
	}
	return body, s.fail()
}

func (s *store) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	body, err := s.Get(ctx, location, 1<<40)
	if err == nil && offset+int64(length) > int64(len(body)) {
		err = errors.New("no such range")
	}
	if err != nil {
		return nil, err
	}
	return body[offset:][:length], nil
}

func (s *store) Upload(_ context.Context, location string, body io.Reader) (int64, error) {
	s.mu.Lock()
	err := s.fail()
	s.mu.Unlock()
	if err != nil {
		return 0, err
	}
	all, err := io.ReadAll(body)
	if err == nil {
		s.put(location, s.change(all))
	}
	return int64(len(all)), err
}

func (s *store) put(location string, body []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files[location] = body
}

// fixture is a table and the inputs of a rewrite.
type fixture struct {
	t       testing.TB
	store   *store
	version int
	// fields is the table's current schema, and earlier is an older schema.
	fields, earlier []field
	// identity is the column by which the table is partitioned, or 0. partition is its value in JSON.
	identity   int
	partition  string
	transform  string // replaces the identity
	properties map[string]string
	inputs     []rows.Input
	paths      int
	// order is the table's sort order, which has the id 7.
	order []sortField
	space rows.SortSpace
}

func newFixture(t testing.TB, fields ...field) *fixture {
	s := &store{files: map[string][]byte{}, reads: map[string]int{}, fail: func() error { return nil }, change: func(b []byte) []byte { return b }}
	return &fixture{t: t, store: s, version: 2, fields: fields, properties: map[string]string{}}
}

func (f *fixture) table() *iceberg.Table {
	f.t.Helper()
	var schemas []any
	for id, fields := range [][]field{f.earlier, f.fields} {
		schema := required(0, "", "struct", fields...).typeJSON().(map[string]any)
		schema["schema-id"] = id
		schemas = append(schemas, schema)
	}
	spec := ""
	if f.identity != 0 {
		spec = fmt.Sprintf(`{"source-id":%d,"field-id":1000,"name":"part","transform":%q}`, f.identity, cmp.Or(f.transform, "identity"))
	}
	schemasText, _ := json.Marshal(schemas)
	properties, _ := json.Marshal(f.properties)
	t, err := iceberg.ParseTable(fmt.Appendf(nil, `{"format-version":%d,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":"s3://b/t",
		"last-sequence-number":9,"last-updated-ms":1,"last-column-id":999,"next-row-id":0,"current-schema-id":1,"schemas":%s,
		"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[%s]}],"last-partition-id":1000,
		%s,"properties":%s}`, f.version, schemasText, spec, sortOrderJSON(f.order), properties))
	if err != nil {
		f.t.Fatal(err)
	}
	return t
}

func (f *fixture) newPath() string {
	f.paths++
	return fmt.Sprintf("s3://b/t/%d", f.paths)
}

func (f *fixture) file(content scan.Content, body []byte, records int) *scan.File {
	path := f.newPath()
	f.store.put(path, body)
	return &scan.File{Content: content, Path: path, Format: "parquet", Partition: []byte("[" + f.partition + "]"),
		Records: int64(records), Size: int64(len(body)), FirstRowID: -1}
}

// addFile adds an input. The result is valid until the next one is added.
func (f *fixture) addFile(body []byte, records int) *rows.Input {
	f.inputs = append(f.inputs, rows.Input{Task: scan.Task{File: *f.file(scan.Data, body, records)}})
	return &f.inputs[len(f.inputs)-1]
}

func (f *fixture) add(fields []field, data []row, options ...parquet.WriterOption) *rows.Input {
	return f.addFile(encode(f.t, fields, data, true, options...), len(data))
}

func (f *fixture) rewrite() (*rows.Result, error) {
	return rows.Rewrite(f.t.Context(), f.store, f.table(), f.inputs, f.space, f.newPath)
}

// expect rewrites the inputs, and compares the rows of the new files.
func (f *fixture) expect(want []row) *rows.Result {
	f.t.Helper()
	result, err := f.rewrite()
	if err != nil {
		f.t.Fatal(err)
	}
	n := 0
	for _, out := range result.Files {
		file := openParquet(f.t, f.store.files[out.Path])
		if out.Size != file.Size() || out.Records != file.NumRows() || len(out.SplitOffsets) != len(file.RowGroups()) || out.SplitOffsets[0] != 4 {
			f.t.Fatalf("%+v does not describe the file", out)
		}
		for _, got := range decode(f.t, file) {
			if n == len(want) {
				f.t.Fatalf("more than %d rows", n)
			}
			if text := rowText(shred(file.Root(), want[n])); got != text {
				f.t.Fatalf("row %d is\n%s, want\n%s\n%v\n%v", n, got, text, want[n], file.Schema())
			}
			n++
		}
	}
	if n != len(want) || result.RowsRead-result.RowsDeleted != int64(n) {
		f.t.Fatalf("%d rows, %d read and %d deleted, want %d", n, result.RowsRead, result.RowsDeleted, len(want))
	}
	return result
}

func (f *fixture) expectRefusal(reason string) {
	f.t.Helper()
	if _, err := f.rewrite(); !errors.Is(err, rows.ErrRefused) || !strings.Contains(err.Error(), reason) {
		f.t.Errorf("got %v, want a refusal with %q", err, reason)
	}
}

// column returns rows with only field 1.
func column(values ...any) (out []row) {
	for _, v := range values {
		out = append(out, row{1: v})
	}
	return out
}

// numbers returns rows with the longs from 0 on in field 1.
func numbers(n int) (out []row) {
	for i := range int64(n) {
		out = append(out, row{1: i})
	}
	return out
}

func testdata(t testing.TB, name string) []byte {
	t.Helper()
	body, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return body
}
