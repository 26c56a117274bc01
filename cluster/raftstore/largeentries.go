package raftstore

import (
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// Raft reads up to 64 entries for one request to a follower, and keeps up to 128
// batches of them for the state machine. With large entries that would be gigabytes. So raft gets
// large entries without their data, and Load reads the data just before it is sent or applied.
const (
	// largeData is the size from which raft does not get an entry's data.
	largeData = 64 << 10
	// loadBytes is the size after which Load stops.
	loadBytes = 4 << 20
)

// entryFormat is the format of entries in bolt.
var entryFormat codec.MsgpackHandle

// checkBuffers hold the data of entries that are read only to check their seals.
var checkBuffers = sync.Pool{New: func() any { return new([largeData]byte) }}

// readForRaft leaves out the data that raft does not need. At a start, raft reads all entries since the last snapshot twice: to find
// configurations, and to apply them again. The state has them already, so only the first pass reads their data, which finds damage.
func (l *Log) readForRaft(index uint64, entry *raft.Log) error {
	if index > l.store.appliedBefore {
		return l.readBelow(largeData, index, entry, nil)
	}
	if l.store.applied.Load() != nil {
		return l.readBelow(0, index, entry, nil)
	}
	buffer := checkBuffers.Get().(*[largeData]byte)
	defer checkBuffers.Put(buffer)
	err := l.readBelow(largeData, index, entry, buffer[:])
	if entry.Type == raft.LogCommand {
		entry.Data = nil
	}
	entry.Data = slices.Clone(entry.Data)
	return err
}

// decodeHeader returns a stored command without its data; nil if it is something else or damaged.
func decodeHeader(index uint64, value []byte) *raft.Log {
	var found struct {
		Index, Term uint64
		Type        raft.LogType
	}
	if codec.NewDecoderBytes(value, &entryFormat).Decode(&found) != nil || found.Index != index || found.Type != raft.LogCommand {
		return nil
	}
	return &raft.Log{Index: index, Term: found.Term}
}

// view calls use with an entry as it is stored, or with nil, and returns its error. The value is valid only then.
func (l *Log) view(index uint64, use func(value []byte) error) error {
	return l.store.guard(func() error {
		if value := l.store.journal.Get(index); value != nil {
			return use(value)
		}
		return l.store.db.View(func(tx *bbolt.Tx) error {
			return use(tx.Bucket(logBucket).Get(binary.BigEndian.AppendUint64(nil, index)))
		})
	})
}

// loadPages loads an entry from disk, and returns the buffer with room for it. Without the buffer, the
// decoder copies large data many times. Copying pages that are not in memory would stop all
// goroutines at the next garbage collection, for so long that the others elect a new leader.
func loadPages(value, buffer []byte) []byte {
	var sum byte
	for at := 0; at < len(value); at += 4096 {
		sum += value[at]
	}
	runtime.KeepAlive(sum)
	return slices.Grow(buffer[:0], len(value))
}

// Load returns the first of the entries with their data, until they have loadBytes. Entries up to
// applied stay as they are, because the state machine skips them.
func (l *Log) Load(entries []*raft.Log, applied uint64) ([]*raft.Log, error) {
	var loaded []*raft.Log
	for size := 0; len(loaded) < len(entries) && size < loadBytes; {
		entry := entries[len(loaded)]
		if entry.Type == raft.LogCommand && len(entry.Data) == 0 && entry.Index > applied {
			whole := new(raft.Log)
			if err := l.read(entry.Index, whole); err != nil {
				return nil, err
			}
			if whole.Term != entry.Term {
				return nil, raft.ErrLogNotFound // another leader's entry has replaced it
			}
			entry = whole
		}
		size += len(entry.Data)
		loaded = append(loaded, entry)
	}
	return loaded, nil
}

// LoadCommitted is Load for the state machine. An entry that it lacks is damage.
func (l *Log) LoadCommitted(entries []*raft.Log, applied uint64) []*raft.Log {
	loaded, err := l.Load(entries, applied)
	if err != nil {
		if !errors.Is(err, ErrDamaged) {
			err = l.store.damage.report(l.store.path(), err)
		}
		l.store.damage.endRaft()
		panic(err)
	}
	return loaded
}
