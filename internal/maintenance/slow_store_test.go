package maintenance_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
)

// slowBucket is an S3 transport for a directory. It reads and writes whole objects, and ignores deletions. Each read of a data file takes the delay.
type slowBucket struct{ delay time.Duration }

func (b slowBucket) RoundTrip(r *http.Request) (*http.Response, error) {
	file, response := path("s3:/"+r.URL.Path), httptest.NewRecorder()
	switch r.Method {
	case http.MethodPost:
		_, err := response.WriteString("<DeleteResult/>")
		return response.Result(), err
	case http.MethodDelete:
		response.WriteHeader(http.StatusNoContent)
		return response.Result(), nil
	case http.MethodPut:
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return nil, err
		}
		return response.Result(), os.WriteFile(file, body, 0o644)
	}
	if strings.HasSuffix(file, ".parquet") {
		<-time.After(b.delay)
	}
	http.ServeFile(response, r, file)
	return response.Result(), nil
}

// Eight groups read more files ahead than the store has slots, and the last of these reads wait longer than the timeout of an attempt.
func TestReadsAheadWaitForASlowStore(t *testing.T) {
	t.Parallel()
	directory, err := os.MkdirTemp("", "bucket-") // The function path must find it by the bucket's name.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(directory) })
	synctest.Test(t, func(t *testing.T) {
		s3 := storage.S3Config{
			Endpoint: "http://store.invalid", Region: "here", PathStyle: true, AccessKeyID: "id", SecretAccessKey: "secret", Transport: slowBucket{2 * time.Second},
		}
		l := newLake(newSiteIn(t, "s3://"+filepath.Base(directory)+"/wh", storage.Config{S3: s3}), nil)
		l.commit("t", `[{"action":"add-spec","spec":{"spec-id":1,"fields":[{"source-id":1,"field-id":1000,"name":"id","transform":"identity"}]}}]`)
		var files []*manifest.Record
		for i := range 8 * 32 {
			value, _ := (&types.Type{Kind: types.KindLong}).ReadValue(string([]byte{byte(i % 8), 7: 0}))
			f := l.dataFile(new(int64(i % 8)))
			f.Partition = []manifest.PartitionValue{{Value: value, Valid: true}}
			files = append(files, f)
		}
		l.add(files...)
		l.expect(worker.Compact, "compact done: compacted 256 data files")
	})
}
