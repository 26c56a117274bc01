package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/rest/wire"
)

const (
	// maxResponse limits the size of an API response, because the console holds the whole response in memory.
	maxResponse = 32 << 20
	// readTimeout limits the API calls of a GET page. It can be short, because the user can safely reload such a page.
	readTimeout = 10 * time.Second
	// slowReadTimeout is the timeout for API reads that get slower as the data grows. The page shows "Loading" during such a read.
	slowReadTimeout = 5 * time.Minute
	// leaderTimeout limits the wait for a leader before a form is processed. It is enough for an election.
	leaderTimeout = loginTimeout
)

var errTooLarge = errors.New("this is too large for the console: use the floeberg command")

// client returns a client for this node's API. The client acts as the user who requested the page. The timeout applies only if the page was
// requested with GET, because such a request changes nothing.
func (c *console) client(w http.ResponseWriter, page *http.Request, key string, timeout time.Duration) (*client.Client, error) {
	opts := client.Options{
		Addresses: []string{"http://node"}, Key: key, Warehouse: page.FormValue("warehouse"),
		Transport: inProcess{api: c.api, page: page, requestID: w.Header().Get("X-Request-Id")},
		MaxAnswer: maxResponse,
	}
	if page.Method == http.MethodGet {
		opts.Timeout = timeout
	} else if id := page.PostFormValue(uuidField); id != "" {
		opts.Header = http.Header{wire.ExpectedUUIDHeader: {id}}
	}
	if s := submissionOf(page.Context()); s != nil && s.id != uuid.Nil {
		opts.NewKey = s.nextKey
	}
	return client.New(opts)
}

// inProcess sends requests to the API's handler in this process. Each request carries the remote address and TLS state
// of the browser's request, so that rate limits, the audit log and client certificates work as usual.
type inProcess struct {
	api       http.Handler
	page      *http.Request
	requestID string
}

// localReadKey marks the context of a request that this node serves from its own state.
type localReadKey struct{}

// RoundTrip implements http.RoundTripper.
func (t inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.RemoteAddr, r.TLS, r.Host = t.page.RemoteAddr, t.page.TLS, t.page.Host
	if r.Body == nil {
		r.Body = http.NoBody
	}
	for _, name := range []string{"X-Forwarded-For", "Forwarded", "User-Agent", wire.ConsistencyHeader} {
		if values := t.page.Header.Values(name); len(values) > 0 {
			r.Header[name] = values
		}
	}
	if r.Context().Value(localReadKey{}) != nil {
		r.Header.Set(wire.ConsistencyHeader, "stale")
	}
	r.Header.Set("X-Request-Id", t.requestID)
	if principal := viewedAs(t.page); principal != nil && strings.HasPrefix(t.page.URL.Path, catalogPath) {
		r.Header.Set(wire.ViewAsHeader, principal.Encode())
	}
	if principal, ok := r.Context().Value(viewAsKey{}).(string); ok {
		r.Header.Set(wire.ViewAsHeader, principal)
	}
	a := &responseStream{ctx: r.Context(), header: http.Header{}, status: http.StatusOK}
	a.next, a.stop = iter.Pull(func(yield func([]byte) bool) {
		defer func() {
			if p := recover(); p == http.ErrAbortHandler { //nolint:errorlint // a panic's value, which is compared as net/http does
				a.err = io.ErrUnexpectedEOF
			} else if p != nil {
				panic(p)
			}
		}()
		a.yield = yield
		t.api.ServeHTTP(a, r)
	})
	a.unread, _ = a.next() // status and header are complete at the first write, or at the end
	if s := submissionOf(t.page.Context()); s != nil {
		s.recordStatus(r, a.status)
	}
	return &http.Response{
		Status: fmt.Sprint(a.status, " ", http.StatusText(a.status)), StatusCode: a.status, Header: a.header,
		Body: a, ContentLength: -1, Request: r, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
	}, nil
}

// responseStream passes a response of the API from the handler to the client without a buffer. The handler
// is a coroutine: each of its writes waits until the client has read the bytes.
type responseStream struct {
	ctx    context.Context
	header http.Header
	status int
	unread []byte
	err    error // set if the handler aborted

	yield func([]byte) bool
	next  func() ([]byte, bool)
	stop  func()
}

// Header implements http.ResponseWriter.
func (a *responseStream) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter.
func (a *responseStream) WriteHeader(status int) { a.status = status }

// Write implements http.ResponseWriter.
func (a *responseStream) Write(p []byte) (int, error) {
	if !a.yield(p) {
		return 0, io.ErrClosedPipe
	}
	return len(p), nil
}

// Read implements io.Reader.
func (a *responseStream) Read(p []byte) (int, error) {
	for len(a.unread) == 0 {
		var more bool
		if a.unread, more = a.next(); !more {
			return 0, cmp.Or(a.err, io.EOF)
		}
		if err := a.ctx.Err(); err != nil {
			return 0, err
		}
	}
	n := copy(p, a.unread)
	a.unread = a.unread[n:]
	return n, nil
}

// Close implements io.Closer. It returns when the handler has ended.
func (a *responseStream) Close() error {
	a.stop()
	return nil
}
