package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/journal"
)

// A node that has forgotten a term, a vote or an entry must not vote: it could elect a leader that lacks acknowledged
// changes. So Raft's files are checked against each other at startup, before any of them is replaced or removed.

// lost returns an ErrLogLost, with repair advice, for a file that has lost data.
func lost(path, format string, args ...any) error {
	return fmt.Errorf(`%w: %s %s. This node must not vote, and keeps its files. Put the right file back, or %s. `+
		`If the quorum is permanently lost, see "floeberg cluster recover"`, ErrLogLost, path, fmt.Sprintf(format, args...), RepairHint)
}

// checkPresent returns an error if the log's file is missing or empty, although other files show that the log had content.
// checkPresent must run before bolt creates the file.
func (s *Store) checkPresent(known marks) error {
	info, err := os.Stat(s.path())
	how := "is missing"
	switch {
	case err == nil && info.Size() == 0:
		how = "is empty"
	case !errors.Is(err, fs.ErrNotExist):
		return nil // bolt reports other errors
	}
	if known.term > 0 || known.last.index > 0 {
		return lost(s.path(), "%s, but this node has had term %d and entry %d", how, max(known.term, known.last.term), known.last.index)
	}
	if snapshots, _ := (&snapshotFiles{dir: s.dir}).ids(); len(snapshots) > 0 {
		return lost(s.path(), "%s, but this node has the snapshot %s", how, snapshots[0])
	}
	if batches, _ := journal.ReadAll(s.journalPath()); len(batches) > 0 {
		return lost(s.path(), "%s, but %s has entries", how, s.journalPath())
	}
	return nil
}

// contents describes the log's files.
type contents struct {
	// term is the newest term. vote is the term of the last vote that was completely written.
	term, vote uint64
	// last is the position of the last log entry, including the journal. snapshot is the position of the newest
	// snapshot.
	last, snapshot position
}

// reaches reports whether the log or the snapshot extends at least to position p.
func (c *contents) reaches(p position) bool {
	return !c.last.before(p) || c.snapshot.index >= p.index || c.snapshot.term > p.term
}

// end returns the last index that the log or the newest snapshot covers.
func (c *contents) end() uint64 { return max(c.last.index, c.snapshot.index) }

// readContents reads the term, the vote and the end of the log. The parameter "left" holds the batches that remained in the journal after a
// crash.
func (s *Store) readContents(left []journal.Batch) (c contents, err error) {
	if c.term, err = s.Term(); err != nil {
		return c, err
	}
	if _, err = s.get(keyCandidate); err == nil {
		c.vote, err = s.getUint64(keyVoteTerm)
		if errors.Is(err, errNoKey) { // raft writes the vote's term before the candidate
			return c, lost(s.path(), "has a vote, but not its term (%s)", keyVoteTerm)
		}
	}
	if err != nil && !errors.Is(err, errNoKey) {
		return c, err
	}
	snapshots, err := s.snapshots.List()
	if err != nil {
		return c, fmt.Errorf("snapshots: %w", err)
	}
	if len(snapshots) > 0 {
		c.snapshot = position{snapshots[0].Term, snapshots[0].Index}
	}
	c.last, err = s.lastPosition(left)
	return c, err
}

// lastPosition returns the position of the log's last entry. The parameter "left" holds the batches that remained in the journal after a
// crash. These batches count as part of the log.
func (s *Store) lastPosition(left []journal.Batch) (position, error) {
	last, err := s.Log().LastIndex()
	if err != nil {
		return position{}, err
	}
	for _, b := range left {
		if last > 0 && b.First > last+1 {
			return position{}, lost(s.path(), "is older than %s: entries %d to %d are in neither", s.journalPath(), last+1, b.First-1)
		}
		last = b.First + uint64(len(b.Values)) - 1
	}
	if len(left) > 0 || last == 0 {
		return s.endOf(left)
	}
	var entry raft.Log
	err = s.Log().read(last, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		err = s.damage.report(s.path(), fmt.Errorf("log entry %d is missing", last))
	}
	return positionOf(&entry), err
}

