package logging

import (
	"sync"
	"time"
)

// repeatPause is the minimum time between equal warnings. Raft warns about an unreachable
// peer at every heartbeat.
const repeatPause = 10 * time.Second

// Repeats lets each kind of warning pass once per repeatPause, and counts the warnings that it drops.
type Repeats struct {
	mu   sync.Mutex
	seen map[string]*warning
}

type warning struct {
	last time.Time
	held int
}

// maxWarnings limits how many kinds of warnings Repeats remembers.
const maxWarnings = 256

// NewRepeats returns a filter that has seen no warning.
func NewRepeats() *Repeats { return &Repeats{seen: make(map[string]*warning)} }

// Pass reports whether to log a warning, and how many equal ones were dropped before it.
func (t *Repeats) Pass(kind string) (held int, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	c := t.seen[kind]
	if c == nil {
		if len(t.seen) >= maxWarnings {
			clear(t.seen)
		}
		t.seen[kind] = &warning{last: now}
		return 0, true
	}
	if now.Sub(c.last) < repeatPause {
		c.held++
		return 0, false
	}
	held, c.held, c.last = c.held, 0, now
	return held, true
}
