package storage_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
)

// mockStores returns a root and a configuration for each kind of object store, all served by handler.
func mockStores(t *testing.T, handler http.HandlerFunc) map[string]func() (root string, store storage.Store) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	cfg := storage.Config{
		Timeouts: storage.Timeouts{BackoffBase: time.Millisecond, BackoffMax: time.Millisecond, Attempts: 2},
		S3:       storage.S3Config{Endpoint: server.URL, AccessKeyID: "key", SecretAccessKey: "secret", PathStyle: true},
		GCS:      storage.GCSConfig{Endpoint: server.URL, NoAuth: true},
		Azure:    storage.AzureConfig{Endpoint: server.URL, AccountKey: "a2V5"},
	}
	stores := make(map[string]func() (string, storage.Store))
	for _, root := range []string{"s3://bucket/a", "gs://bucket/a", "abfss://box@acme.dfs.core.windows.net/a"} {
		kind, _, _ := strings.Cut(root, ":")
		stores[kind] = func() (string, storage.Store) { return root, open(t, root, cfg) }
	}
	return stores
}

// A store may ignore the range in a request, and send the whole object without stating the object's size. Get must still succeed. Download
// must succeed if the object fits into one block, and must otherwise fail with ErrUnavailable.
func TestDownloadOfUnknownSize(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		size int
		want error
	}{
		"empty":               {size: 0},
		"small":               {size: 100_000},
		"one block":           {size: 4 << 20},
		"more than one block": {size: 4<<20 + 1, want: storage.ErrUnavailable},
	} {
		body := noise(tc.size)
		for kind, open := range mockStores(t, func(w http.ResponseWriter, _ *http.Request) {
			describeObject(w)
			w.WriteHeader(http.StatusOK)
			_ = http.NewResponseController(w).Flush() // from here on, the response is chunked
			_, _ = w.Write(body)
		}) {
			t.Run(kind+"/"+name, func(t *testing.T) {
				root, store := open()
				got, err := download(t.Context(), store, root+"/x")
				if !errors.Is(err, tc.want) || tc.want == nil && !bytes.Equal(got, body) {
					t.Errorf("Download: %d bytes, %v; want %d bytes, %v", len(got), err, len(body), tc.want)
				}
				whole, err := store.Get(t.Context(), root+"/x", int64(len(body)))
				if err != nil || !bytes.Equal(whole, body) {
					t.Errorf("Get: %d bytes, %v; want %d bytes", len(whole), err, len(body))
				}
			})
		}
	}
}

// listingPage responds to a list request with one object and the token of the next page.
func listingPage(w http.ResponseWriter, r *http.Request, key, token string) {
	switch query := r.URL.Query(); {
	case query.Has("uploads"):
		_, _ = fmt.Fprintf(w, `<ListMultipartUploadsResult><IsTruncated>true</IsTruncated><NextKeyMarker>%s</NextKeyMarker></ListMultipartUploadsResult>`, token)
	case query.Has("list-type"):
		_, _ = fmt.Fprintf(w, `<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>`+
			`<Contents><Key>a/%s</Key><Size>1</Size><LastModified>2026-01-02T03:04:05Z</LastModified></Contents></ListBucketResult>`, token, key)
	case query.Has("comp"):
		_, _ = fmt.Fprintf(w, `<EnumerationResults><Blobs><Blob><Name>a/%s</Name><Properties><Last-Modified>Fri, 02 Jan 2026 03:04:05 GMT</Last-Modified>`+
			`<Content-Length>1</Content-Length></Properties></Blob></Blobs><NextMarker>%s</NextMarker></EnumerationResults>`, key, token)
	default:
		_, _ = fmt.Fprintf(w, `{"items":[{"name":"a/%s","size":"1","updated":"2026-01-02T03:04:05Z"}],"nextPageToken":"%s"}`, key, token)
	}
}

