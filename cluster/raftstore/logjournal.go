package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/journal"
)

// Each bolt transaction writes about 40 KB and waits for two syncs. So new entries go to a journal first, which needs only one
// small write and one sync. A background goroutine later moves the entries to bolt, hundreds of them in one transaction. Large
// batches and all other changes, such as deletions, go directly to bolt. The journal's entries are moved before each such direct
// write.
//
// The journal's file exists while raft runs, and after a crash. Opening the store moves the remaining entries to bolt and removes the file.

// journalFile is the name of the journal file.
const journalFile = "journal"

// moveInterval is the longest time that entries stay in the journal, unless bolt can't be written. There is no hurry: the
// entries are already durable in the journal, and each move costs two syncs.
const moveInterval = 10 * time.Second

// moveRetry is the pause after a move has failed.
const moveRetry = time.Second

// keyJournal stores the journal position up to which entries were moved to bolt. The key is absent if there is no journal.
var keyJournal = []byte("floeberg.journal")

// keyWritten stores the position of the last batch that was moved from the journal's file to bolt. keyJournal can be ahead of
// keyWritten, because failed writes also advance keyJournal.
var keyWritten = []byte("floeberg.journal-written")

func encodePosition(p journal.Position) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Journal), p.Sequence)
}

// storedFormat is how raft-boltdb writes entries.
var storedFormat = func() *codec.MsgpackHandle {
	format := new(codec.MsgpackHandle)
	format.TimeNotBuiltin = true
	return format
}()

func (s *Store) journalPath() string { return filepath.Join(s.dir, journalFile) }

// readJournal returns the entries that remained in the journal after a crash. The result crashed is true if bolt still stores a journal
// position. A clean stop would have deleted that position.
func (s *Store) readJournal() (left []journal.Batch, crashed bool, err error) {
	moved, err := s.get(keyJournal)
	if errors.Is(err, errNoKey) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	if len(moved) != 16 {
		return nil, false, s.damage.report(s.path(), fmt.Errorf("%s has %d bytes, not 16", keyJournal, len(moved)))
	}
	left, err = journal.Read(s.journalPath(), journal.Position{
		Journal: binary.BigEndian.Uint64(moved), Sequence: binary.BigEndian.Uint64(moved[8:]),
	})
	var refused *fs.PathError
	switch {
	case err == nil:
		if len(left) == 0 {
			err = s.checkWritten(moved[:8])
		}
	case errors.As(err, &refused):
	case errors.Is(err, journal.ErrOtherJournal):
		err = lost(s.journalPath(), "and %s are from different starts of this node, so one is an older copy", s.path())
	default:
		// The error need not mean that the journal is damaged: the database may be an older copy instead. An older database expects batches that
		// the journal no longer has. The journal overwrites batches after they were moved, and a clean stop removes the whole journal.
		err = s.damage.report(s.journalPath(), fmt.Errorf("%w (or %s is an older copy)", err, s.path()))
	}
	return left, true, err
}

// checkWritten returns an error if the journal file is an older copy, and so may lack the newest batches. A file is an older copy if it ends
// before the last batch that was moved from this journal to bolt. The parameter number is the random number that identifies the journal.
func (s *Store) checkWritten(number []byte) error {
	written, err := s.get(keyWritten)
	if errors.Is(err, errNoKey) || err == nil && (len(written) != 16 || !bytes.HasPrefix(written, number)) {
		return nil // no batch of this journal has moved, or an earlier release has written it
	}
	if err != nil {
		return err
	}
	batches, err := journal.ReadAll(s.journalPath())
	if err == nil && (len(batches) == 0 || batches[len(batches)-1].Sequence() < binary.BigEndian.Uint64(written[8:])) {
		return lost(s.journalPath(), "is older than %s, and may lack the newest entries", s.path())
	}
	return err
}

