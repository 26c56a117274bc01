//go:build integration

package cluster_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// flipAt flips a bit of a file in place, even if a process has it open.
func flipAt(t *testing.T, path string, at int64) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 1)
	_, err = file.ReadAt(b, at)
	b[0] ^= 0x08
	if err == nil {
		_, err = file.WriteAt(b, at)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatalf("%s, byte %d: %v", path, at, err)
	}
}

// only finds a file by a glob pattern in a node's data directory, and returns the file's path and size. If several files match, the last one
// is used.
func only(t *testing.T, n *cluster.Node, pattern string) (path string, size int64) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(n.Dir, pattern))
	if err != nil || len(found) == 0 {
		t.Fatalf("%s of %s: %v, %v", pattern, n.ID, found, err)
	}
	info, err := os.Stat(found[len(found)-1])
	if err != nil {
		t.Fatal(err)
	}
	return found[len(found)-1], info.Size()
}

// lastWords returns the last log line of a node that exited. It fails the test unless the node exited with code 1 and an error message, without a
// stack trace.
func lastWords(t *testing.T, n *cluster.Node, code int) string {
	t.Helper()
	log := n.Log(12)
	lines := strings.Split(log, "\n")
	last := lines[len(lines)-1]
	if code != 1 || strings.Contains(log, "goroutine ") || !strings.HasPrefix(last, "floeberg: ") {
		t.Errorf("%s ended with exit code %d and\n%s", n.ID, code, log)
	}
	return last
}

// readyOrEnded waits until a node is ready or has exited, and returns its last log line if it
// exited.
func readyOrEnded(t *testing.T, n *cluster.Node) (ready bool, words string) {
	t.Helper()
	await.Success(t, n.ID+" to be ready or to end", func() error {
		if !n.Running() {
			return nil
		}
		return n.Ready(t.Context())
	})
	if n.Running() {
		return true, ""
	}
	code, err := n.Exit(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	return false, lastWords(t, n, code)
}

// TestDamagedFiles damages a follower's data directory in several ways, and starts the follower after each damage. The node must name the damaged
// file and exit, or serve correct data. The other nodes go on.
func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	var tables []string
	for range 8 {
		name, _ := must.Table(t, c, ns)
		tables = append(tables, name)
	}
	i := (s.MustLeader(t) + 1) % 3
	n := s.Nodes[i]
	// From here on, send requests only to the two undamaged nodes.
	c = c.With(func(o *client.Options) { o.URLs = []string{s.Nodes[(i+1)%3].URL, s.Nodes[(i+2)%3].URL} })
	if err := n.Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	whole := t.TempDir()
	if err := os.CopyFS(whole, os.DirFS(n.Dir)); err != nil {
		t.Fatal(err)
	}
	const log, state = "raft/raft.db", "state/state-*/"
	// inLog damages one byte at each occurrence of the given text in the Raft log file. The last parameter is the byte's offset from the start
	// of the text. Bolt keeps older copies of its pages in the file, so the text can occur several times.
	inLog := func(t *testing.T, mark string, behind int) {
		t.Helper()
		path, _ := only(t, n, log)
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		flipped := 0
		for at := 0; ; at++ {
			next := bytes.Index(data[at:], []byte(mark))
			if next < 0 {
				break
			}
			at += next
			flipAt(t, path, int64(at+behind))
			flipped++
		}
		if flipped == 0 {
			t.Fatalf("no %q in %s", mark, path)
		}
	}
	for name, tc := range map[string]struct {
		damage func(t *testing.T)
		// The node's last log line must contain the text in the field "ends". If the field is "", the node may become ready instead of exiting.
		ends string
	}{
		"an entry":              {func(t *testing.T) { inLog(t, tables[3], 0) }, "raft/raft.db: log entry "},
		"the checksums":         {func(t *testing.T) { inLog(t, "\xf1sum", 6) }, "raft/raft.db: "},
		"first page of the log": {func(t *testing.T) { path, _ := only(t, n, log); flipAt(t, path, 20); flipAt(t, path, 4096+20) }, "raft/raft.db: "},
		"a page of the log":     {func(t *testing.T) { path, size := only(t, n, log); flipAt(t, path, size/2/4096*4096+8) }, ""},
		"log cut short": {func(t *testing.T) {
			path, _ := only(t, n, log)
			if err := os.Truncate(path, 12288); err != nil {
				t.Fatal(err)
			}
		}, "raft.db"},
		"log lost": {func(t *testing.T) {
			path, _ := only(t, n, log)
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}, "raft/raft.db is missing"},
		"a block of the state":      {func(t *testing.T) { path, _ := only(t, n, state+"*.sst"); flipAt(t, path, 30) }, "state/state-"},
		"the end of a table":        {func(t *testing.T) { path, size := only(t, n, state+"*.sst"); flipAt(t, path, size-30) }, "state/state-"},
		"the state's list of files": {func(t *testing.T) { path, _ := only(t, n, state+"MANIFEST-*"); flipAt(t, path, 12) }, "state/state-"},
		"CURRENT":                   {func(t *testing.T) { path, _ := only(t, n, "state/CURRENT"); flipAt(t, path, 3) }, "state/CURRENT"},
	} {
		t.Run(name, func(t *testing.T) {
			if err := errors.Join(os.RemoveAll(n.Dir), os.CopyFS(n.Dir, os.DirFS(whole))); err != nil {
				t.Fatal(err)
			}
			tc.damage(t)
			if err := n.Start(); err != nil {
				t.Fatal(err)
			}
			added, _ := must.Table(t, c, ns) // a change while the node is down
			ready, words := readyOrEnded(t, n)
			if tc.ends != "" && (ready || !strings.Contains(words, tc.ends)) {
				t.Errorf("ready: %t, last log line: %s", ready, words)
			}
			if ready {
				for _, name := range append(tables, added) {
					if got, want := must.Load(t, s.At(i), ns, name), must.Load(t, c, ns, name); got.MetadataLocation != want.MetadataLocation {
						t.Errorf("got %s, want %s", got.MetadataLocation, want.MetadataLocation)
					}
				}
				if err := n.Kill9(); err != nil {
					t.Fatal(err)
				}
			}
			t.Logf("ready: %t, last log line: %s", ready, words)
		})
	}
}

