package raftstore

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/internal/base/disk"
)

// acknowledgedFile stores the marks, which are lower bounds for the term, the vote and the end of the log. The file's name sorts first. So if
// a tool copies a running node's directory, it copies this file before the log.
const acknowledgedFile = "acknowledged"

// syncDelay is how long changed marks may stay unsynced. A power cut can lose only the changes of this period, and kill -9 loses no changes.
const syncDelay = 200 * time.Millisecond

// position is the place of an entry in the log.
type position struct{ term, index uint64 }

func positionOf(entry *raft.Log) position { return position{entry.Term, entry.Index} }

// before reports whether a log that ends at p is less up to date than one that ends at other, by Raft's election rule.
func (p position) before(other position) bool {
	return p.term < other.term || p.term == other.term && p.index < other.index
}

// marks are lower bounds for the term, the vote and the end of the log. If Raft's files fall below a mark, they have lost data. A
// mark is written only after its term, vote or entry was synced. Outdated marks are still valid lower bounds, so no write needs to
// wait until the marks are synced.
type marks struct {
	// term is the newest term. vote is the newest term in which the node has voted.
	term, vote uint64
	// last is the end of the log.
	last position
	// committed is the last entry that was passed to the state machine.
	committed position
	// exact is set after a clean stop. It means that marks.committed is exact: no later entry was ever passed to the state machine.
	exact bool
}

const marksBytes = 6*8 + 1

func (m *marks) encode() []byte {
	value := make([]byte, 0, marksBytes)
	for _, field := range [...]uint64{m.term, m.vote, m.last.term, m.last.index, m.committed.term, m.committed.index} {
		value = binary.BigEndian.AppendUint64(value, field)
	}
	exact := byte(0)
	if m.exact {
		exact = 1
	}
	return sealValue([]byte(acknowledgedFile), append(value, exact))
}

// readMarks reads the marks from a file. It returns zero marks if the file is missing or damaged. Losing the marks is safe, because
// Raft's guarantees don't depend on them.
func readMarks(path string, logger hclog.Logger) (marks, error) {
	stored, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return marks{}, err
	}
	if len(stored) == 0 {
		return marks{}, nil
	}
	value, damage := unsealValue([]byte(acknowledgedFile), stored, true)
	if damage != nil || len(value) != marksBytes {
		logger.Warn("damaged file found; it is written again from the Raft log", "file", path)
		return marks{}, nil //nolint:nilerr // see above
	}
	field := func(i int) uint64 { return binary.BigEndian.Uint64(value[8*i:]) }
	return marks{
		term: field(0), vote: field(1), last: position{field(2), field(3)}, committed: position{field(4), field(5)},
		exact: value[marksBytes-1] == 1,
	}, nil
}

// acknowledged keeps the marks in acknowledgedFile. The marks fit into one sector, which is overwritten in place.
type acknowledged struct {
	mu    sync.Mutex
	file  *os.File // nil unless it is open
	marks marks
	// committed is the last entry that is known to be committed. It is atomic, so that it can be read while the disk hangs.
	committed atomic.Uint64
	// unsynced is signaled after each write, so that syncMarks syncs the file.
	unsynced chan struct{}
	lastSync atomic.Pointer[Sync]
}

// Sync describes a successful write and sync of one sector.
type Sync struct {
	Began time.Time
	Took  time.Duration
}

// LastSync returns the last sync of acknowledgedFile, or nil if there was none. Such a sync follows each change of the log.
func (s *Store) LastSync() *Sync { return s.acknowledged.lastSync.Load() }

// open opens or creates the file, and writes the initial marks.
func (a *acknowledged) open(path string, first marks) (err error) {
	if a.file, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
		return err
	}
	a.committed.Store(first.committed.index)
	return errors.Join(a.file.Truncate(int64(marksBytes+sealBytes)), a.lower(func(m *marks) { *m = first }))
}

// raise advances the marks. The old marks are still valid lower bounds, so raise does not sync, and ignores a failed write.
func (a *acknowledged) raise(change func(*marks)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.marks)
	if a.file != nil {
		wake.One(a.unsynced)                       // first, so that syncMarks notices if the write hangs
		_, _ = a.file.WriteAt(a.marks.encode(), 0) // sync writes them again, and reports a failure
	}
}

// lower changes the marks and syncs them. Call it before any operation that would make the current marks invalid.
func (a *acknowledged) lower(change func(*marks)) error {
	a.mu.Lock()
	change(&a.marks)
	a.mu.Unlock()
	return a.sync()
}

func (a *acknowledged) get() marks {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.marks
}

func (a *acknowledged) sync() error {
	a.mu.Lock()
	file := a.file
	if file == nil {
		a.mu.Unlock()
		return nil
	}
	_, err := file.WriteAt(a.marks.encode(), 0)
	a.mu.Unlock()
	if err != nil {
		return err
	}
	return disk.SyncData(file)
}

// syncMarks syncs the marks shortly after each change, until the store is closed.
func (s *Store) syncMarks() {
	a := &s.acknowledged
	for failing := false; ; {
		select {
		case <-a.unsynced:
		case <-s.closed:
			return
		}
		select {
		case <-time.After(syncDelay):
		case <-s.closed:
			return
		}
		select {
		case <-a.unsynced: // this sync includes the changes during the delay
		default:
		}
		began := time.Now()
		err := s.opts.Watch(valueWrite, a.sync)
		if err == nil {
			a.lastSync.Store(&Sync{Began: began, Took: time.Since(began)})
		}
		if err != nil && !failing {
			s.logger.Error("recording the commit index failed; retrying", "error", err)
		}
		if failing = err != nil; failing {
			wake.One(a.unsynced)
		}
	}
}

func (a *acknowledged) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.file == nil {
		return nil
	}
	file := a.file
	a.file = nil
	return file.Close()
}
