// Package backoff provides growing pauses between the retries of a failing operation.
package backoff

import (
	"context"
	"time"
)

// Pauses is a series of pauses that begins with First and doubles up to Longest.
type Pauses struct {
	First, Longest time.Duration
	last           time.Duration
}

// Next returns the length of the next pause.
func (p *Pauses) Next() time.Duration {
	p.last = min(max(2*p.last, p.First), p.Longest)
	return p.last
}

// Reset begins the series again.
func (p *Pauses) Reset() { p.last = 0 }

// Wait makes the next pause. It reports false if ctx ended first.
func (p *Pauses) Wait(ctx context.Context) bool { return Sleep(ctx, p.Next()) }

// Sleep waits for d. It reports false if ctx ended first.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
