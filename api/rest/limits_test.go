package rest_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// responseOf reads a response from a connection, and fails the test unless it has an error body.
func responseOf(t *testing.T, conn net.Conn) (status int, errorType string) {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatalf("no answer: %v", err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	if _, err := w.Write(body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, errorOf(t, w).Error.Type
}

func listen(t *testing.T, h http.Handler) (address string) {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func dial(t *testing.T, address, text string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	return conn
}

func head(path string, more ...string) string {
	return "POST " + path + " HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer " + keyOf("admin") + "\r\n" + strings.Join(more, "\r\n") + "\r\n\r\n"
}

func TestBodiesThatDoNotCome(t *testing.T) {
	t.Parallel()
	address := listen(t, newSite(t).node("n1", func(o *nodeOptions) { o.BodyTimeout = 2 * time.Second }))
	const path = "/v1/default/namespaces"

	slow := dial(t, address, head(path, "Content-Length: 100")+`{"name`)
	if status, errorType := responseOf(t, slow); status != 408 || errorType != "RequestTimeoutException" {
		t.Errorf("slow: %d %s", status, errorType)
	}
	cut := dial(t, address, head(path, "Content-Length: 100")+`{"name`)
	if err := cut.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if status, errorType := responseOf(t, cut); status != 400 || errorType != "BadRequestException" {
		t.Errorf("cut: %d %s", status, errorType)
	}
	chunk := dial(t, address, head(path, "Transfer-Encoding: chunked")+"zz\r\n")
	if status, errorType := responseOf(t, chunk); status != 400 || errorType != "BadRequestException" {
		t.Errorf("bad chunk: %d %s", status, errorType)
	}
	none := dial(t, address, head(path, "Content-Length: 0"))
	if status, _ := responseOf(t, none); status != 400 {
		t.Errorf("none: %d", status)
	}
}

// The deadline for reading a body must cancel neither the handler nor the next request on the connection.
func TestSlowHandlerAfterBody(t *testing.T) {
	t.Parallel()
	var failed error
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.BodyTimeout = time.Second
		o.Catalog = spy{Catalog: o.Catalog, commit: func(ctx context.Context, _ ledger.Change, _ catalog.CommitTable) (*catalog.Table, error) {
			select {
			case <-ctx.Done():
				failed = ctx.Err()
			case <-time.After(1500 * time.Millisecond): // 1.5 times the body's timeout
			}
			return &catalog.Table{Metadata: [][]byte{[]byte("{}")}}, nil
		}}
	})
	server := httptest.NewServer(h)
	defer server.Close()
	for range 2 {
		r := ask{method: "POST", path: table, body: `{}`}.request()
		r.RequestURI = ""
		r.URL.Scheme, r.URL.Host = "http", server.Listener.Addr().String()
		resp, err := server.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
		if resp.StatusCode != 200 || failed != nil {
			t.Errorf("%d, %v", resp.StatusCode, failed)
		}
	}
}

func TestRequestsUnderWayAreBounded(t *testing.T) {
	t.Parallel()
	entered, leave := make(chan struct{}), make(chan struct{})
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.MaxRequests = 2
		o.Catalog = spy{Catalog: o.Catalog, load: func(context.Context) (*catalog.Table, error) {
			entered <- struct{}{}
			<-leave
			return nil, nil
		}}
	})
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { ask{method: "GET", path: table}.of(h) })
		<-entered
	}
	w := ask{method: "GET", path: "/v1/config"}.want(t, h, 503)
	if w.Header().Get("Retry-After") != "1" || errorOf(t, w).Error.Type != "SlowDownException" {
		t.Errorf("%v %s", w.Header(), w.Body)
	}
	// Changes have their own request slots.
	createNamespace(t, h, "while reads wait")
	// A health check is never refused because of load.
	ask{method: "GET", path: "/health"}.want(t, h, 200)
	close(leave)
	wg.Wait()
	ask{method: "GET", path: "/v1/config"}.want(t, h, 200)
}

// If the object store hangs, changes fill all their request slots. Reads don't need the store, and must still be served.
func TestStuckChangesLeaveRoomForReads(t *testing.T) {
	t.Parallel()
	entered, leave := make(chan struct{}), make(chan struct{})
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.MaxRequests = 2
		o.Catalog = spy{Catalog: o.Catalog, drop: func(context.Context, ledger.Change) error {
			entered <- struct{}{}
			<-leave
			return nil
		}}
	})
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { ask{method: "DELETE", path: "/v1/default/namespaces/a"}.of(h) })
		<-entered
	}
	ask{method: "POST", path: "/v1/default/namespaces", body: `{"namespace":["b"]}`}.wantError(t, h, 503, "SlowDownException")
	ask{method: "GET", path: "/v1/config"}.want(t, h, 200)
	close(leave)
	wg.Wait()
}

