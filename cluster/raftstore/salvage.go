package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/floeberg/floeberg/cluster/journal"
)

// salvagedFile is the name of the copy of LogFile that Salvage works on.
const salvagedFile = LogFile + ".salvaged"

// Salvage opens the Raft files that are left in a directory, even if Open or Check refuses the directory. A cluster can then be recovered from
// these files. The resulting log starts with the entries in LogFile. Journal entries are added if they directly follow the last entry of the
// log, of the snapshot or of the state machine. Salvage works on a copy of LogFile, so a node still refuses the directory afterwards. Raft
// must not be started with the returned store.
func Salvage(opts Options, machine State) (_ *Store, err error) {
	s := newStore(opts)
	s.file = salvagedFile
	if err := copyFile(filepath.Join(s.dir, LogFile), s.path()); err != nil {
		return nil, errors.Join(logError(err), os.RemoveAll(s.path()))
	}
	if err := s.openLog(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.path()))
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := s.openSnapshots(); err != nil {
		return nil, err
	}
	if err := s.salvage(machine); err != nil {
		return nil, logError(err)
	}
	return s, nil
}

func (s *Store) salvage(machine State) error {
	if err := s.seal(marks{}); err != nil {
		return err
	}
	var base position // the last entry that the state or a snapshot already contains
	base.index, base.term = machine.Applied()
	snapshot, err := s.usable(machine)
	if err != nil {
		return err
	}
	if snapshot.index > base.index {
		base = snapshot
	}
	end, err := s.salvageJournal(base)
	if err != nil {
		return err
	}
	first, _, err := s.Log().Bounds()
	if err != nil {
		return err
	}
	if first > base.index+1 {
		return fmt.Errorf("%w: entries %d to %d are in no file of %s", ErrLogLost, base.index+1, first-1, s.dir)
	}
	known, err := readMarks(s.marksPath(), s.logger)
	if err != nil {
		return err
	}
	term, err := s.Term()
	if err != nil {
		return err
	}
	// Store the highest known term. It does not matter for whom the node has voted, because the recovered cluster has a new id.
	for _, key := range [][]byte{keyTerm, keyVoteTerm} {
		if err := s.set(key, binary.BigEndian.AppendUint64(nil, max(term, known.term, end.term, base.term))); err != nil {
			return err
		}
	}
	return nil
}

// salvageJournal appends batches from the journal to the log, and returns the new end of the log. The parameter base is the last entry that
// the state or a snapshot contains. A batch is appended only if it leaves no gap after the log's end, or no gap after base.
func (s *Store) salvageJournal(base position) (end position, err error) {
	if end, err = s.lastPosition(nil); err != nil {
		return end, err
	}
	batches, err := journal.ReadAll(s.journalPath())
	if err != nil {
		return end, err
	}
	var added []journal.Batch
	for _, b := range batches {
		last, err := s.endOf([]journal.Batch{b})
		if err != nil {
			return end, err
		}
		if !end.before(last) || b.First > max(end.index, base.index)+1 || last.index > base.index && last.term < base.term {
			continue // the batch is already in the log, would leave a gap, or was overwritten by a later leader
		}
		if b.First != end.index+1 {
			from := b.First // the batch overwrites the end of the log
			if b.First > end.index {
				from = 0 // delete all older entries, because the log must not have gaps
			}
			if err := errors.Join(s.put(added, journal.Position{}), s.Log().deleteNow(from, end.index)); err != nil {
				return end, err
			}
			added = nil
		}
		added, end = append(added, b), last
	}
	return end, s.put(added, journal.Position{})
}

// copyFile copies a file. If the source is missing, it creates an empty file.
func copyFile(from, to string) (err error) {
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	in, err := os.Open(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, in.Close())
}

// removeSalvaged removes the copy of the log file that Salvage has made.
func (s *Store) removeSalvaged() error {
	if s.file != salvagedFile {
		return nil
	}
	return os.RemoveAll(s.path())
}
