//go:build engines

package conformance_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
	"sync"
	"testing"
)

// observer is a proxy that counts the requests of an engine, and can delay a commit.
type observer struct {
	URL string

	mu     sync.Mutex
	counts observed
	// before maps a table's name to a function that runs before the next commit to that table.
	before map[string]func()
}

type observed struct {
	// conflicts counts the commits that got status 409. rebasing counts the commits that asked to be rebased.
	conflicts, rebasing, signatures int
}

func observe(t *testing.T, catalog string) *observer {
	t.Helper()
	target, err := url.Parse(catalog)
	if err != nil {
		t.Fatal(err)
	}
	o := &observer{before: map[string]func(){}}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = o.count
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if before := o.takeBefore(committedTable(r)); before != nil {
			before()
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	o.URL = server.URL
	return o
}

// committedTable returns the table that a request commits to, or "" for other requests.
func committedTable(r *http.Request) string {
	folder, table := path.Split(r.URL.Path)
	if r.Method != http.MethodPost || !strings.HasSuffix(folder, "/tables/") {
		return ""
	}
	return table
}

// beforeCommit makes the proxy call f before it forwards the next commit to the table.
func (o *observer) beforeCommit(table string, f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.before[table] = f
}

func (o *observer) takeBefore(table string) func() {
	o.mu.Lock()
	defer o.mu.Unlock()
	defer delete(o.before, table)
	return o.before[table]
}

func (o *observer) count(res *http.Response) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch commit := committedTable(res.Request) != ""; {
	case commit && res.StatusCode == http.StatusConflict:
		o.counts.conflicts++
	case commit && res.Request.Header.Get("Floeberg-Rebase-Appends") == "true":
		o.counts.rebasing++
	case strings.HasSuffix(res.Request.URL.Path, "/sign") && res.StatusCode == http.StatusOK:
		o.counts.signatures++
	}
	return nil
}

func (o *observer) observed() observed {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.counts
}
