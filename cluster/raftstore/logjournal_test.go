package raftstore

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// startJournal starts the journal as Start does, and waits until the journal accepts entries.
func startJournal(t testing.TB, s *Store) {
	t.Helper()
	s.mover.Go(s.runJournal)
	await.True(t, "the journal", func() bool {
		_, last, moved := s.journal.Pending()
		return moved && last.Journal > 0
	})
}

func hasJournal(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "journal"))
	return err == nil
}

// crashed simulates a restart after the process was killed: it opens a copy of the store's current files.
func crashed(t testing.TB, s *Store) *Store {
	t.Helper()
	s.moving.Lock() // no file changes meanwhile
	defer s.moving.Unlock()
	dir := s.dir + "-crashed"
	if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(s.dir))); err != nil {
		t.Fatal(err)
	}
	after, err := openIn(dir)
	if err != nil {
		t.Fatal(err)
	}
	return after
}

// After a crash at any time, the log has exactly the entries that it had before. No entry is lost, and no deleted or replaced
// entry comes back.
func TestLogAfterCrashes(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(2026, 12))
	s := newTestStore(t)
	startJournal(t, s)
	setTerm(t, s, 1)
	want := make(map[uint64]*raft.Log)
	first, last, term := uint64(1), uint64(0), uint64(1)
	check := func(s *Store, when string) {
		t.Helper()
		log := s.Log()
		from, to, err := log.Bounds()
		if err != nil || to != last || last > 0 && from > first {
			t.Fatalf("%s: entries %d to %d instead of %d to %d, %v", when, from, to, first, last, err)
		}
		for index := first; index <= last; index++ {
			got := new(raft.Log)
			if err := log.read(index, got); err != nil || got.Term != want[index].Term || !bytes.Equal(got.Data, want[index].Data) {
				t.Fatalf("%s: entry %d of term %d instead of %d, %v", when, index, got.Term, want[index].Term, err)
			}
		}
	}
	for step := range 400 {
		var err error
		switch do := random.IntN(20); {
		case do < 12 || last < first+1:
			size := []int{10, 10, 2_000, 2_000, 70_000, 300_000}[random.IntN(6)]
			var batch []*raft.Log
			for range 1 + random.IntN(4) {
				last++
				want[last] = &raft.Log{Index: last, Term: term, Data: bytes.Repeat([]byte{byte(step / 8)}, size)}
				batch = append(batch, want[last])
			}
			err = s.Log().StoreLogs(batch)
		case do < 14: // another leader replaces the end
			from := first + 1 + random.Uint64N(last-first)
			setTerm(t, s, term+1)
			err = s.Log().DeleteRange(from, last)
			last, term = from-1, term+1
		case do < 15:
			first += random.Uint64N(last - first)
			err = s.Log().DeleteRange(0, first-1)
		case do < 16:
			err = s.move()
		case do < 19:
			after := crashed(t, s)
			check(after, "after a crash")
			err = after.Close()
		default: // and go on with what the crash has left
			after := crashed(t, s)
			err = errors.Join(s.Close(), os.RemoveAll(s.dir), after.Close(), os.Rename(after.dir, s.dir))
			if err == nil {
				s, err = openIn(s.dir)
			}
			if err == nil {
				startJournal(t, s)
			}
		}
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
	}
	check(s, "at the end")
	if err := s.Close(); err != nil || hasJournal(s.dir) {
		t.Errorf("a clean stop leaves a journal, or %v", err)
	}
	s, err := openIn(s.dir)
	if err != nil {
		t.Fatal(err)
	}
	check(s, "after a clean stop")
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A damaged or missing journal counts as damage to acknowledged entries. The error says how to repair the node.
func TestDamagedJournal(t *testing.T) {
	t.Parallel()
	for what, damage := range map[string]func(path string) error{
		"missing": os.Remove,
		"shorter": func(path string) error { return os.Truncate(path, 4096) },
		"a flipped byte": func(path string) error {
			data, err := os.ReadFile(path)
			if err == nil {
				data[bytes.Index(data, []byte("entry 000001"))] ^= 1
				err = os.WriteFile(path, data, 0o600)
			}
			return err
		},
	} {
		s := newTestStore(t)
		startJournal(t, s)
		s.moving.Lock()
		for i := range uint64(3) {
			if err := s.Log().StoreLog(entryOf(i + 1)); err != nil {
				t.Fatal(err)
			}
		}
		dir := s.dir + "-crashed"
		if err := errors.Join(os.CopyFS(dir, os.DirFS(s.dir)), damage(filepath.Join(dir, "journal"))); err != nil {
			t.Fatal(err)
		}
		s.moving.Unlock()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		_, err := openIn(dir)
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "raft-crashed/journal: ") || !strings.Contains(err.Error(), RepairHint) {
			t.Errorf("%s: %v", what, err)
		}
	}
}
