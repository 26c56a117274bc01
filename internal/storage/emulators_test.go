//go:build long_stores

package storage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/servers/azurite"
	"github.com/floeberg/floeberg/test/servers/gcsserver"
)

// TestConformanceOfEmulators runs the conformance tests against emulators of Google Cloud Storage and Azure.
func TestConformanceOfEmulators(t *testing.T) {
	t.Parallel()
	checkConformance(t, storeMakers{
		"gs": func(t *testing.T) (string, storage.Config) {
			server := gcsserver.Start(t, "my-bucket")
			return "gs://my-bucket/ware house", storage.Config{GCS: storage.GCSConfig{Endpoint: server.Endpoint, NoAuth: true}}
		},
		"abfss": func(t *testing.T) (string, storage.Config) {
			server := azurite.Start(t, "my-container")
			return server.Location("my-container") + "/ware house", storage.Config{Azure: storage.AzureConfig{
				Endpoint:   server.Endpoint,
				AccountKey: server.AccountKey,
			}}
		},
	})
}

// responseLost forwards a request and discards its response.
func responseLost(pass func() *http.Response) error {
	_ = pass().Body.Close()
	return syscall.ECONNRESET
}

// webStores starts both emulators. It returns a function for each emulator. The function creates a root, and a configuration that
// sends requests through a faultInjector.
func webStores(t *testing.T) map[string]func(t *testing.T, w *faultInjector) (root string, cfg storage.Config) {
	t.Helper()
	impatient := storage.Timeouts{Attempt: await.Timeout, BackoffBase: time.Millisecond, BackoffMax: 4 * time.Millisecond}
	google, azure := gcsserver.Start(t, "bucket"), azurite.Start(t, "container")
	own := func(t *testing.T, w *faultInjector) string {
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.DisableCompression = true
		t.Cleanup(transport.CloseIdleConnections)
		w.next = transport
		return strings.NewReplacer("/", "_", " ", "_").Replace(t.Name())
	}
	return map[string]func(t *testing.T, w *faultInjector) (string, storage.Config){
		"gs": func(t *testing.T, w *faultInjector) (string, storage.Config) {
			name := own(t, w)
			return "gs://bucket/" + name, storage.Config{Timeouts: impatient, GCS: storage.GCSConfig{Endpoint: google.Endpoint, NoAuth: true, Transport: w}}
		},
		"abfss": func(t *testing.T, w *faultInjector) (string, storage.Config) {
			name := own(t, w)
			return azure.Location("container") + "/" + name, storage.Config{Timeouts: impatient, Azure: storage.AzureConfig{
				Endpoint: azure.Endpoint, AccountKey: azure.AccountKey, Transport: w,
			}}
		},
	}
}

