package dev_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/app/dev"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// The test's binary also plays the node: it listens on the HTTP address, reports that it is ready,
// and stops on SIGTERM.
const (
	asNode = "PLAY_NODE"
	broken = "broken"
	// foreign is the value of asNode that makes the process act as a node of another cluster.
	foreign = "foreign"
)

func TestMain(m *testing.M) {
	switch os.Getenv(asNode) {
	case "":
		os.Exit(m.Run())
	case broken:
		fmt.Println("the disk is gone")
		os.Exit(1)
	}
	playNode()
}

func playNode() {
	arg := func(name string) string { return os.Args[slices.Index(os.Args, name)+1] }
	at := arg("--http-listen")
	fmt.Println(os.Args)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	server := &http.Server{Addr: at, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Floeberg-Node", arg("--node-id"))
		known := r.Header.Get("Authorization") == "Bearer "+os.Getenv("FLOEBERG_BOOTSTRAP_KEY") && os.Getenv(asNode) != foreign
		if r.URL.Path != "/ready" && !known {
			w.WriteHeader(http.StatusUnauthorized)
		}
		if r.URL.Path == "/once" {
			dieOnce(w, r, filepath.Join(filepath.Dir(arg("--data-dir")), "died"))
		}
	})}
	go func() {
		<-signals
		_ = server.Shutdown(context.Background())
	}()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println("drained")
}

// dieOnce makes the first node that receives the request exit without responding. The next node echoes both the
// original request and the retry.
func dieOnce(w http.ResponseWriter, r *http.Request, file string) {
	body, _ := io.ReadAll(r.Body)
	got := fmt.Sprintf("%s %s %s %s\n", r.Method, r.RequestURI, r.Header.Get("Idempotency-Key"), body)
	before, err := os.ReadFile(file)
	if err == nil {
		fmt.Fprintf(w, "%s%s", before, got)
		return
	}
	if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
		fmt.Println(err)
	}
	os.Exit(1)
}

// screen has the messages for the user.
type screen struct{ output.Buffer }

// await waits for a message that matches the pattern, and returns its groups.
func (s *screen) await(t *testing.T, pattern string) []string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	var groups []string
	await.Success(t, fmt.Sprintf("a message like %q", pattern), func() error {
		if groups = re.FindStringSubmatch(s.String()); groups == nil {
			return fmt.Errorf("the messages are:\n%s", s.String())
		}
		return nil
	})
	return groups
}

type session struct {
	screen
	signals chan os.Signal
	ended   chan error
}

// rowLength is the number of consecutive ports that the proxy and three nodes span.
const rowLength = 204

// start runs a cluster.
func start(t *testing.T, opts dev.Options) *session {
	t.Helper()
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := &session{signals: make(chan os.Signal, 2), ended: make(chan error, 1)}
	opts.Binary, opts.Out = binary, &s.screen
	if opts.Environ == nil {
		opts.Environ = append(os.Environ(), asNode+"=yes")
	}
	opts.RestartAfter = 10 * time.Millisecond
	go func() { s.ended <- dev.Run(context.WithoutCancel(t.Context()), opts, s.signals) }()
	return s
}

func (s *session) stop(t *testing.T) {
	t.Helper()
	s.signals <- os.Interrupt
	s.wait(t)
}

func (s *session) wait(t *testing.T) {
	t.Helper()
	select {
	case err := <-s.ended:
		if err != nil {
			t.Errorf("it ended with %v", err)
		}
	case <-time.After(await.Timeout):
		t.Fatalf("it did not end:\n%s", s.String())
	}
}

func alive(pid int) bool { return syscall.Kill(pid, 0) == nil }

func pids(t *testing.T, s *session) []int {
	t.Helper()
	var out []int
	for _, m := range regexp.MustCompile(`(?m)^  node\d .*kill -9 (\d+)`).FindAllStringSubmatch(s.String(), -1) {
		pid, err := strconv.Atoi(m[1])
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, pid)
	}
	return out
}

