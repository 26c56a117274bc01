package audit_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// clock is a fake clock that tests advance.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func newClock() *clock { return &clock{now: time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)} }

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// testSink is a sink whose behavior the test controls.
type testSink struct {
	mu     sync.Mutex
	lines  []string
	fail   bool
	hold   chan struct{} // if not nil, writes block until it is closed
	inside chan struct{} // signals the start of each write
}

var errTrial = errors.New("no room left")

func (s *testSink) Name() string { return "trial" }

func (s *testSink) Write(lines []byte) error {
	s.mu.Lock()
	hold, inside := s.hold, s.inside
	s.mu.Unlock()
	if inside != nil {
		inside <- struct{}{}
	}
	if hold != nil {
		<-hold
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail {
		return errTrial
	}
	s.lines = append(s.lines, strings.Split(strings.TrimSuffix(string(lines), "\n"), "\n")...)
	return nil
}

func (s *testSink) Sync() error   { return nil }
func (s *testSink) Reopen() error { return nil }
func (s *testSink) Close() error  { return nil }

func (s *testSink) setFail(fail bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail = fail
}

func (s *testSink) events(t testing.TB) []audit.Event {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []audit.Event
	for _, raw := range s.lines {
		out = append(out, parse(t, raw).Event)
	}
	return out
}

func parse(t testing.TB, raw string) *audit.Line {
	t.Helper()
	line, err := audit.ParseLine([]byte(raw))
	if err != nil {
		t.Fatalf("%q: %v", raw, err)
	}
	return line
}

// open opens a log that is closed when the test ends.
func open(t testing.TB, opts audit.Options) *audit.Log {
	t.Helper()
	if opts.Node == "" {
		opts.Node = "n1"
	}
	log, err := audit.Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), await.Timeout) // the test's own context has ended
		defer cancel()
		if err := log.Close(ctx); err != nil && !errors.Is(err, errTrial) {
			t.Logf("closing the log: %v", err)
		}
	})
	return log
}

// openFile opens the file sink of a directory.
func openFile(t testing.TB, dir string, c *clock, adjust ...func(*audit.FileOptions)) *audit.File {
	t.Helper()
	opts := audit.FileOptions{Path: filepath.Join(dir, "audit.jsonl"), Now: c.Now}
	for _, a := range adjust {
		a(&opts)
	}
	f, err := audit.OpenFile(opts)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// writeLog simulates one process: it writes n records and stops.
func writeLog(t testing.TB, dir string, c *clock, n int, adjust ...func(*audit.FileOptions)) []audit.Mark {
	t.Helper()
	log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{openFile(t, dir, c, adjust...)}, Now: c.Now, OnFailure: audit.Refuse})
	if err != nil {
		t.Fatal(err)
	}
	for range n {
		c.advance(time.Millisecond)
		if err := log.AddBefore(t.Context(), audit.Record{Event: audit.Decision, Decision: audit.Allow, Action: "CommitTable", Principal: "p"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := log.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	return log.Marks()
}

// files returns the paths of the audit log's files in a directory, the oldest first.
func files(t testing.TB, dir string) []string {
	t.Helper()
	paths, err := audit.Files(filepath.Join(dir, "audit.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func lines(t testing.TB, paths ...string) []string {
	t.Helper()
	var out []string
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, strings.SplitAfter(strings.TrimSuffix(string(raw), "\n"), "\n")...)
	}
	for i := range out {
		out[i] = strings.TrimSuffix(out[i], "\n")
	}
	return out
}

// heads converts marks to the heads that the cluster stores.
func heads(marks ...[]audit.Mark) []audit.Head {
	h := audit.Head{Node: "n1", Sink: "file"}
	for _, run := range marks {
		for _, m := range run {
			h.Kept = cmp.Or(m.Kept, h.Kept)
			h.Runs = append(h.Runs, audit.RunHead{Run: m.Run, First: m.First, Seq: m.Seq, Hash: m.Hash.String()})
		}
	}
	return []audit.Head{h}
}

func find(t testing.TB, log *audit.Log, q audit.Query, after audit.Position, most int) []audit.Record {
	t.Helper()
	found, err := log.Find(t.Context(), q, after, most)
	if err != nil {
		t.Fatal(err)
	}
	return found.Records
}

// problems returns an error for each sink that does not work.
func problems(log *audit.Log) (all []error) {
	for _, s := range log.Status() {
		if s.Problem != nil {
			all = append(all, s.Problem)
		}
	}
	return all
}
