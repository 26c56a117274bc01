package rewrite_test

import (
	"context"
	"io"
	"os"
	"runtime/debug"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// watchedStore calls a function at the start of each upload.
type watchedStore struct {
	*memoryStore
	uploading func()
}

func (s watchedStore) Upload(ctx context.Context, location string, body io.Reader) (int64, error) {
	s.uploading()
	return s.memoryStore.Upload(ctx, location, body)
}

// A sort beyond the memory limit needs the folder for temporary files. Its file has no name there, so a killed worker leaves nothing.
func TestSortUsesTemporaryFolder(t *testing.T) {
	table := succeeded(iceberg.NewTable(env(), iceberg.CreateSpec{
		Location:  "s3://lake/t",
		Schema:    []byte(`{"type":"struct","fields":[{"id":1,"name":"n","required":false,"type":"long"}]}`),
		SortOrder: []byte(`{"fields":[{"source-id":1,"transform":"identity","direction":"desc","null-order":"nulls-last"}]}`),
	}))
	body, temp := succeeded(os.ReadFile("../../iceberg/rows/testdata/duckdb.parquet")), t.TempDir()
	file := scan.File{Path: "s3://lake/t/data/a.parquet", Format: "parquet", Size: int64(len(body)), Records: 300}
	store := watchedStore{&memoryStore{files: map[string][]byte{file.Path: body}}, func() {
		if names, err := os.ReadDir(temp); len(names) > 0 || err != nil {
			t.Errorf("the folder has %v: %v", names, err)
		}
	}}
	compact := func(folder string, memoryLimit int64) (*rewrite.Compacted, error) {
		t.Setenv("TMPDIR", folder)
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(memoryLimit))
		return rewrite.Compact(t.Context(), store, table, rewrite.Group{Inputs: []rewrite.Input{{File: file}}}, "s3://lake/t/data", 1)
	}
	inMemory, onDisk := succeeded(compact(temp+"/missing", 1<<40)), succeeded(compact(temp, 3000))
	if out := onDisk.Outputs[0]; out.SortOrderID != 1 || string(store.files[out.Path]) != string(store.files[inMemory.Paths[0]]) {
		t.Errorf("%+v differs from the file that was sorted in memory, or lacks the sort order", out)
	}
	_, err := compact(temp+"/missing", 3000)
	wantRefusal(t, err, "no such file or directory; set TMPDIR")
}