func TestTemporaryCluster(t *testing.T) {
	t.Parallel()
	s := start(t, dev.Options{Port: port.Row(t, rowLength)})
	dir := s.await(t, `Starting 3 nodes in (\S+)`)[1]
	s.await(t, `Ctrl-C stops the nodes and deletes the tables`)
	running := pids(t, s)
	if len(running) != 3 {
		t.Fatalf("three nodes should be shown:\n%s", s.String())
	}
	shown := s.String()
	for _, want := range []string{filepath.Join(dir, "snippet.py"), "Admin key:  fb_", "http://127.0.0.1:"} {
		if !strings.Contains(shown, want) {
			t.Errorf("%q is not shown", want)
		}
	}
	if lines := strings.Count(shown, "\n"); lines > 20 {
		t.Errorf("the start prints %d lines:\n%s", lines, shown)
	}
	for _, file := range []string{"admin.key", "snippet.py", "node1.log"} {
		info, err := os.Stat(filepath.Join(dir, file))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", file, info, err)
		}
	}

	if err := syscall.Kill(running[1], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	s.await(t, fmt.Sprintf(`node2 \(pid %d\) ended: signal: killed`, running[1]))
	again, err := strconv.Atoi(s.await(t, `node2 runs again: kill -9 (\d+)`)[1])
	if err != nil || again == running[1] {
		t.Errorf("pid %d, %v", again, err)
	}
	s.await(t, `node2 is ready`)

	s.stop(t)
	for _, pid := range []int{running[0], again, running[2]} {
		if alive(pid) {
			t.Errorf("process %d was left behind", pid)
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary folder is still there: %v", err)
	}
}

func TestClusterInAKeptFolder(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "cluster")
	type place struct {
		Nodes []struct{ HTTP string }
	}
	read := func() (p place, key string) {
		raw, err := os.ReadFile(filepath.Join(dir, "cluster.json"))
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(raw, &p); err != nil {
			t.Fatal(err)
		}
		k, err := os.ReadFile(filepath.Join(dir, "admin.key"))
		if err != nil {
			t.Fatal(err)
		}
		return p, string(k)
	}
	opts := dev.Options{Nodes: 2, Dir: dir, Port: port.Row(t, rowLength)}
	first := start(t, opts)
	first.await(t, `Ctrl-C stops the nodes\.`)
	before, key := read()

	other := start(t, opts)
	select {
	case err := <-other.ended:
		if err == nil || !strings.Contains(err.Error(), "already running") {
			t.Errorf("a second one in the same folder: %v", err)
		}
	case <-time.After(await.Timeout):
		t.Fatal("a second one runs in the same folder")
	}
	first.stop(t)
	log, err := os.ReadFile(filepath.Join(dir, "node1.log"))
	if err != nil || !strings.Contains(string(log), "drained") {
		t.Errorf("the nodes were not asked to drain: %q, %v", log, err)
	}

	second := start(t, opts)
	second.await(t, `Ctrl-C stops the nodes\.`)
	after, again := read()
	if fmt.Sprint(before) != fmt.Sprint(after) || key != again {
		t.Errorf("before %v %q, after %v %q", before, key, after, again)
	}
	second.stop(t)

	opts.Nodes = 3
	third := start(t, opts)
	if err := <-third.ended; err == nil || !strings.Contains(err.Error(), "--nodes 2") {
		t.Errorf("another number of nodes: %v", err)
	}
}

// Another process can take a node's port after the port was found to be free, but before the node starts. Run must then fail with an error
// that says so.
func TestPortOfAnotherProgram(t *testing.T) {
	t.Parallel()
	s := start(t, dev.Options{Nodes: 1, Port: port.Row(t, rowLength), ReadyWithin: time.Second, Environ: append(os.Environ(), asNode+"="+foreign)})
	select {
	case err := <-s.ended:
		if err == nil || !strings.Contains(err.Error(), "another process responds at http://127.0.0.1:") {
			t.Errorf("got %v", err)
		}
	case <-time.After(await.Timeout):
		t.Fatal("it goes on")
	}
}

func TestNodeThatCannotStart(t *testing.T) {
	t.Parallel()
	s := start(t, dev.Options{Nodes: 1, Port: port.Row(t, rowLength), Environ: append(os.Environ(), asNode+"="+broken)})
	select {
	case err := <-s.ended:
		if err == nil || !strings.Contains(err.Error(), "the disk is gone") {
			t.Errorf("got %v", err)
		}
	case <-time.After(await.Timeout):
		t.Fatal("it goes on")
	}
}

// A node that dies during a request may have applied the change. If the next node refuses the retry, the client must get
// a 500 and not that refusal.
func TestRefusalAfterALoss(t *testing.T) {
	t.Parallel()
	s := start(t, dev.Options{Nodes: 2, Dir: filepath.Join(t.TempDir(), "cluster"), Port: port.Row(t, rowLength)})
	shown := s.await(t, `(?m)^export FLOEBERG_ADDR=(http://\S+) `)
	defer s.stop(t)
	// The nodes refuse requests without a key. A node dies during the first request, so the client gets a 500. No node dies during the second
	// request, so the client gets the refusal.
	for _, want := range []int{http.StatusInternalServerError, http.StatusUnauthorized} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, shown[1]+"/once", nil)
		if err != nil {
			t.Fatal(err)
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		if res.StatusCode != want {
			t.Errorf("got %s, want %d", res.Status, want)
		}
	}
}

