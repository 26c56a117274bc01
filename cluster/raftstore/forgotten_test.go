package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func setTerm(t testing.TB, s *Store, term uint64) {
	t.Helper()
	must(t, (&stable{s}).SetUint64(keyTerm, term))
}

// copyOf returns a copy of a directory.
func copyOf(t *testing.T, dir string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "raft")
	must(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// history holds copies of one node's directory, taken at different times. The node is in term 3 and has voted in that
// term.
type history struct {
	// earlier and stopped are copies from the node's first run, and both have 10 entries. The first copy was taken while the store was open, so
	// it looks like a directory after a crash. The second copy was taken after a clean stop.
	earlier, stopped string
	// running is a copy with 15 entries, and crashed is a copy with 20. Entries after index 10 are only in the journal.
	running, crashed string
}

func newHistory(t *testing.T) (h history) {
	t.Helper()
	dir := wholeLog(t, 9)
	run := func(first uint64, copies map[uint64]*string) {
		s, err := openIn(dir)
		must(t, err, s.journal.Create(s.journalPath()), s.move())
		for index := first; len(copies) > 0; index++ {
			must(t, s.Log().StoreLog(entryOf(index)))
			if to := copies[index]; to != nil {
				*to = copyOf(t, dir)
				delete(copies, index)
			}
		}
		must(t, s.Close())
	}
	run(10, map[uint64]*string{10: &h.earlier})
	h.stopped = copyOf(t, dir)
	run(11, map[uint64]*string{15: &h.running, 20: &h.crashed})
	return h
}

// loss simulates a loss of data in a directory.
type loss func(dir string) error

func removed(name string) loss {
	return func(dir string) error { return os.Remove(filepath.Join(dir, name)) }
}

func emptied(name string) loss {
	return func(dir string) error { return os.Truncate(filepath.Join(dir, name), 0) }
}

func takenFrom(other, name string) loss {
	return func(dir string) error { return copyFile(filepath.Join(other, name), filepath.Join(dir, name)) }
}

// withKey changes a key in the log's file; a nil value removes it.
func withKey(key, value []byte) loss {
	return func(dir string) error {
		db, err := bbolt.Open(filepath.Join(dir, LogFile), 0o600, nil)
		if err != nil {
			return err
		}
		return errors.Join(db.Update(func(tx *bbolt.Tx) error {
			if value == nil {
				return tx.Bucket(valueBucket).Delete(key)
			}
			return tx.Bucket(valueBucket).Put(key, sealValue(key, value))
		}), db.Close())
	}
}

// zeroedFrom zeroes the journal from the given batch to the end.
func zeroedFrom(batch int) loss {
	return func(dir string) error {
		path := filepath.Join(dir, journalFile)
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		clear(data[batch*4096:])
		return os.WriteFile(path, data, 0o600)
	}
}

// If a directory has lost data, the node refuses to start, every time, and does not delete the journal. Most losses are detected
// even without the marks in acknowledgedFile. A recovery can read all remaining entries.
func TestForgottenData(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	for name, c := range map[string]struct {
		lose loss
		// file is the file that the error names.
		file       string
		needsMarks bool
		// left is the index of the last entry that a recovery can read. The test assumes that the state machine has applied 10 entries.
		left uint64
	}{
		"log missing":                 {removed(LogFile), LogFile, false, 20},
		"log empty":                   {emptied(LogFile), LogFile, false, 20},
		"log from a clean stop":       {takenFrom(h.stopped, LogFile), LogFile, false, 20},
		"log from an earlier run":     {takenFrom(h.earlier, LogFile), LogFile, false, 20},
		"no term":                     {withKey(keyTerm, nil), LogFile, false, 20},
		"older term":                  {withKey(keyTerm, binary.BigEndian.AppendUint64(nil, 2)), LogFile, false, 20},
		"no term of the vote":         {withKey(keyVoteTerm, nil), LogFile, false, 20},
		"no candidate":                {withKey(keyCandidate, nil), LogFile, true, 20},
		"no position in the journal":  {withKey(keyJournal, nil), LogFile, false, 20},
		"no start of the seals":       {withKey(keySealed, nil), LogFile, true, 20},
		"journal missing":             {removed(journalFile), journalFile, false, 10},
		"journal empty":               {emptied(journalFile), journalFile, false, 10},
		"journal from an earlier run": {takenFrom(h.earlier, journalFile), journalFile, false, 10},
		"journal from this run":       {takenFrom(h.running, journalFile), journalFile, true, 15},
		"journal with a zeroed end":   {zeroedFrom(9), journalFile, false, 19},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := copyOf(t, h.crashed)
			must(t, c.lose(dir))
			journal, _ := os.ReadFile(filepath.Join(dir, journalFile))
			refuses := func(when string) {
				t.Helper()
				_, err := openIn(dir)
				if !errors.Is(err, ErrLogLost) && !errors.Is(err, ErrDamaged) ||
					!strings.Contains(err.Error(), filepath.Join(dir, c.file)) || !strings.Contains(err.Error(), RepairHint) {
					t.Fatalf("%s: %v", when, err)
				}
				if now, _ := os.ReadFile(filepath.Join(dir, journalFile)); !bytes.Equal(now, journal) {
					t.Fatalf("%s: the journal has changed", when)
				}
			}
			refuses("at first")

			s, err := Salvage(Options{Dir: dir}, &behind{applied: 10})
			must(t, err)
			var last raft.Log
			_, end, err := s.Log().Bounds()
			term, termErr := s.Term()
			must(t, err, termErr, s.Log().Read(end, &last), s.Close())
			if end != c.left || term != 3 || !bytes.Equal(last.Data, entryOf(end).Data) {
				t.Errorf("a recovery gets term %d and entries up to %d, want 3 and %d", term, end, c.left)
			}
			refuses("after a survey")

			if !c.needsMarks {
				must(t, removed(acknowledgedFile)(dir))
				refuses("without marks")
			}
		})
	}
}