// endOf returns the position of the last entry in some batches of the journal.
func (s *Store) endOf(batches []journal.Batch) (position, error) {
	if len(batches) == 0 {
		return position{}, nil
	}
	values := batches[len(batches)-1].Values
	return s.positionIn(values[len(values)-1])
}

// positionIn returns the position of an entry of the journal.
func (s *Store) positionIn(value []byte) (position, error) {
	var entry raft.Log
	if err := codec.NewDecoderBytes(value, &entryFormat).Decode(&entry); err != nil {
		return position{}, s.damage.report(s.journalPath(), err)
	}
	return positionOf(&entry), nil
}

// checkVote returns an error if the log's file has an older term or vote than the other files show.
func (s *Store) checkVote(c contents, known marks) error {
	if term := max(known.term, known.last.term, c.vote, c.last.term, c.snapshot.term); c.term < term {
		return s.lostTerm(c.term, term)
	}
	if c.vote < known.vote {
		return lost(s.path(), "lacks the vote of this node in term %d", known.vote)
	}
	return nil
}

func (s *Store) lostTerm(has, had uint64) error {
	return lost(s.path(), "has term %d, but this node has had term %d", has, had)
}

// checkEnd returns an error if the log has lost entries. The log has lost entries if it ends before a position that the given marks record.
// The parameter files names the suspect files, for the error message.
//
// A log may legitimately get shorter when a leader of a later term replaces uncommitted entries. This binary lowers marks.last before such a
// replacement, but an earlier release does not update the marks. So checkEnd enforces marks.last only if the term has not advanced since the
// marks were written.
func checkEnd(c contents, known marks, files string) error {
	had := known.committed.index
	if c.term <= max(known.term, known.last.term) && !c.reaches(known.last) {
		had = max(had, known.last.index)
	} else if c.end() >= had {
		return nil
	}
	return lost(files, "lacks entries: this node has had entry %d, and log and snapshots now end at %d", had, c.end())
}

// checkUnknownJournal checks a leftover journal file when the database stores no journal position. It returns an error if the log lacks the
// journal's last entry. The missing position alone is no error, because it also has a harmless cause: a crash just after the journal was
// created, or just before the journal was removed.
func (s *Store) checkUnknownJournal(c contents) error {
	batches, err := journal.ReadAll(s.journalPath())
	if err != nil {
		return err
	}
	last, err := s.endOf(batches)
	if err == nil && c.term <= last.term && !c.reaches(last) {
		return lost(s.path(), "is older than %s, or has lost its position in it: the journal has entry %d, and log and snapshots end at %d",
			s.journalPath(), last.index, c.end())
	}
	return err
}

// restore runs at startup. It checks the files against each other for lost data, moves the entries that a crash has
// left in the journal into the database, and rewrites the marks.
func (s *Store) restore(known marks) error {
	left, crashed, err := s.readJournal()
	if err != nil {
		return err
	}
	c, err := s.readContents(left)
	if err != nil {
		return err
	}
	if err := s.checkVote(c, known); err != nil {
		return err
	}
	files := s.path()
	if crashed {
		files = s.journalPath() + " or " + s.path()
	} else if err := s.checkUnknownJournal(c); err != nil {
		return err
	}
	if err := checkEnd(c, known, files); err != nil {
		return err
	}
	if crashed {
		if err := s.put(left, journal.Position{}); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(s.journalPath()); err != nil {
		return err
	}
	now := marks{term: markedTerm(c.term), vote: c.vote, last: c.last, committed: known.committed}
	// Trust the marks of a clean stop as exact only if the log and the term still match them. An earlier release, which
	// does not update the marks, may have run since that stop.
	if now.exact = known.exact && !crashed && known.last == now.last && known.term == now.term; !now.exact {
		s.uncertain = c.last
	}
	return s.acknowledged.open(s.marksPath(), now)
}

// markedTerm returns the term to store in the marks. It returns 0 for bootstrapTerm, because resetBootstrap may undo
// that term.
func markedTerm(term uint64) uint64 {
	if term == bootstrapTerm {
		return 0
	}
	return term
}

func (s *Store) marksPath() string { return filepath.Join(s.dir, acknowledgedFile) }
