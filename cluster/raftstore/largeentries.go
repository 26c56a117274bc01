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

// Raft reads up to 64 entries for one request to a follower, and keeps up to 128 such batches for the state machine. With large
// entries that would be gigabytes. So raft gets large entries without their data, and Load reads the data just before it is
// sent or applied.
const (
	// largeData is the entry size at or above which raft gets an entry without its data.
	largeData = 64 << 10
	// loadBytes is the total size of entries at which Load stops loading.
	loadBytes = 4 << 20
)

// entryFormat is the format of entries in bolt.
var entryFormat codec.MsgpackHandle

// checkBuffers hold the data of entries that are read only to verify their checksums (see seal.go).
var checkBuffers = sync.Pool{New: func() any { return new([largeData]byte) }}

// readForRaft reads an entry, but omits data that raft does not need. At startup, raft reads all entries since the last snapshot
// twice: first to find configurations, and then to apply the entries again. If the state already contains an entry, raft needs the
// entry's data in neither pass. The first pass reads the data anyway, to detect damage.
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

// decodeHeader decodes a stored command entry without its data. It returns nil if the entry is damaged or is not a command.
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

// view calls use with the stored bytes of an entry, or with nil if the entry is missing. It returns the error from use. The
// bytes are valid only during the call.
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

// loadPages touches each page of a memory-mapped value, so that the kernel loads the page from disk. Otherwise the page faults
// would happen while the value is copied. The next garbage collection would have to wait for the copy, and would block all
// goroutines meanwhile. Such a pause can be long enough for the other nodes to elect a new leader.
//
// loadPages returns the given buffer, grown to fit the value. Without such a buffer, the decoder copies large data many times.
func loadPages(value, buffer []byte) []byte {
	var sum byte
	for at := 0; at < len(value); at += 4096 {
		sum += value[at]
	}
	runtime.KeepAlive(sum)
	return slices.Grow(buffer[:0], len(value))
}

// Load fills in the data that was omitted when raft read the given entries. It stops once the total size reaches loadBytes, so the result may
// hold only the first few entries. The parameter applied is the state machine's applied index. Entries up to that index stay without data,
// because the state machine skips them.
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

// LoadCommitted is like Load, but for entries that the state machine is about to apply. It treats a missing entry as damage.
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