func TestDeadline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newSite(t).node("n1", func(o *nodeOptions) {
			o.RequestTimeout = time.Second
			o.Catalog = spy{Catalog: o.Catalog,
				load: func(ctx context.Context) (*catalog.Table, error) { <-ctx.Done(); return nil, ctx.Err() },
				commit: func(ctx context.Context, _ ledger.Change, _ catalog.CommitTable) (*catalog.Table, error) {
					<-ctx.Done()
					return nil, &ledger.Error{Kind: ledger.KindCommitUnknown, Message: "unknown", Cause: ctx.Err()}
				},
			}
		})
		w := ask{method: "GET", path: table}.want(t, h, 503)
		if w.Header().Get("Retry-After") == "" {
			t.Error("no Retry-After where nothing was begun")
		}
		w = ask{method: "POST", path: table, body: `{}`}.want(t, h, 500)
		if w.Header().Get("Retry-After") != "" || errorOf(t, w).Error.Type != "CommitStateUnknownException" {
			t.Errorf("%v %s", w.Header(), w.Body)
		}
	})
}

func TestPanic(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	panics := 0
	var done []middleware.Done
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.Logger = slog.New(slog.NewJSONHandler(&log, nil))
		o.Events.Panicked = func() { panics++ }
		o.Events.RequestDone = func(d middleware.Done) { done = append(done, d) }
		o.Catalog = spy{Catalog: o.Catalog, load: func(context.Context) (*catalog.Table, error) { panic("out of order") }}
	})
	w := ask{method: "GET", path: table, header: http.Header{"X-Request-Id": {"r-1"}}}.want(t, h, 500)
	body := errorOf(t, w)
	if body.Error.Type != "InternalServerError" || !strings.Contains(body.Error.Message, "r-1") || strings.Contains(body.Error.Message, "out of order") {
		t.Errorf("%s", w.Body)
	}
	var line struct {
		Level, Msg, Panic, Stack string
		RequestID                string `json:"request_id"`
	}
	if err := json.NewDecoder(&log).Decode(&line); err != nil {
		t.Fatal(err)
	}
	if line.Level != "ERROR" || line.RequestID != "r-1" || line.Panic != "out of order" || !strings.Contains(line.Stack, "limits_test.go") {
		t.Errorf("%+v", line)
	}
	if panics != 1 || len(done) != 1 || done[0].Status != 500 || done[0].Route != "/v1/{prefix}/namespaces/{namespace}/tables/{table}" || done[0].ErrorType != "InternalServerError" {
		t.Errorf("%d panics, %+v", panics, done)
	}
	ask{method: "GET", path: "/v1/config"}.want(t, h, 200)
}

// Errors, the log and idempotency records quote a client's input. The length of each quote must be bounded, however long the input is.
func TestQuotedTextIsBounded(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	s := newSite(t)
	h := s.node("n1", func(o *nodeOptions) { o.Logger = slog.New(slog.NewJSONHandler(&log, nil)) })
	createNamespace(t, h, "a")
	long := strings.Repeat("x", 1<<20)
	properties := ask{method: "POST", path: "/v1/default/namespaces/a/properties", body: `{"removals":["` + long + `"],"updates":{"` + long + `":"v"}}`}
	drop := ask{method: "DELETE", path: "/v1/default/namespaces/" + strings.Repeat(strings.Repeat("y", 500)+"%1F", 30) + "z"}
	for _, a := range []struct {
		ask
		status int
	}{{properties, 422}, {drop, 404}} {
		a.header = http.Header{"Idempotency-Key": {uuid.NewString()}}
		first := a.want(t, h, a.status).Body.String()
		if len(first) > 3000 {
			t.Errorf("%s %.60s: an answer of %d bytes", a.method, a.path, len(first))
		}
		if again := a.want(t, h, a.status).Body.String(); again != first {
			t.Errorf("the repeat reads %.200q, the first %.200q", again, first)
		}
	}
	for _, line := range strings.Split(log.String(), "\n") {
		if len(line) > 32<<10 { // the line includes the request's path
			t.Errorf("a line of %d bytes: %.200s", len(line), line)
		}
	}
}

func TestAccessLog(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	var done []middleware.Done
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.Logger = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		o.Events.RequestDone = func(d middleware.Done) { done = append(done, d) }
	})
	createNamespace(t, h, "a")
	ask{method: "GET", path: "/v1/default/namespaces/b"}.want(t, h, 404)
	ask{method: "BREW", path: "/no/where"}.want(t, h, 404)
	type line struct {
		Level, Method, Route, Path, Principal, Error string
		Status                                       int
		RequestID                                    string `json:"request_id"`
	}
	var lines []line
	for dec := json.NewDecoder(&log); dec.More(); {
		var l line
		if err := dec.Decode(&l); err != nil {
			t.Fatal(err)
		}
		if l.RequestID == "" {
			t.Errorf("no request id: %+v", l)
		}
		l.RequestID = ""
		lines = append(lines, l)
	}
	want := []line{
		{Level: "DEBUG", Method: "POST", Route: "/v1/{prefix}/namespaces", Path: "/v1/default/namespaces", Principal: "id-admin", Status: 200},
		{Level: "DEBUG", Method: "GET", Route: "/v1/{prefix}/namespaces/{namespace}", Path: "/v1/default/namespaces/b", Principal: "id-admin", Status: 404, Error: "Namespace does not exist: b"},
		{Level: "INFO", Method: "OTHER", Route: "none", Path: "/no/where", Status: 404, Error: "no such path"},
	}
	if len(lines) != 3 || lines[0] != want[0] || lines[1] != want[1] || lines[2] != want[2] {
		t.Errorf("got %+v\nwant %+v", lines, want)
	}
	if len(done) != 3 || done[2].Method != "OTHER" || done[2].Route != "none" {
		t.Errorf("%+v", done)
	}
}
