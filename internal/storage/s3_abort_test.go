//go:build integration

package storage_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// If a process is killed during a multipart upload, its parts remain in the bucket, invisible to listings, until the
// upload is aborted.
func TestUploadsCutShortAreEnded(t *testing.T) {
	t.Parallel()
	server := s3server.Start(t)
	server.CreateBucket(t, "bucket")
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	arrived := make(chan struct{}, 100)
	watcher := &faultInjector{next: transport, script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
		response, err := transport.RoundTrip(r)
		if r.URL.Query().Has("partNumber") && err == nil {
			arrived <- struct{}{}
		}
		return response, err
	}}
	store, err := provider.Open("s3://bucket/a", storage.Config{S3: storage.S3Config{
		Endpoint: server.Endpoint, Region: server.Region,
		AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, PathStyle: true, Transport: watcher,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })

	// started is a running upload. Once the test has written three parts to body, the upload sends the first two.
	type started struct {
		body *io.PipeWriter
		done chan error
	}
	begin := func(location string) started {
		body, w := io.Pipe()
		s := started{w, make(chan error, 1)}
		go func() {
			_, err := store.Upload(t.Context(), location, body)
			_ = body.CloseWithError(err)
			s.done <- err
		}()
		if _, err := w.Write(bytes.Repeat([]byte("x"), 16<<20)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			select {
			case <-arrived:
			case err := <-s.done:
				t.Fatal(err)
			}
		}
		return s
	}
	ours, theirs := begin("s3://bucket/a/b/ours"), begin("s3://bucket/a/b2/theirs")

	abort := func(location string, before time.Time, want int) {
		t.Helper()
		if n, err := store.AbortUploads(t.Context(), location, before); err != nil || n != want {
			t.Errorf("%d uploads of %s ended, %v; want %d", n, location, err, want)
		}
	}
	abort("s3://bucket/a/b", time.Now().Add(-time.Hour), 0) // the uploads are too recent to abort
	abort("s3://bucket/a/b", time.Now().Add(time.Hour), 1)
	abort("s3://bucket/a/b", time.Now().Add(time.Hour), 0)
	if err := errors.Join(theirs.body.Close(), <-theirs.done); err != nil {
		t.Errorf("the neighbour's upload: %v", err)
	}
	_ = ours.body.Close() // fails if the upload has already noticed the abort
	if err := <-ours.done; !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("the upload that was ended: %v", err)
	}
	for location, want := range map[string]bool{"s3://bucket/a/b/ours": false, "s3://bucket/a/b2/theirs": true} {
		if found, err := store.Exists(t.Context(), location); err != nil || found != want {
			t.Errorf("%s: %v, %v", location, found, err)
		}
	}
	if _, err := store.AbortUploads(t.Context(), "s3://other/a", time.Now()); !errors.Is(err, storage.ErrOutside) {
		t.Errorf("got %v", err)
	}
}
