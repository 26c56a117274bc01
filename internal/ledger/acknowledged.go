package ledger

import (
	"context"
	"sync/atomic"
	"time"
)

// maxStaleWait limits how long stale reads wait for this node to apply a change, measured from the change's acknowledgement. A
// longer wait would be pointless: a node that lags more is not ready, and a node without a leader may never receive the change.
const maxStaleWait = 2 * time.Second

// acknowledged is the newest change that this node has acknowledged to a client. A follower gets the result from the
// leader, and applies the change slightly later.
type acknowledged struct {
	newest atomic.Pointer[acknowledgement] // nil before the first change
}

type acknowledgement struct {
	index uint64
	at    time.Time
}

// record remembers the log index of a change, unless there is a later one.
func (a *acknowledged) record(index uint64) {
	now := &acknowledgement{index, time.Now()}
	for {
		was := a.newest.Load()
		if was != nil && was.index >= index || a.newest.CompareAndSwap(was, now) {
			return
		}
	}
}

// AwaitAcknowledged waits until this node has applied the changes that it has acknowledged. It waits at most maxStaleWait, because a
// stale read must also be served without a leader.
func (l *Ledger) AwaitAcknowledged(ctx context.Context) {
	last := l.acknowledged.newest.Load()
	if last == nil || time.Since(last.at) > maxStaleWait {
		return
	}
	ctx, cancel := context.WithDeadline(ctx, last.at.Add(maxStaleWait))
	defer cancel()
	_ = l.log.WaitApplied(ctx, last.index) // on an error, the read is served from the older state
}
