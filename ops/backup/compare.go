package backup

import (
	"context"
	"time"
)

// longestComparison limits how long file deletions stay blocked if the check for a Revert keeps failing.
const longestComparison = 10 * time.Minute

// comparisons tracks the leader's periodic check for a Revert. Only poll changes it.
type comparisons struct {
	// first is the time of the first check. next is when the next check is due.
	first, next time.Time
	// ended is the channel that Scheduler.Compared returns. Calling end closes it.
	ended chan struct{}
	end   func()
}

// compare checks the backup store for a Revert if this node is the leader. The check runs right after an election and then periodically. Each
// backup includes the same check, but an idle cluster writes no backups. compare reports whether the newest known snapshot belongs to an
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

// Compared returns a channel that is closed once this node, as leader, has checked for a Revert. If the check keeps failing, the channel is
// closed after ten minutes. A leader deletes no files until the channel is closed. Without this wait, a leader that was started from an old
// disk image would assume that all delete delays are over.
func (k *Scheduler) Compared() <-chan struct{} { return k.comparisons.ended }
