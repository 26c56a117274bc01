package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/bench"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// namespaces returns the top-level namespaces of a node.
func (n *served) namespaces(t *testing.T) string {
	t.Helper()
	stdout, _ := n.run(t, exitDone, "namespace", "list")
	return stdout
}

func TestBench(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.fill(t)
	before := n.namespaces(t)
	var report bench.Report
	// With a rate, all requests are sent, however slow the machine is.
	n.asJSON(t, &report, "bench", "--duration", "60ms", "--rate", "200", "--connections", "1,3")
	var found []string
	all := []string{"namespace-create", "namespace-drop", "namespace-list", "namespace-get", "table-list", "table-load",
		"table-load-304", "table-exists", "table-rename", "commit-properties", "append", "append-shared", "transaction", "mixed-read", "mixed-write", "table-create", "table-drop"}
	for _, res := range report.Results {
		if !slices.Contains(found, res.Operation) {
			found = append(found, res.Operation)
		}
		if mixed := strings.HasPrefix(res.Operation, "mixed-"); mixed && res.Requests == 0 && res.Failed == 0 {
			continue // all requests were of the other kind
		}
		if res.Requests == 0 || res.Failed > 0 || res.PerSecond <= 0 || res.P50Ms <= 0 || res.P50Ms > res.P99Ms || res.P99Ms > res.P999Ms {
			t.Errorf("%+v", res)
		}
		if res.CPUMs == nil || *res.MemoryMB < 1 {
			t.Errorf("%s: the node's own figures are missing", res.Operation)
		}
	}
	if diff := cmp.Diff(all, found); diff != "" || len(report.Results) != 2*len(found) {
		t.Errorf("%d results: %s", len(report.Results), diff)
	}
	if diff := cmp.Diff(before, n.namespaces(t)); diff != "" {
		t.Errorf("the namespaces changed: %s", diff)
	}
}

// A mistake ends the command at once, before it creates anything.
func TestBenchRefuses(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	wrong := "http://" + port.Address(t)
	var reader management.NewKey
	n.asJSON(t, &reader, "key", "create", "reader", "--group", "reader")
	for name, tc := range map[string]struct {
		args []string
		code int
		says string
	}{
		"one wrong address": {[]string{"--addr", n.url + "," + wrong, "--key", testKey}, exitFailed, wrong},
		"wrong key":         {[]string{"--addr", n.url, "--key", "fb_wrong"}, exitFailed, "the key is wrong, expired or revoked"},
		"read only":         {[]string{"--addr", n.url, "--key", reader.Key}, exitFailed, "preparing the benchmark: "},
		"wrong operation":   {[]string{"--addr", n.url, "--operations", "table-lode"}, exitUsage, "table-load,"},
		"no connections":    {[]string{"--addr", n.url, "--connections", "0"}, exitUsage, "--connections"},
		"no such process":   {[]string{"--addr", n.url, "--key", testKey, "--pid", "999999999"}, exitFailed, "process 999999999"},
		"half a credential": {[]string{"--addr", n.url, "--credential", "id"}, exitUsage, "ID:SECRET"},
	} {
		code, stdout, stderr := command(t, append([]string{"bench"}, tc.args...)...)
		if code != tc.code || !strings.Contains(lastLine(stderr), tc.says) || stdout != "" {
			t.Errorf("%s: exit code %d, %q %q", name, code, stdout, stderr)
		}
	}
}

// forward returns a handler that forwards requests to the node.
func (n *served) forward(t *testing.T) http.Handler {
	t.Helper()
	to, err := url.Parse(n.url)
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(to)
}

