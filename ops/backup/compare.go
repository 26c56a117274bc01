package backup

import (
	"context"
	"time"
)

// longestComparison is how long deletions wait for a store that can't be compared.
const longestComparison = 10 * time.Minute

// comparisons are the state of a leader's search for a revert. Only poll changes them.
type comparisons struct {
	// first is the time of the first attempt, and next that of the next one.
	first, next time.Time
	// ended is closed by end.
	ended chan struct{}
	end   func()
}

// compare makes a leader look for a Revert: at once, and then at intervals, because an idle cluster writes nothing. It
// reports whether the newest known snapshot is of an earlier line.
func (k *Scheduler) compare(ctx context.Context, v *Repository) (newLine bool) {
	c := &k.comparisons
	if !k.opts.Leading() {
		c.next = time.Time{}
		return false
	}
	if time.Now().Before(c.next) {
		return false
	}
	if c.first.IsZero() {
		c.first = time.Now()
	}
	line, err := v.Mark(ctx)
	if err == nil || time.Since(c.first) > longestComparison {
		c.end()
	}
	if err != nil {
		// Backups and the archive fail for the same reason, and report it.
		c.next = time.Now().Add(k.opts.RetryAfter)
		return false
	}
	c.next = time.Now().Add(refreshEvery)
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.newest != nil && k.newest.Line != line
}

// Compared is closed once this node has looked for a revert as the leader, or has failed to for ten minutes. A leader
// starts no deletions before that: if it was started from an old disk image, its deletion delays would all appear to be
// over.
func (k *Scheduler) Compared() <-chan struct{} { return k.comparisons.ended }
