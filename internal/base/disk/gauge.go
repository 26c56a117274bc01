package disk

import (
	"errors"
	"sync"
	"time"
)

// ErrNoReading is returned if the first reading of a Gauge has not ended in time.
var ErrNoReading = errors.New("the disk does not respond")

// Gauge caches a status value. Reading such a value may block on the disk, or on a lock that a write holds. With a Gauge, a hung disk does not
// block the rest of the status, which operators need most at that time. The zero value is ready for use.
type Gauge[T any] struct {
	mu      sync.Mutex
	reading *reading // nil if none is in progress
	known   bool
	value   T
	err     error
}

type reading struct {
	due  time.Time
	done chan struct{}
}

// Get calls the function read and returns its result. If the call takes longer than timeout, Get returns the result of the previous
// call. Until the slow call has finished, Get returns that previous result without waiting.
func (g *Gauge[T]) Get(timeout time.Duration, read func() (T, error)) (T, error) {
	g.mu.Lock()
	if g.reading == nil {
		g.reading = &reading{due: time.Now().Add(timeout), done: make(chan struct{})}
		go g.read(read)
	}
	r := g.reading
	g.mu.Unlock()
	late := time.NewTimer(time.Until(r.due))
	defer late.Stop()
	select {
	case <-r.done:
	case <-late.C:
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.known {
		return g.value, ErrNoReading
	}
	return g.value, g.err
}

func (g *Gauge[T]) read(read func() (T, error)) {
	value, err := read()
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.reading.done)
	g.reading, g.known, g.value, g.err = nil, true, value, err
}
