package backup

import (
	"context"
	"time"
)

// longestComparison is how long file deletions are blocked while the check for a Revert keeps failing.
const longestComparison = 10 * time.Minute

// comparisons tracks the leader's periodic check for a Revert. Only poll changes it.
type comparisons struct {
	// first is the time of the first check. next is when the next check is due.
	first, next time.Time
	// ended is the channel that Scheduler.Compared returns. Calling end closes it.
	ended chan struct{}
	end   func()
}

// compare checks the backup store for a Revert if this node leads. It checks right after an election and then periodically. Writing
// a backup also makes this check, but an idle cluster writes no backups. It reports whether the newest known snapshot belongs to an
// earlier series of backups (see Revert).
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
		// Don't report the error here: backups and log archiving fail for the same reason and report it.
		c.next = time.Now().Add(k.opts.RetryAfter)
		return false
	}
	c.next = time.Now().Add(refreshEvery)
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.newest != nil && k.newest.Line != line
}

// Compared returns a channel that is closed once this node, as leader, has checked for a Revert, or the check has failed for ten
// minutes. A leader deletes no files until the channel is closed. The leader may have been started from an old disk image, and all
// deletion delays would then appear to be over.
func (k *Scheduler) Compared() <-chan struct{} { return k.comparisons.ended }
