package raftstore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/test/helpers/long"
)

// storeEntries appends entries to the log in batches of 200 KB. An entry that is larger than 200 KB gets a batch of its own.
func storeEntries(tb testing.TB, l *Log, from, to uint64, size int) {
	tb.Helper()
	for from <= to {
		var batch []*raft.Log
		for ; from <= to && len(batch) <= 200<<10/size; from++ {
			batch = append(batch, &raft.Log{Index: from, Term: 1, Data: bytes.Repeat([]byte{1}, size)})
		}
		if err := l.StoreLogs(batch); err != nil {
			tb.Fatal(err)
		}
	}
}

// Bolt writes the whole list of free pages in each transaction. So after a cut, old entries are deleted only as fast as new
// entries need their space.
func TestCutLeavesFewFreePages(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	t.Run("small entries", func(t *testing.T) { testCut(t, 10_000, 2<<10, 4<<20) })
	t.Run("large entries", func(t *testing.T) { testCut(t, 200, 300<<10, 16<<20) })
}

// testCut fills a log, cuts nine tenths of it, and fills it again. It checks that the free pages never add up to more than maxFree bytes.
func testCut(t *testing.T, entries uint64, size, maxFree int) {
	s := newTestStore(t)
	l := s.Log()
	fileSize := func() int64 {
		info, err := os.Stat(s.path())
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	storeEntries(t, l, 1, entries, size)
	full := fileSize()
	if err := l.DeleteRange(1, entries/10*9); err != nil {
		t.Fatal(err)
	}
	for end := entries; end < 2*entries; end += entries / 100 {
		if free := s.db.Stats().FreeAlloc; free > maxFree {
			t.Fatalf("%d KB are free after entry %d", free>>10, end)
		}
		storeEntries(t, l, end+1, end+entries/100, size)
		if err := l.Trim(); err != nil {
			t.Fatal(err)
		}
	}
	if now := fileSize(); now > full+20<<20 { // it grows in steps of 16 MB
		t.Errorf("the file grew from %d to %d MB", full>>20, now>>20)
	}
	// The log keeps the last entry of the range that was cut, because a snapshot may end with that entry and raft must be able to look it up.
	if first, last, err := l.Bounds(); err != nil || first != entries/10*9 || last != 2*entries {
		t.Errorf("the log has entries %d to %d, %v", first, last, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// BenchmarkStoreLog appends entries of 2 KB to an empty log, and to a log of 200 MB from which nearly all entries were cut.
func BenchmarkStoreLog(b *testing.B) {
	for _, entries := range []uint64{0, 100_000} {
		b.Run(fmt.Sprint("after ", entries), func(b *testing.B) {
			s, err := openIn(filepath.Join(b.TempDir(), "raft"))
			if err != nil {
				b.Fatal(err)
			}
			l := s.Log()
			storeEntries(b, l, 1, entries, 2<<10)
			if entries > 0 {
				if err := l.DeleteRange(1, entries-1000); err != nil {
					b.Fatal(err)
				}
			}
			startJournal(b, s)
			b.ReportAllocs()
			s.mover.Go(s.syncMarks)
			for next := entries + 1; b.Loop(); next++ {
				storeEntries(b, l, next, next, 2<<10)
				l.MarkCommitted(&raft.Log{Index: next, Term: 1})
			}
			if err := s.Close(); err != nil {
				b.Error(err)
			}
		})
	}
}