// newFaultyProxy forwards requests to a node, except those that answer refuses.
func newFaultyProxy(t *testing.T, n *served, response func(w http.ResponseWriter, r *http.Request) bool) string {
	t.Helper()
	forward := n.forward(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !response(w, r) {
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// Failed requests are counted by their code, and the run is no success. Tables whose creation is
// uncertain are removed too.
func TestBenchWithErrors(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	var loads atomic.Int64
	proxy := newFaultyProxy(t, n, func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet || !strings.Contains(r.URL.Path, "/tables/") {
			return false
		}
		switch loads.Add(1) % 10 {
		case 4:
			w.WriteHeader(http.StatusBadGateway)
		case 8:
			w.Header().Set("Content-Length", "100")
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		default:
			return false
		}
		return true
	})
	code, stdout, stderr := command(t, "bench", "--addr", proxy, "--key", testKey, "--operations", "table-load", "--duration", "200ms", "--rate", "200", "--connections", "2", "--output", "json")
	var report bench.Report
	if err := json.Unmarshal([]byte(stdout), &report); err != nil {
		t.Fatalf("%v: %s %s", err, stdout, stderr)
	}
	res := report.Results[0]
	if code != exitFailed || res.Errors["502"] == 0 || res.Errors["no answer"] == 0 || res.Requests == 0 || !strings.Contains(lastLine(stderr), "table-load with 2 connections: ") {
		t.Errorf("exit code %d, %+v %s", code, res, stderr)
	}
	if left := n.namespaces(t); left != "NAMESPACE\n" {
		t.Errorf("left: %s", left)
	}
}

// The credential is exchanged for a token, which is here the key of the node.
func TestBenchWithCredential(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	proxy := newFaultyProxy(t, n, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/v1/oauth/tokens" {
			return false
		}
		if r.FormValue("client_id")+r.FormValue("client_secret")+r.FormValue("scope") != "mesecretall" {
			t.Errorf("the request for a token has %v", r.Form)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"access_token":"` + testKey + `","token_type":"bearer","expires_in":3600}`))
		return true
	})
	code, stdout, stderr := command(t, "bench", "--addr", proxy, "--credential", "me:secret", "--oauth-scope", "all", "--operations", "table-exists",
		"--duration", "100ms", "--connections", "2", "--rate", "50")
	if lines := strings.Split(strings.TrimSpace(stdout), "\n"); code != exitDone || len(lines) != 2 || !strings.HasPrefix(lines[1], "table-exists  2  ") {
		t.Errorf("exit code %d, %s %s", code, stdout, stderr)
	}
}

// A server on another machine has its warehouse in a folder that does not exist here.
func TestBenchOfAnotherMachine(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	const elsewhere = "/not/on/this/machine"
	proxy := newFaultyProxy(t, n, func(w http.ResponseWriter, r *http.Request) bool {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(elsewhere), []byte(n.root))))
		r.ContentLength = -1
		response := httptest.NewRecorder()
		n.forward(t).ServeHTTP(response, r)
		maps.Copy(w.Header(), response.Header())
		w.Header().Del("Content-Length")
		w.WriteHeader(response.Code)
		_, _ = w.Write(bytes.ReplaceAll(response.Body.Bytes(), []byte(n.root), []byte(elsewhere)))
		return true
	})
	code, stdout, stderr := command(t, "bench", "--addr", proxy, "--key", testKey, "--operations", "append-shared", "--duration", "100ms", "--rate", "50", "--connections", "1")
	if lines := strings.Split(strings.TrimSpace(stdout), "\n"); code != exitDone || len(lines) != 2 {
		t.Errorf("exit code %d, %s %s", code, stdout, stderr)
	}
}

func TestBenchInterrupted(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	p := launch(t, "bench", "--addr", n.url, "--key", testKey, "--duration", "1m", "--connections", "2", "--operations", "table-create")
	await.True(t, "the measurement", func() bool { return strings.Contains(p.stderr.String(), "table-create, connections: 2") })
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if code := p.exit(t); code != exitFailed || lastLine(p.stderr.String()) != "floeberg: interrupted" {
		t.Errorf("exit code %d, %s", code, p.stderr.String())
	}
	if left := n.namespaces(t); left != "NAMESPACE\n" {
		t.Errorf("left: %s", left)
	}
}

// writeTwoReports writes a report and a changed one into files.
func writeTwoReports(t *testing.T, change func(r *bench.Result)) (before, after string) {
	t.Helper()
	cpu := 0.5
	res := bench.Result{Operation: "table-load", Connections: 10, Requests: 1000, PerSecond: 500, P50Ms: 10, P99Ms: 40, Errors: map[string]int{}, CPUMs: &cpu}
	dir := t.TempDir()
	write := func(name string) string {
		raw, err := json.Marshal(bench.Report{Results: []bench.Result{res}})
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	before = write("before")
	change(&res)
	return before, write("after")
}

func TestBenchCompare(t *testing.T) {
	t.Parallel()
	before, after := writeTwoReports(t, func(r *bench.Result) { r.PerSecond, r.P50Ms = 750, 5 })
	code, stdout, stderr := command(t, "bench", "--compare", before, after)
	for _, says := range []string{"table-load  10 ", "500 → 750 (+50 %)", "10 → 5 (-50 %)", "40 → 40 (+0 %)", "0.5 → 0.5 (+0 %)"} {
		if code != exitDone || !strings.Contains(stdout, says) {
			t.Errorf("exit code %d, no %q in %s %s", code, says, stdout, stderr)
		}
	}
	_, stdout, _ = command(t, "bench", "--compare", before, after, "--output", "csv")
	if rows, err := csv.NewReader(strings.NewReader(stdout)).ReadAll(); err != nil || len(rows) != 2 || rows[0][2] != "per_second" || rows[1][0] != "table-load" {
		t.Errorf("CSV: %v, %s", err, stdout)
	}
	if _, stdout, _ = command(t, "bench", "--compare", before, after, "--output", "html"); !strings.Contains(stdout, "<td>table-load</td>") {
		t.Errorf("HTML: %s", stdout)
	}
	_, other := writeTwoReports(t, func(r *bench.Result) { r.Connections = 50 })
	for _, tc := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{before, other}, exitFailed, "in common"},
		{[]string{before}, exitUsage, "two files"},
		{[]string{before, before + "x"}, exitUsage, "no such file"},
	} {
		code, _, stderr := command(t, append([]string{"bench", "--compare"}, tc.args...)...)
		if code != tc.code || !strings.Contains(stderr, tc.says) {
			t.Errorf("%v: exit code %d, %s", tc.args, code, stderr)
		}
	}
}

// With --slo, one of a thousand requests may fail, but not two. The command runs in virtual time, which stands still
// while a connection is open. So each answer takes no time, however busy the machine is.
func TestBenchObjectives(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	// The first call starts goroutines that never end, so it must not be in virtual time.
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	stop()
	for _, tc := range []struct {
		failures int64
		code     int
		says     string
	}{
		{1, exitDone, ""},
		{2, exitFailed, "floeberg: objectives missed: table-exists with 2 connections: 2 of 1000 requests failed"},
	} {
		var asked atomic.Int64
		proxy := newFaultyProxy(t, n, func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("Connection", "close")
			if r.Method != http.MethodHead {
				return false
			}
			// The command's first request only checks that the server supports the operation.
			if i := asked.Add(1); i > 1 && i <= 1+tc.failures {
				w.WriteHeader(http.StatusBadGateway)
			} else {
				w.WriteHeader(http.StatusNoContent)
			}
			return true
		})
		synctest.Test(t, func(t *testing.T) {
			code, stdout, stderr := command(t, "bench", "--addr", proxy, "--key", testKey, "--operations", "table-exists",
				"--connections", "2", "--duration", "1s", "--rate", "1000", "--output", "csv", "--slo")
			if code != tc.code || !strings.Contains(stdout, fmt.Sprint(tc.failures, " × 502")) || !strings.HasSuffix(lastLine(stderr), tc.says) {
				t.Errorf("%d of 1000 requests failed: exit code %d, %s %s", tc.failures, code, stdout, stderr)
			}
		})
	}
}
