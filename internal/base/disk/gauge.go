package disk

import (
	"errors"
	"sync"
	"time"
)

// ErrNoGauge is returned if the first reading of a Figure has not ended in time.
var ErrNoGauge = errors.New("the disk does not respond")

// Gauge is a value for operators whose reading may wait for the disk, or for a lock that a write holds. Operators need
// the other values most when the disk hangs. The zero value is ready for use.
type Gauge[T any] struct {
	mu      sync.Mutex
	reading *reading // nil if none is under way
	known   bool
	value   T
	err     error
}

type reading struct {
	due  time.Time
	done chan struct{}
}

// Get returns the result of read. If that takes longer than patience, it returns the result before, and so do further
// calls at once until read has ended.
func (f *Gauge[T]) Get(timeout time.Duration, read func() (T, error)) (T, error) {
	f.mu.Lock()
	if f.reading == nil {
		f.reading = &reading{due: time.Now().Add(timeout), done: make(chan struct{})}
		go f.read(read)
	}
	r := f.reading
	f.mu.Unlock()
	late := time.NewTimer(time.Until(r.due))
	defer late.Stop()
	select {
	case <-r.done:
	case <-late.C:
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.known {
		return f.value, ErrNoGauge
	}
	return f.value, f.err
}

func (f *Gauge[T]) read(read func() (T, error)) {
	value, err := read()
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.reading.done)
	f.reading, f.known, f.value, f.err = nil, true, value, err
}
