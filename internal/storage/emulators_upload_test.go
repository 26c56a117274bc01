//go:build long_stores

package storage_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
)

// isFinish reports whether a request completes an upload. For Google, this is the last part, which has the total size.
// For Azure, it is the block list.
func isFinish(r *http.Request) bool {
	return r.Method == http.MethodPut && (r.URL.Query().Get("comp") == "blocklist" ||
		strings.HasPrefix(r.Header.Get("Content-Range"), "bytes ") && !strings.HasSuffix(r.Header.Get("Content-Range"), "/*"))
}

// googleSessions implements Google's resumable uploads, which the emulator does not do faithfully. A session reports
// how many bytes it has, accepts resent bytes, and remembers that it is complete. The emulator stores the finished
// object.
type googleSessions struct {
	next http.RoundTripper

	mu       sync.Mutex
	sessions map[string]*googleSession
}

type googleSession struct {
	insert *url.URL
	has    []byte
	done   bool
}

func (g *googleSessions) RoundTrip(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	g.mu.Lock()
	defer g.mu.Unlock()
	if query.Get("uploadType") == "resumable" {
		id := fmt.Sprint(len(g.sessions))
		var about struct{ Name string }
		if err := json.NewDecoder(r.Body).Decode(&about); err != nil {
			return respond(r, 400, err.Error())
		}
		insert := *r.URL
		query.Set("uploadType", "media")
		query.Set("name", about.Name)
		insert.RawQuery = query.Encode()
		g.sessions[id] = &googleSession{insert: &insert}
		response, err := respond(r, 200, "")
		response.Header.Set("Location", "http://elsewhere"+r.URL.Path+"?upload_id="+id)
		return response, err
	}
	s := g.sessions[query.Get("upload_id")]
	switch {
	case s == nil:
		return g.next.RoundTrip(r)
	case r.Method == http.MethodDelete:
		delete(g.sessions, query.Get("upload_id"))
		return respond(r, 499, "")
	case s.done:
		return respond(r, 200, "{}")
	}
	sent, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	span, total, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Content-Range"), "bytes "), "/")
	if first, _, ok := strings.Cut(span, "-"); ok {
		if first != fmt.Sprint(len(s.has)) {
			return respond(r, 400, "not where it ended")
		}
		s.has = append(s.has, sent...)
	}
	if total == fmt.Sprint(len(s.has)) {
		insert, err := http.NewRequestWithContext(r.Context(), http.MethodPost, s.insert.String(), bytes.NewReader(s.has))
		if err != nil {
			return nil, err
		}
		response, err := g.next.RoundTrip(insert)
		s.done = err == nil && response.StatusCode == http.StatusOK
		return response, err
	}
	response, err := respond(r, http.StatusPermanentRedirect, "")
	if len(s.has) > 0 {
		response.Header.Set("Range", fmt.Sprintf("bytes=0-%d", len(s.has)-1))
	}
	return response, err
}

// If one request of an upload fails once, the upload must still succeed. If another writer's object already exists, the upload must return
// ErrExists and leave that object unchanged.
func TestWebUploadFaults(t *testing.T) {
	t.Parallel()
	body := noise(20 << 20)
	stores := webStores(t)
	for name, tc := range map[string]struct {
		// hit selects the request that fails. Only the first match fails.
		hit func(r *http.Request) bool
		// lands is true if the request reaches the store and only its response is lost.
		lands  bool
		before bool // whether another writer's object already exists
		want   error
	}{
		"the first request is lost":          {hit: func(*http.Request) bool { return true }},
		"a part is lost":                     {hit: func(r *http.Request) bool { return r.ContentLength == 8<<20 }},
		"the answer to a part is lost":       {hit: func(r *http.Request) bool { return r.ContentLength == 8<<20 }, lands: true},
		"the last request is lost":           {hit: isFinish},
		"the answer to the last one is lost": {hit: isFinish, lands: true},
		"the name is taken": {
			hit: func(*http.Request) bool { return false }, before: true, want: storage.ErrExists,
		},
		"the name is taken, and a request is lost": {hit: isFinish, before: true, want: storage.ErrExists},
	} {
		for kind, make := range stores {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				w := &faultInjector{}
				root, cfg := make(t, w)
				w.next = &googleSessions{next: w.next, sessions: map[string]*googleSession{}}
				store := open(t, root, cfg)
				location, there := root+"/x", body
				if tc.before {
					there = []byte("yours")
					mustPut(t, store, location, there)
				}
				var done atomic.Bool
				w.script = func(_ int, r *http.Request, pass func() *http.Response) (*http.Response, error) {
					if !tc.hit(r) || !done.CompareAndSwap(false, true) {
						return nil, nil
					}
					if tc.lands {
						return nil, responseLost(pass)
					}
					return nil, syscall.ECONNRESET
				}
				size, err := store.Upload(t.Context(), location, bytes.NewReader(body))
				if !errors.Is(err, tc.want) || tc.want == nil && size != int64(len(body)) {
					t.Errorf("Upload = %d, %v, want %v", size, err, tc.want)
				}
				if got, err := download(t.Context(), store, location); err != nil || !bytes.Equal(got, there) {
					t.Errorf("the object has %d bytes, %v, want %d", len(got), err, len(there))
				}
			})
		}
	}
}