func TestWebFaults(t *testing.T) {
	t.Parallel()
	stores := webStores(t)
	mine := []byte("mine")
	put := func(store storage.Store, location string) error {
		return store.Put(context.Background(), location, mine)
	}
	for name, tc := range map[string]struct {
		script func(n int, r *http.Request, pass func() *http.Response) (*http.Response, error)
		before []string // objects that exist beforehand
		do     func(store storage.Store, location string) error
		want   error
		object string // the object's expected content afterwards
		seen   string
	}{
		"500 twice": {
			script: func(n int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				if n <= 2 {
					return respond(r, 500, "<html>")
				}
				return nil, nil
			},
			do: put, object: "mine", seen: "W W W",
		},
		"500 without end": {
			script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				return respond(r, 500, "")
			},
			do: put, want: storage.ErrUnavailable, seen: "W W W W W",
		},
		"connection reset": {
			script: func(n int, _ *http.Request, _ func() *http.Response) (*http.Response, error) {
				if n == 1 {
					return nil, syscall.ECONNRESET
				}
				return nil, nil
			},
			do: put, object: "mine", seen: "W W",
		},
		"landed, then reset": {
			script: func(n int, _ *http.Request, pass func() *http.Response) (*http.Response, error) {
				if n == 1 {
					return nil, responseLost(pass)
				}
				return nil, nil
			},
			do: put, object: "mine", seen: "W W GET",
		},
		"landed, then 500 and a proof that fails once": {
			script: func(n int, r *http.Request, pass func() *http.Response) (*http.Response, error) {
				if n == 1 {
					_ = responseLost(pass)
				}
				if n == 1 || n == 3 {
					return respond(r, 500, "")
				}
				return nil, nil
			},
			do: put, object: "mine", seen: "W W GET W GET",
		},
		"somebody else was there first": {
			before: []string{"yours"},
			do:     put, want: storage.ErrExists, object: "yours", seen: "W",
		},
		"failed, and somebody else was faster": {
			before: []string{"yours"},
			script: func(n int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				if n == 1 {
					return respond(r, 503, "")
				}
				return nil, nil
			},
			do: put, want: storage.ErrExists, object: "yours", seen: "W W GET",
		},
		"denied": {
			script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				return respond(r, 403, "")
			},
			do: put, want: storage.ErrDenied, seen: "W",
		},
		"a redirect": {
			script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				response, err := respond(r, 301, "")
				response.Header.Set("Location", "http://127.0.0.1:1/elsewhere")
				return response, err
			},
			do: put, want: storage.ErrDenied, seen: "W",
		},
		"an object that is cut short twice": {
			before: []string{"the whole body"},
			script: func(n int, _ *http.Request, pass func() *http.Response) (*http.Response, error) {
				if n > 2 {
					return nil, nil
				}
				response := pass()
				response.Body = io.NopCloser(io.MultiReader(io.LimitReader(response.Body, 3), failing{}))
				return response, nil
			},
			do: func(store storage.Store, location string) error {
				body, err := store.Get(context.Background(), location, 100)
				if err == nil && string(body) != "the whole body" {
					err = fmt.Errorf("got %q", body)
				}
				return err
			},
			object: "the whole body", seen: "GET GET GET",
		},
		"a delete whose answer is lost": {
			before: []string{"x"},
			script: func(n int, _ *http.Request, pass func() *http.Response) (*http.Response, error) {
				if n == 1 {
					return nil, responseLost(pass)
				}
				return nil, nil
			},
			do:   func(store storage.Store, location string) error { return store.Delete(context.Background(), location) },
			seen: "DELETE DELETE",
		},
		"a store that does not know how to delete many": {
			before: []string{"x"},
			script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				if r.Method == http.MethodPost {
					return respond(r, 501, "")
				}
				return nil, nil
			},
			do: func(store storage.Store, location string) error {
				return store.DeleteMany(context.Background(), []string{location, location + "2"})
			},
			seen: "POST DELETE DELETE",
		},
		"an answer to a delete of many that is cut short": {
			before: []string{"x"},
			script: func(n int, _ *http.Request, pass func() *http.Response) (*http.Response, error) {
				if n > 1 {
					return nil, nil
				}
				response := pass()
				response.Body = io.NopCloser(io.LimitReader(response.Body, 10))
				return response, nil
			},
			do: func(store storage.Store, location string) error {
				return store.DeleteMany(context.Background(), []string{location, location + "2"})
			},
			seen: "POST DELETE DELETE",
		},
		"many are deleted by one request": {
			before: []string{"x"},
			do: func(store storage.Store, location string) error {
				return store.DeleteMany(context.Background(), []string{location, location + "2"})
			},
			seen: "POST",
		},
	} {
		for kind, make := range stores {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				w := &faultInjector{}
				root, cfg := make(t, w)
				store := open(t, root, cfg)
				location := root + "/x"
				for _, body := range tc.before {
					mustPut(t, store, location, []byte(body))
				}
				w.seen, w.script = nil, tc.script
				err := tc.do(store, location)
				if !errors.Is(err, tc.want) {
					t.Errorf("it ended with %v, want %v", err, tc.want)
				}
				if err != nil && !strings.Contains(err.Error(), location) || err != nil && strings.Contains(err.Error(), "\n") {
					t.Errorf("the error does not name the place, or is more than a line: %v", err)
				}
				writes := map[string]string{"gs": http.MethodPost, "abfss": http.MethodPut}
				if diff := cmp.Diff(strings.ReplaceAll(tc.seen, "W", writes[kind]), w.requests()); diff != "" {
					t.Errorf("requests (-want +got):\n%s", diff)
				}
				w.script = nil
				body, err := store.Get(context.Background(), location, 100)
				if tc.object == "" && !errors.Is(err, storage.ErrNotFound) || tc.object != "" && string(body) != tc.object {
					t.Errorf("the object is %q, %v, want %q", body, err, tc.object)
				}
			})
		}
	}
}

// failing is a body whose connection breaks.
type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// A Put times out if the store never responds, although the object may have been written.
func TestWebPutTimesOut(t *testing.T) {
	t.Parallel()
	for kind, make := range webStores(t) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			w := &faultInjector{script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				<-r.Context().Done()
				return nil, r.Context().Err()
			}}
			root, cfg := make(t, w)
			cfg.Timeouts.Attempt, cfg.Timeouts.Attempts = 30*time.Millisecond, 2
			err := open(t, root, cfg).Put(context.Background(), root+"/x", []byte("mine"))
			if !errors.Is(err, storage.ErrUnavailable) || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Put: %v, want ErrUnavailable and context.DeadlineExceeded", err)
			}
		})
	}
}

// No operation reports a missing bucket as a missing object.
func TestWebMissingBucket(t *testing.T) {
	t.Parallel()
	for kind, make := range webStores(t) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			root, cfg := make(t, &faultInjector{})
			root = strings.NewReplacer("gs://bucket", "gs://no-bucket", "abfss://container", "abfss://no-container").Replace(root)
			store := open(t, root, cfg)
			if err := store.Put(context.Background(), root+"/x", []byte("x")); !errors.Is(err, storage.ErrDenied) {
				t.Errorf("Put: %v, want ErrDenied", err)
			}
			for _, err := range store.List(context.Background(), root) {
				if !errors.Is(err, storage.ErrDenied) {
					t.Errorf("List: %v, want ErrDenied", err)
				}
			}
		})
	}
}
