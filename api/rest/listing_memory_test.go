//go:build !race

package rest_test

import (
	"bytes"
	"net/http"
	"runtime"
	"strings"
	"testing"
)

// watched is a response writer that samples the memory usage while it receives a body.
type watched struct {
	discard
	bytes, looked int
	most          uint64
	tail          []byte
}

func (w *watched) Write(b []byte) (int, error) {
	if w.bytes += len(b); w.bytes-w.looked > 1<<20 {
		w.looked = w.bytes
		w.most = max(w.most, alive())
	}
	w.tail = bytes.Clone(b[max(0, len(b)-2):])
	return len(b), nil
}

// alive returns the number of live heap bytes.
func alive() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// A listing of any length takes about as much memory as a short one. The test is not parallel, because it would measure other tests too. The
// memory that the catalog's state uses varies by some megabytes, so the test uses a listing that is far larger than this variation.
func TestMemoryOfListings(t *testing.T) {
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	const n = 100_000
	s.fillNamed(strings.Repeat("t", 200), n)
	ask{method: "GET", path: tables + "?pageToken="}.want(t, h, 200) // warm up, to exclude one-time allocations
	before := alive()
	w := &watched{discard: discard{header: http.Header{}}}
	h.ServeHTTP(w, ask{method: "GET", path: tables}.request())
	if w.bytes < n*200 || string(w.tail) != "]}" {
		t.Fatalf("%d bytes that end with %q", w.bytes, w.tail)
	}
	more := int64(w.most) - int64(before)
	t.Logf("%d tables, %d KiB: %d KiB more in use", n, w.bytes>>10, more>>10)
	if more > int64(w.bytes)/4 {
		t.Errorf("a listing of %d KiB takes %d KiB", w.bytes>>10, more>>10)
	}
}
