package heads_test

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/audit/heads"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

// After Close, the state has the position of the last record.
func TestPublish(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledgertest.NewLog(t), ledger.Options{})
	log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{audit.NewStream("out", io.Discard)}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	publisher := heads.Start(heads.Options{
		Log: log, Ledger: l, Node: "n1", HasLeader: func() bool { return true }, Logger: slog.New(slog.DiscardHandler),
	})
	log.Add(audit.Record{Event: audit.Decision})
	if err := publisher.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	got, err := heads.Read(t.Context(), l, ledger.Read{})
	if err != nil || len(got) != 1 || got[0].Node != "n1" || got[0].Sink != "out" || len(got[0].Runs) != 1 {
		t.Fatalf("got %+v, %v", got, err)
	}
	last := log.Marks()[0]
	if run := got[0].Runs[0]; run.Seq != last.Seq || run.Hash != last.Hash.String() || run.Run != last.Run {
		t.Errorf("got %+v, want %+v", run, last)
	}
}

// If a node starts a new audit log because its data directory was emptied, verification succeeds with a note. Verification fails
// if only the log was deleted, or if the log was truncated.
func TestNewLog(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		emptied, truncated, wantOK bool
	}{
		"emptied data folder":    {emptied: true, wantOK: true},
		"deleted log":            {},
		"emptied, and truncated": {emptied: true, truncated: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := ledger.New(ledgertest.NewLog(t), ledger.Options{})
			path := filepath.Join(t.TempDir(), "audit.jsonl")
			run := func(newFolder bool) {
				t.Helper()
				file, err := audit.OpenFile(audit.FileOptions{Path: path, Now: time.Now})
				if err != nil {
					t.Fatal(err)
				}
				log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{file}, NewFolder: newFolder})
				if err != nil {
					t.Fatal(err)
				}
				publisher := heads.Start(heads.Options{
					Log: log, Ledger: l, Node: "n1", HasLeader: func() bool { return true }, Logger: slog.New(slog.DiscardHandler),
				})
				log.Add(audit.Record{Event: audit.Decision})
				if err := publisher.Close(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			verify := func() *audit.Verification {
				t.Helper()
				known, err := heads.Read(t.Context(), l, ledger.Read{})
				if err != nil {
					t.Fatal(err)
				}
				v, err := audit.Verify(t.Context(), []string{path}, known)
				if err != nil {
					t.Fatal(err)
				}
				return v
			}
			run(true)
			run(false)
			if v := verify(); !v.OK || len(v.Notes) != 0 {
				t.Fatalf("before: %+v", v)
			}
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
			run(tc.emptied)
			run(false)
			if tc.truncated {
				raw, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				last := bytes.LastIndexByte(raw[:len(raw)-1], '\n')
				if err := os.WriteFile(path, raw[:last+1], 0o600); err != nil {
					t.Fatal(err)
				}
			}
			v := verify()
			noted := slices.ContainsFunc(v.Notes, func(note string) bool {
				return strings.Contains(note, "a new log began at ") && strings.Contains(note, "At least 6 earlier records")
			})
			if v.OK != tc.wantOK || noted != tc.emptied {
				t.Errorf("got %+v", v)
			}
		})
	}
}