// The printed address keeps working after the loss of any node. If a node dies during a request, the proxy retries the request. The retry of a
// change has the same Idempotency-Key as the first attempt.
func TestAddressOutlivesNodes(t *testing.T) {
	t.Parallel()
	for name, nodes := range map[string]int{"another node answers": 2, "the restarted node answers": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "cluster")
			s := start(t, dev.Options{Nodes: nodes, Dir: dir, Port: port.Row(t, rowLength)})
			shown := s.await(t, `(?m)^export FLOEBERG_ADDR=(http://\S+) FLOEBERG_KEY=(fb_\S+)$`)
			defer s.stop(t)
			for _, c := range []struct{ method, body, key string }{
				{http.MethodPost, "a change", ""}, {http.MethodPost, "", "key-of-the-client"}, {http.MethodGet, "", ""},
			} {
				req, err := http.NewRequestWithContext(t.Context(), c.method, shown[1]+"/once?a=%2F;b", strings.NewReader(c.body))
				if err != nil {
					t.Fatal(err)
				}
				req.Header.Set("Authorization", "Bearer "+shown[2])
				if c.key != "" {
					req.Header.Set("Idempotency-Key", c.key)
				}
				res, err := http.DefaultClient.Do(req)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(res.Body)
				res.Body.Close()
				first, second, _ := bytes.Cut(got, []byte("\n"))
				fields := strings.Split(string(first), " ")
				if err != nil || res.StatusCode != http.StatusOK || string(first)+"\n" != string(second) || len(fields) < 4 ||
					fields[0] != c.method || fields[1] != "/once?a=%2F;b" || strings.Join(fields[3:], " ") != c.body {
					t.Errorf("%+v: %d %q, %v", c, res.StatusCode, got, err)
				} else if key := fields[2]; (key == "") != (c.method == http.MethodGet) || c.key != "" && key != c.key {
					t.Errorf("%+v: Idempotency-Key %q", c, key)
				}
				if err := os.Remove(filepath.Join(dir, "died")); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func TestTakenPort(t *testing.T) {
	t.Parallel()
	first := port.Row(t, rowLength)
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", first+1))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dir := filepath.Join(t.TempDir(), "cluster")
	s := start(t, dev.Options{Nodes: 1, Dir: dir, Port: first, PortChosen: true})
	if err := <-s.ended; err == nil || !strings.Contains(err.Error(), fmt.Sprintf("uses port %d: choose others with --port", first+1)) {
		t.Errorf("got %v", err)
	}
	// The previous run left nothing that blocks the directory, so a new run can use it at once.
	again := start(t, dev.Options{Nodes: 1, Dir: dir, Port: port.Row(t, rowLength)})
	again.await(t, `Ctrl-C stops the nodes\.`)
	again.stop(t)
	// An existing cluster can restart with a different proxy port.
	free := port.Row(t, rowLength)
	moved := start(t, dev.Options{Nodes: 1, Dir: dir, Port: free, PortChosen: true})
	moved.await(t, fmt.Sprintf(`(?m)^export FLOEBERG_ADDR=http://127.0.0.1:%d `, free))
	moved.stop(t)

	byDefault := start(t, dev.Options{Nodes: 1, Port: first})
	byDefault.await(t, fmt.Sprintf(`(?m)^Another process uses port %d, so free ports are used instead; to choose them, run \S+ dev --port %d\.$`, first+1, first+1000))
	byDefault.await(t, `Ctrl-C stops the nodes`)
	byDefault.stop(t)
}

func TestFolderWithOtherFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "thesis.txt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s := start(t, dev.Options{Nodes: 1, Dir: dir})
	if err := <-s.ended; err == nil || !strings.Contains(err.Error(), "thesis.txt") || !strings.Contains(err.Error(), "--dir") {
		t.Errorf("got %v", err)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("%v, %v", files, err)
	}
}

func TestChosenSettings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	chosen := map[string]string{"warehouse-locations": "s3://lake", "backup-store": ""}
	s := start(t, dev.Options{Port: port.Row(t, rowLength), Nodes: 1, Dir: dir, Settings: chosen})
	s.await(t, `Ctrl-C stops the nodes`)
	s.stop(t)
	if log, err := os.ReadFile(filepath.Join(dir, "node1.log")); err != nil || !bytes.Contains(log, []byte("--warehouse-locations=s3://lake")) || bytes.Contains(log, []byte("backups")) {
		t.Errorf("the node got %s, %v", log, err)
	}
	if shown := s.String(); !strings.Contains(shown, "Backups:    none") {
		t.Errorf("it doesn't say that there are no backups:\n%s", shown)
	}
}