// A listing whose pages lead back to an earlier one ends with an error.
func TestListingRepeats(t *testing.T) {
	t.Parallel()
	for name, pages := range map[string][]string{
		"the same page":     {"k1"},
		"two pages in turn": {"k1", "k2"},
	} {
		var requests atomic.Int64
		for kind, open := range mockStores(t, func(w http.ResponseWriter, r *http.Request) {
			n := int(requests.Add(1))
			listingPage(w, r, pages[n%len(pages)], "after-"+pages[n%len(pages)])
		}) {
			t.Run(kind+"/"+name, func(t *testing.T) {
				requests.Store(0)
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				root, store := open()
				var found []string
				var failed error
				for object, err := range store.List(ctx, root) {
					if failed = err; err == nil {
						found = append(found, object.Location)
					}
				}
				if !errors.Is(failed, storage.ErrUnavailable) || ctx.Err() != nil || requests.Load() > 20 {
					t.Errorf("List: %v after %d requests, want ErrUnavailable after a few", failed, requests.Load())
				}
				for _, key := range pages {
					if !slices.Contains(found, root+"/"+key) {
						t.Errorf("List yields %v, without %s", found, key)
					}
				}
				if _, err := store.AbortUploads(ctx, root, time.Now()); err != nil || requests.Load() > 30 {
					t.Errorf("AbortUploads: %v after %d requests", err, requests.Load())
				}
			})
		}
	}
}

// An upload ends instead of looping forever if the store reports fewer received bytes after each part.
func TestGoogleUploadGoesBackwards(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	stores := mockStores(t, func(w http.ResponseWriter, r *http.Request) {
		n := requests.Add(1)
		if r.Method != http.MethodPut {
			w.Header().Set("Location", "/session?upload_id=1")
			return
		}
		w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", 1000*(1+n%2)))
		w.WriteHeader(http.StatusPermanentRedirect)
	})
	root, store := stores["gs"]()
	_, err := store.Upload(t.Context(), root+"/x", bytes.NewReader(noise(9<<20)))
	if !errors.Is(err, storage.ErrUnavailable) || requests.Load() > 10 {
		t.Errorf("Upload: %v after %d requests, want ErrUnavailable after a few", err, requests.Load())
	}
}

// A panic while reading a response becomes the call's error, and the next call works.
func TestPanicInAttempt(t *testing.T) {
	t.Parallel()
	w := &faultInjector{script: func(n int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
		if n == 1 {
			panic("a defect")
		}
		return respond(r, http.StatusOK, "body")
	}}
	store := open(t, "gs://bucket/a", storage.Config{
		MaxConcurrent: 1, Logger: slog.New(slog.DiscardHandler), GCS: storage.GCSConfig{NoAuth: true, Transport: w},
	})
	if _, err := store.Get(t.Context(), "gs://bucket/a/x", 10); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("Get: %v, want ErrUnavailable", err)
	}
	if body, err := store.Get(t.Context(), "gs://bucket/a/x", 10); err != nil || string(body) != "body" {
		t.Errorf("the next Get: %q, %v", body, err)
	}
}

// A failed Put reports "not written" only if none of its attempts has sent a request.
func TestNotWritten(t *testing.T) {
	t.Parallel()
	refused := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	for name, tc := range map[string]struct {
		failures []error // the error of each attempt
		want     bool
	}{
		"no connection":                {[]error{refused, refused}, true},
		"a lost answer, then the same": {[]error{syscall.ECONNRESET, refused}, false},
		"a lost answer":                {[]error{refused, syscall.ECONNRESET}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := &faultInjector{script: func(n int, _ *http.Request, _ func() *http.Response) (*http.Response, error) {
				return nil, tc.failures[n-1]
			}}
			for root, cfg := range map[string]storage.Config{
				"gs://bucket/a": {GCS: storage.GCSConfig{NoAuth: true, Transport: w}},
				"s3://bucket/a": {S3: storage.S3Config{Endpoint: "http://store", AccessKeyID: "k", SecretAccessKey: "s", Transport: w}},
				"abfss://box@acme.dfs.core.windows.net/a": {Azure: storage.AzureConfig{AccountKey: "a2V5", Transport: w}},
			} {
				w.seen = nil
				cfg.Timeouts = storage.Timeouts{BackoffBase: time.Millisecond, Attempts: len(tc.failures)}
				err := open(t, root, cfg).Put(t.Context(), root+"/x", []byte("x"))
				if !errors.Is(err, storage.ErrUnavailable) || errors.Is(err, storage.ErrNotWritten) != tc.want {
					t.Errorf("%s: %v; want ErrNotWritten: %v", root, err, tc.want)
				}
			}
		})
	}
}