// If the log's file is replaced by an older copy after a clean stop, the store refuses to open. Only acknowledgedFile can reveal this loss:
// there is no journal after a clean stop, and the state may be older than the log.
func TestOlderLogAfterACleanStop(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	for name, change := range map[string]func(*Store) error{
		"entry": func(s *Store) error { return s.Log().StoreLog(entryOf(11)) },
		"term":  func(s *Store) error { return (&stable{s}).SetUint64(keyTerm, 4) },
	} {
		dir := copyOf(t, h.stopped)
		s, err := openIn(dir)
		must(t, err, change(s), s.Close(), takenFrom(h.stopped, LogFile)(dir))
		if _, err := openIn(dir); !errors.Is(err, ErrLogLost) {
			t.Errorf("without the last %s: %v", name, err)
		}
	}
}

// A power cut loses the newest marks in acknowledgedFile. An outdated journal is still detected if it lacks entries that
// were already moved from the journal to the database.
func TestOlderJournalAfterAPowerCut(t *testing.T) {
	t.Parallel()
	s, err := openIn(wholeLog(t, 9))
	must(t, err, s.journal.Create(s.journalPath()), s.move(), s.Log().StoreLog(entryOf(10)))
	older := copyOf(t, s.dir)
	must(t, s.Log().StoreLog(entryOf(11)), s.move())
	synced := copyOf(t, s.dir)
	must(t, s.Log().StoreLog(entryOf(12)))
	dir := copyOf(t, s.dir)
	must(t, s.Close(), takenFrom(older, journalFile)(dir), takenFrom(synced, acknowledgedFile)(dir))
	if _, err := openIn(dir); !errors.Is(err, ErrLogLost) || !strings.Contains(err.Error(), journalFile+" is older") {
		t.Error(err)
	}
}

func TestEmptyLogBesideASnapshot(t *testing.T) {
	t.Parallel()
	dir := withSnapshots(t, 60, 50)
	must(t, emptied(LogFile)(dir), removed(acknowledgedFile)(dir))
	if _, err := openIn(dir); !errors.Is(err, ErrLogLost) || !strings.Contains(err.Error(), LogFile+" is empty") {
		t.Error(err)
	}
}

// Each case prepares a directory that looks suspicious but has lost no data, so the node must accept it. A badly timed crash or an earlier
// release can leave such a directory.
func TestNoFalseAlarm(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	// opened returns a function that opens the store, calls change, and closes the store. If oldMarks is set, that function then puts the old
	// acknowledgedFile back. This simulates an earlier release, which does not update that file.
	opened := func(oldMarks bool, change func(*Store) error) loss {
		return func(dir string) error {
			s, err := openIn(dir)
			if err != nil {
				return err
			}
			if err = errors.Join(change(s), s.Close()); err != nil || !oldMarks {
				return err
			}
			return takenFrom(h.crashed, acknowledgedFile)(dir)
		}
	}
	replace := func(s *Store) error {
		return errors.Join((&stable{s}).SetUint64(keyTerm, 4), s.Log().DeleteRange(18, 20))
	}
	for name, c := range map[string]struct {
		change loss
		last   uint64
	}{
		"marks missing": {removed(acknowledgedFile), 20},
		"marks empty":   {emptied(acknowledgedFile), 20},
		"marks older":   {takenFrom(h.stopped, acknowledgedFile), 20},
		"marks torn":    {func(dir string) error { return os.Truncate(filepath.Join(dir, acknowledgedFile), 20) }, 20},
		"journal moved and not removed": {func(dir string) error {
			return errors.Join(opened(false, func(*Store) error { return nil })(dir), takenFrom(h.crashed, journalFile)(dir))
		}, 20},
		"journal half created": {opened(false, func(s *Store) error {
			return os.WriteFile(s.journalPath(), make([]byte, 5_000), 0o600)
		}), 20},
		"end deleted and not replaced yet":      {opened(false, replace), 17},
		"the same by an earlier release":        {opened(true, replace), 17},
		"next vote half written":                {opened(false, func(s *Store) error { return errors.Join(replace(s), (&stable{s}).SetUint64(keyVoteTerm, 4)) }), 17},
		"log replaced by the leader's snapshot": {opened(true, installSnapshot), 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := copyOf(t, h.crashed)
			must(t, c.change(dir))
			s, err := openIn(dir)
			must(t, err)
			_, err = s.Check(&behind{})
			last, lastErr := s.Log().LastIndex()
			must(t, err, lastErr, s.Close())
			if last != c.last {
				t.Errorf("the log ends at %d, want %d", last, c.last)
			}
		})
	}
}

// installSnapshot replaces the log with a snapshot that has a higher index and a lower term than the log's last entry.
func installSnapshot(s *Store) error {
	sink, err := s.snapshots.Create(1, 30, 2, raft.Configuration{}, 1, nil)
	if err != nil {
		return err
	}
	return errors.Join(sink.Close(), s.Log().DeleteRange(1, 20))
}
