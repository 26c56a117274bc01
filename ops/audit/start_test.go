package audit_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/floeberg/floeberg/ops/audit"
)

// This test counts allocations, so it is not parallel.
func TestStartParsesOnlyRecentLines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	run := func(records int) {
		file, err := audit.OpenFile(audit.FileOptions{Path: path, Now: time.Now})
		if err != nil {
			t.Fatal(err)
		}
		log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{file}, OnFailure: audit.Refuse, Recent: 5})
		if err != nil {
			t.Fatal(err)
		}
		for range records {
			log.Add(audit.Record{Event: audit.Decision, Decision: audit.Allow})
		}
		if err := log.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	const lines = 2000
	run(lines)
	if n := testing.AllocsPerRun(1, func() { run(0) }); n > lines {
		t.Errorf("%v allocations for %d lines", n, lines)
	}
}
