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

// compare checks whether the backup store has log entries that the cluster lacks (a Revert). Only the leader checks: right after its election,
// and then periodically. Writing a backup runs the same check, but an idle cluster writes no backups. A Revert starts a new line (series) of
// backups. The result newLine is true if the check ran and found that the newest backup known to this node is not in the current line.
func (k *Scheduler) compare(ctx context.Context, v *Repository) (newLine bool) {
	c := &k.comparisons
	if !k.opts.Leading() {
		c.next = time.Time{}
		return false
	}
	if time.Now().Before(c.next) {
		return false
	}
	if c.first.IsZero() || k.readOnly() { // A read-only cluster can't record a Revert, so that time does not count.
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
