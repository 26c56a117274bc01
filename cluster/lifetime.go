package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// lifetime limits how long a request waits: until its deadline, the node's shutdown or the node's removal.
type lifetime struct {
	ctx     context.Context // ends when the node shuts down
	removed chan struct{}   // closed when this node learns that it was removed
	timeout time.Duration   // of a request without a deadline
}

// These are the shortest and the longest pause between two attempts to call the leader.
const (
	firstPause = 5 * time.Millisecond
	lastPause  = 100 * time.Millisecond
)

func leaderPauses() backoff.Pauses { return backoff.Pauses{First: firstPause, Longest: lastPause} }

// pause waits for a signal on the given channel. The parameter "longest" limits the wait, because the caller may have missed the signal. If
// the context ends, or if the node stops or is removed, pause returns an error.
func (l *lifetime) pause(ctx context.Context, changed <-chan struct{}, longest time.Duration) error {
	timer := time.NewTimer(longest)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	case <-l.ctx.Done():
		return ErrClosed
	case <-l.removed:
		return ErrRemoved
	case <-ctx.Done():
	}
	return ctx.Err()
}

// withDeadline gives a context the default deadline if it has none.
func (l *lifetime) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, l.timeout)
}

func (l *lifetime) isRemoved() bool {
	select {
	case <-l.removed:
		return true
	default:
		return false
	}
}

// checkRemoved returns an error if this node was removed from its cluster.
func (l *lifetime) checkRemoved() error {
	if l.isRemoved() {
		return fmt.Errorf("%w: %w", ErrUnavailable, ErrRemoved)
	}
	return nil
}
