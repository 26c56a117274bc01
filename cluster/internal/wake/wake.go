// Package wake wakes goroutines that wait for work or for a change.
package wake

import "sync"

// One wakes the goroutine that receives from the given channel. If that goroutine is busy, its next receive returns at once. This function
// never blocks.
func One(soon chan<- struct{}) {
	select {
	case soon <- struct{}{}:
	default:
	}
}

// Signal wakes all goroutines that wait for a change.
type Signal struct {
	mu sync.Mutex
	ch chan struct{}
}

// NewSignal returns a signal.
func NewSignal() *Signal { return &Signal{ch: make(chan struct{})} }

// Next returns a channel that is closed at the next change.
func (s *Signal) Next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ch
}

// Changed wakes the goroutines that wait.
func (s *Signal) Changed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.ch)
	s.ch = make(chan struct{})
}