// put writes batches of encoded entries to bolt. In the same transaction, it stores the given position as the journal's position.
func (s *Store) put(batches []journal.Batch, moved journal.Position) error {
	total, largest := 0, 0
	err := s.update(func() error {
		return s.db.Update(func(tx *bbolt.Tx) error {
			entries := tx.Bucket(logBucket)
			written := journal.Position{Journal: moved.Journal}
			for _, b := range batches {
				written.Sequence = max(written.Sequence, b.Sequence())
				for i, value := range b.Values {
					if err := entries.Put(binary.BigEndian.AppendUint64(nil, b.First+uint64(i)), value); err != nil {
						return err
					}
					total, largest = total+len(value), max(largest, len(value))
				}
			}
			if moved == (journal.Position{}) {
				return tx.Bucket(valueBucket).Delete(keyJournal)
			}
			if written.Sequence > 0 {
				if err := tx.Bucket(valueBucket).Put(keyWritten, sealValue(keyWritten, encodePosition(written))); err != nil {
					return err
				}
			}
			return tx.Bucket(valueBucket).Put(keyJournal, sealValue(keyJournal, encodePosition(moved)))
		})
	})
	s.spare.Store(int64(max(minSpare, 2*total, spareEntries*largest)))
	return err
}

// move moves all batches from the journal to bolt. The arguments are new batches that bypass the journal. The same transaction writes these
// new batches after the journal's batches.
func (s *Store) move(more ...journal.Batch) error {
	s.moving.Lock()
	defer s.moving.Unlock()
	batches, last, moved := s.journal.Pending()
	if moved && len(more) == 0 {
		return nil
	}
	if err := s.put(append(batches[:len(batches):len(batches)], more...), last); err != nil {
		// Suspend the journal, so that it does not hide the failure. The next append must then write to bolt, and fails unless bolt is writable
		// again.
		s.journal.Suspend()
		return err
	}
	s.journal.Release(last)
	return nil
}

// storeEntries makes entries durable.
func (s *Store) storeEntries(entries []*raft.Log) error {
	batch := journal.Batch{First: entries[0].Index, Values: make([][]byte, len(entries))}
	for i, entry := range entries {
		value := make([]byte, 0, len(entry.Data)+256)
		if err := codec.NewEncoderBytes(&value, storedFormat).Encode(sealEntry(entry)); err != nil {
			return err
		}
		batch.Values[i] = value
	}
	if err := s.damage.err(); err != nil {
		return err
	}
	if err := s.storeBatch(batch); err != nil {
		return err
	}
	s.acknowledged.raise(func(m *marks) { m.last = positionOf(entries[len(entries)-1]) })
	return nil
}

func (s *Store) storeBatch(batch journal.Batch) error {
	err := s.journal.Append(batch.First, batch.Values)
	if err == nil {
		if s.journal.IsCrowded() {
			wake.One(s.moveSoon)
		}
		return nil
	}
	if !errors.Is(err, journal.ErrFull) {
		s.logger.Error("writing the Raft log's journal failed; writing to the database instead", "error", err)
	}
	return s.move(batch)
}

// runJournal creates the journal. It then keeps moving the journal's entries to bolt until the store is closed.
func (s *Store) runJournal() {
	created := false
	for {
		var err error
		if !created {
			err = s.journal.Create(s.journalPath())
			created = err == nil
		}
		if err == nil {
			err = s.opts.Watch(backgroundWrite, func() error { return s.move() })
		}
		if errors.Is(err, ErrDamaged) {
			return
		}
		pause := moveInterval
		if err != nil {
			pause = moveRetry
			s.logger.Error("moving entries from the Raft log's journal to its database failed; retrying", "error", err)
		}
		select {
		case <-s.moveSoon:
		case <-time.After(pause):
		case <-s.closed:
			return
		}
	}
}

// closeJournal moves all entries to bolt. If that fails, the next start moves them.
func (s *Store) closeJournal() error {
	batches, last, _ := s.journal.Pending()
	if last == (journal.Position{}) || s.damage.err() != nil {
		return s.journal.Close()
	}
	err := s.put(batches, journal.Position{})
	if err == nil {
		err = os.RemoveAll(s.journalPath())
	}
	if err != nil {
		s.logger.Warn("moving entries from the Raft log's journal failed; the next start will do it", "error", err)
	}
	return s.journal.Close()
}
