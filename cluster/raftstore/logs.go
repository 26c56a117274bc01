package raftstore

import (
	"errors"
	"fmt"
	"math"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	bolterrors "go.etcd.io/bbolt/errors"
)

// Log is the log store that raft uses. It verifies the checksum of each entry that it reads (see seal.go). If a write fails, a
// leader steps down, and the node reports the failure as the reason why it is not ready.
type Log struct{ store *Store }

var _ raft.LogStore = (*Log)(nil)

// FirstIndex implements raft.LogStore.
func (l *Log) FirstIndex() (index uint64, err error) {
	inJournal, _ := l.store.journal.Bounds() // first, because its entries move to bolt
	err = l.store.guard(func() error {
		index, err = l.store.bolt.FirstIndex()
		return err
	})
	if index == 0 {
		index = inJournal
	}
	return index, err
}

// LastIndex implements raft.LogStore.
func (l *Log) LastIndex() (index uint64, err error) {
	_, inJournal := l.store.journal.Bounds()
	err = l.store.guard(func() error {
		index, err = l.store.bolt.LastIndex()
		return err
	})
	return max(index, inJournal), err
}

// GetLog implements raft.LogStore. It omits the data of large entries; see largeData. If the entry is damaged and raft reads it
// for replication, GetLog returns an error. If raft reads the damaged entry in order to apply it, an error would make raft
// panic, so GetLog ends raft's goroutine instead.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	err := l.readForRaft(index, entry)
	if !errors.Is(err, ErrDamaged) {
		return err
	}
	if applied := l.store.applied.Load(); applied != nil && index > (*applied)() {
		l.store.damage.endRaft()
	}
	return err
}

// Read is GetLog for callers other than raft. It returns the entry with all its data.
func (l *Log) Read(index uint64, entry *raft.Log) error {
	if err := l.read(index, entry); err != nil {
		return logError(err)
	}
	return nil
}

func (l *Log) read(index uint64, entry *raft.Log) error {
	return l.readBelow(math.MaxInt, index, entry, nil)
}

// readBelow reads an entry. If the entry is a command and its stored length reaches the given size, readBelow omits the entry's data. If the
// data fits into the given buffer, readBelow reuses that buffer.
func (l *Log) readBelow(size int, index uint64, entry *raft.Log, buffer []byte) error {
	s := l.store
	var found raft.Log
	var header *raft.Log
	err := l.view(index, func(value []byte) error {
		if value == nil {
			return raft.ErrLogNotFound
		}
		if len(value) >= size {
			if header = decodeHeader(index, value); header != nil {
				return nil
			}
		}
		found.Data = loadPages(value, buffer)
		return codec.NewDecoderBytes(value, &entryFormat).Decode(&found)
	})
	switch {
	case err == nil && header != nil:
		*entry = *header
		return nil
	case err == nil:
		err = unsealEntry(&found, index, index >= s.sealedFrom)
	case errors.Is(err, raft.ErrLogNotFound):
		return l.missing(index)
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen), errors.Is(err, ErrDamaged):
		return err
	}
	if err != nil {
		return s.damage.report(s.path(), fmt.Errorf("log entry %d %w", index, err))
	}
	*entry = found
	return nil
}

// missing returns the error for an entry that is not in the log. It returns raft.ErrLogNotFound if the index is beyond the log's
// end. It returns the same error if raft has applied the entry, because a snapshot may then have replaced the entry. In any other
// case the file is damaged.
func (l *Log) missing(index uint64) error {
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	if applied := l.store.applied.Load(); applied == nil || index <= (*applied)() || index > last {
		return raft.ErrLogNotFound
	}
	// Read again, because raft may have replaced the entry with another leader's entry in the meantime.
	found := false
	err = l.view(index, func(value []byte) error {
		found = value != nil
		return nil
	})
	if found || err != nil {
		return err
	}
	return l.store.damage.report(l.store.path(), fmt.Errorf("log entry %d is missing", index))
}

// Bounds returns the first and the last index of the log; 0 if it is empty.
func (l *Log) Bounds() (first, last uint64, err error) {
	if first, err = l.FirstIndex(); err == nil {
		last, err = l.LastIndex()
	}
	if err != nil {
		return 0, 0, logError(err)
	}
	return first, last, nil
}

// Backwards calls visit for each entry, from the newest to the oldest. It stops early if visit returns true or an error.
func (l *Log) Backwards(visit func(entry *raft.Log) (done bool, err error)) error {
	first, last, err := l.Bounds()
	if err != nil {
		return err
	}
	for index := last; index > 0 && index >= first; index-- {
		var entry raft.Log
		if err := l.Read(index, &entry); err != nil {
			return err
		}
		if done, err := visit(&entry); done || err != nil {
			return err
		}
	}
	return nil
}
