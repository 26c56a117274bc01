//go:build faults

package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

// The journal's file is preallocated, so it can still be written when the disk is full. The node must notice the full disk
// before the journal fills up, and must lose no entries.
func TestJournalOnAFullDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=24m"); err != nil {
		t.Fatalf("mounting a small disk (needs root): %v", err)
	}
	defer func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	}()
	s, err := openIn(filepath.Join(dir, "raft"))
	if err != nil {
		t.Fatal(err)
	}
	must(t, (&stable{s}).SetUint64(keyTerm, entryOf(1).Term))
	startJournal(t, s)
	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, 24<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	log, last := s.Log(), uint64(0)
	for err == nil {
		if err = log.StoreLog(entryOf(last + 1)); err == nil {
			last++
		}
		if last > 10_000 {
			t.Fatal("the full disk was not noticed")
		}
	}
	if !strings.Contains(s.writes.Failed(), "no space left") {
		t.Errorf("entry %d: %v, failure %q", last+1, err, s.writes.Failed())
	}
	for i := range last {
		if err := log.GetLog(i+1, new(raft.Log)); err != nil {
			t.Fatalf("entry %d: %v", i+1, err)
		}
	}
	if err := log.StoreLog(entryOf(last + 1)); err == nil {
		t.Error("the disk is still full")
	}
	// Closing the store leaves the entries in the journal, and the next start finds them there.
	if err := s.Close(); err != nil || !hasJournal(s.dir) {
		t.Errorf("close: %v", err)
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	if s, err = openIn(s.dir); err != nil {
		t.Fatal(err)
	}
	log = s.Log()
	if first, end, err := log.Bounds(); err != nil || first != 1 || end != last {
		t.Errorf("entries %d to %d, not to %d: %v", first, end, last, err)
	}
	if err := errors.Join(log.StoreLog(entryOf(last+1)), s.Close()); err != nil || s.writes.Failed() != "" {
		t.Errorf("with space again: %v", err)
	}
}
