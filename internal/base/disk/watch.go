package disk

import (
	"slices"
	"sync"
	"time"
)

// Part is the name by which messages for operators refer to a group of a node's files. It contains no file path.
type Part string

// The parts that a node watches.
const (
	RaftLog    Part = "raft log"
	State      Part = "state"
	AuditLog   Part = "audit log"
	DataFolder Part = "data directory"
)

// Access is a call that waits for the disk.
type Access struct {
	Part Part
	// Bytes is how much the access writes or syncs. A larger access is allowed more time, but the difference is noticeable only for
	// megabytes.
	Bytes int64
	// Timeout is how long the access may take on a healthy disk. It is 0 for an access that should finish at once.
	Timeout time.Duration
}

const (
	// slowestRate is the write rate, in bytes per second, that even the slowest disk is assumed to reach.
	slowestRate = 10 << 20
	// largeBytes is the size from which a write is assumed to delay concurrent disk accesses.
	largeBytes = 4 << 20
)

// Watch tracks the accesses that are in progress, to find a disk that hangs. The zero value is ready for use.
type Watch struct {
	mu       sync.Mutex
	underWay []*access
	// busyUntil is when the last large write ended.
	busyUntil time.Time
}

type access struct {
	part  Part
	due   time.Time
	large bool
}

// Do calls the function do, and tracks the call as a pending disk access until it returns.
func (w *Watch) Do(a Access, do func() error) error {
	takes := a.Timeout + time.Duration(float64(a.Bytes)/slowestRate*float64(time.Second))
	mine := &access{part: a.Part, due: time.Now().Add(takes), large: a.Bytes >= largeBytes}
	w.mu.Lock()
	w.underWay = append(w.underWay, mine)
	w.mu.Unlock()
	defer w.end(mine)
	return do()
}

func (w *Watch) end(a *access) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.underWay, a)
	w.underWay = slices.Delete(w.underWay, i, i+1)
	if a.large {
		w.busyUntil = time.Now()
	}
}

// Overdue returns, for each Part, how late its slowest pending access is. While a large write is within its allowed time, no access
// counts as late, because other accesses may have to wait for that write. Overdue never waits for the disk.
func (w *Watch) Overdue() map[Part]time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	busyUntil := w.busyUntil
	for _, a := range w.underWay {
		if a.large && a.due.After(busyUntil) {
			busyUntil = a.due
		}
	}
	out := make(map[Part]time.Duration)
	for _, a := range w.underWay {
		if late := min(time.Since(a.due), time.Since(busyUntil)); late > out[a.part] {
			out[a.part] = late
		}
	}
	return out
}