// verified has the fields that `cluster verify --output json` prints.
type verified struct {
	OK       bool    `json:"ok"`
	Index    uint64  `json:"index"`
	Checksum *string `json:"checksum"`
	Deep     bool    `json:"deep"`
	Nodes    []struct {
		ID       string  `json:"id"`
		Index    *uint64 `json:"index"`
		Checksum *string `json:"checksum"`
		Result   string  `json:"result"`
		Reason   *string `json:"reason"`
	} `json:"nodes"`
}

// verifyAt runs `cluster verify` and checks its exit code.
func verifyAt(t *testing.T, n *cluster.Node, code int, args ...string) (v verified, results string) {
	t.Helper()
	got, stdout, stderr := floeberg(t, n.URL, append([]string{"cluster", "verify", "--output", "json"}, args...)...)
	if got != code {
		t.Errorf("verify %v at %s: exit code %d, want %d: %s%s", args, n.ID, got, code, stdout, stderr)
	}
	if err := json.Unmarshal([]byte(stdout), &v); err != nil {
		t.Fatalf("%v: %s%s", err, stdout, stderr)
	}
	var out []string
	for _, n := range v.Nodes {
		out = append(out, n.ID+" "+n.Result)
	}
	return v, strings.Join(out, ", ")
}

// TestOddNodeIsStoppedAndReplaced tampers with the state of a stopped node. After a restart, the node must exit when the cluster compares the states,
// and an operator must be able to replace it. Then the test damages the disk of a running node while clients use that node.
func TestOddNodeIsStoppedAndReplaced(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Args: []string{"--verify-interval", "200ms", "--stabilize-after", "200ms"}})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	if v, results := verifyAt(t, s.Nodes[0], 0, "--deep"); !v.OK || !v.Deep || results != "n1 ok, n2 ok, n3 ok" || v.Checksum == nil {
		t.Errorf("before the damage: %+v", v)
	}
	if text := mustRun(t, s.Nodes[1], "cluster", "verify"); !strings.Contains(text, "all states are equal at index ") {
		t.Errorf("text output: %s", text)
	}

	leader := s.MustLeader(t)
	odd, other := s.Nodes[(leader+1)%3], s.Nodes[(leader+2)%3]
	if err := odd.Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	fsmtest.Tamper(t, filepath.Join(odd.Dir, "state"), []byte("\x70odd"), []byte("\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01x"), true)
	for _, says := range []string{"its state differs from that of the other nodes: at entry ", "STOPPED says: "} {
		if err := odd.Start(); err != nil {
			t.Fatal(err)
		}
		code, err := odd.Exit(patient(t))
		if err != nil {
			t.Fatal(err)
		}
		if words := lastWords(t, odd, code); !strings.Contains(words, says) || !strings.Contains(words, "cluster remove") {
			t.Errorf("the node exited with: %s", words)
		}
	}
	if log := s.Nodes[leader].Log(400); !strings.Contains(log, "THE STATE OF A NODE DIFFERS") {
		t.Errorf("the leader did not log the difference")
	}
	if _, results := verifyAt(t, other, 1); !strings.Contains(results, odd.ID+" unreachable") {
		t.Errorf("while the damaged node is down: %s", results)
	}

	if code, stdout, stderr := floeberg(t, "", "cluster", "recover", "--survey", "--data-dir", odd.Dir); code != 0 ||
		!strings.Contains(stdout, odd.ID) || !strings.Contains(stderr, "STOPPED") {
		t.Errorf("a survey must show the folder and its reason: exit code %d, %s %s", code, stdout, stderr)
	}
	if code, _, stderr := floeberg(t, "", "cluster", "recover", "--force", "--yes", "--data-dir", odd.Dir); code != 1 || !strings.Contains(stderr, "STOPPED") {
		t.Errorf("a recovery must refuse the folder: exit code %d, %s", code, stderr)
	}

	// docs/operations.md gives this command.
	mustRun(t, other, "cluster", "remove", odd.ID, "--yes")
	if err := os.RemoveAll(odd.Dir); err != nil {
		t.Fatal(err)
	}
	if err := odd.Start(); err != nil {
		t.Fatal(err)
	}
	awaitVoters(t, other, "n1", "n2", "n3")
	if v, results := verifyAt(t, odd, 0, "--deep"); !v.OK {
		t.Errorf("after the replacement: %s", results)
	}
	if got, want := must.Load(t, s.At((leader+1)%3), ns, name), must.Load(t, c, ns, name); got.MetadataLocation != want.MetadataLocation {
		t.Errorf("got %s, want %s", got.MetadataLocation, want.MetadataLocation)
	}

	// Now the disk goes bad under a running node that clients use.
	if err := errors.Join(other.Term(await.Timeout), other.Start()); err != nil {
		t.Fatal(err)
	}
	awaitNode(t, other)
	path, _ := only(t, other, "state/state-*/*.sst")
	made := writeUntilItEnds(t, s, (leader+2)%3)
	flipAt(t, path, 30)
	if v, results := verifyAt(t, s.Nodes[leader], 1, "--deep"); v.OK || !strings.Contains(results, other.ID+" damaged") {
		t.Errorf("after a byte was flipped: %s", results)
	}
	code, err := other.Exit(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	if words := lastWords(t, other, code); !strings.Contains(words, filepath.Base(path)) {
		t.Errorf("the node exited with: %s", words)
	}
	c = c.With(func(o *client.Options) { o.URLs = []string{s.Nodes[leader].URL, odd.URL} })
	counts := make(map[int]int)
	for ns, status := range made() {
		counts[status]++
		res := must.Send(t, c, client.Request{Method: http.MethodHead, Path: c.NamespacePath(ns)})
		there := res.Status == http.StatusNoContent
		switch {
		case status == http.StatusOK && !there:
			t.Errorf("%s was acknowledged, but is lost", ns)
		case status == http.StatusServiceUnavailable && there:
			t.Errorf("%s was refused with 503, but was made", ns)
		}
	}
	t.Logf("answers of the node before it exited (0 means none): %v", counts)
	if counts[http.StatusOK] == 0 {
		t.Error("the node answered no request before it exited")
	}
}

// writeUntilItEnds creates namespaces through one node until the node has exited. Afterwards, the returned function gives the HTTP status for each
// namespace. The status is 0 if there was no response.
func writeUntilItEnds(t *testing.T, s *cluster.Cluster, i int) (made func() map[string]int) {
	t.Helper()
	c := s.At(i)
	var mu sync.Mutex
	statuses := make(map[string]int)
	begun := make(chan struct{}) // closed after the first response
	var once sync.Once
	var writers sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	for w := range 4 {
		writers.Go(func() {
			for k := 0; ctx.Err() == nil && s.Nodes[i].Running(); k++ {
				ns := fmt.Sprintf("w%d_%d", w, k)
				// Omit the Idempotency-Key, so that the client never resends the request, and the response describes the only attempt. The client
				// still retries refused connections until ctx ends.
				req := client.NamespaceRequest(c, nil, ns)
				req.Key = client.NoKey
				res, err := c.Do(ctx, req)
				mu.Lock()
				statuses[ns] = 0
				if err == nil {
					statuses[ns] = res.Status
				}
				mu.Unlock()
				once.Do(func() { close(begun) })
			}
		})
	}
	<-begun
	return func() map[string]int {
		cancel()
		writers.Wait()
		return statuses
	}
}
