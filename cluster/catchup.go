package cluster

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
)

// catchUp tracks how far this node is behind its leader. After a start, it counts the missing entries until the node has
// caught up. From then on it measures the lag as a duration.
type catchUp struct {
	machine applier

	done atomic.Bool
	// behind is how many entries of the leader were not applied here at the last check.
	behind atomic.Uint64
	// progress is the last time at which the node made progress in catching up; nil if it has made none yet.
	progress atomic.Pointer[time.Time]

	// delivered is the last entry that raft passed to the state machine. After a start it can be lower than the applied
	// index, because raft delivers old entries again.
	delivered atomic.Uint64
	// received is how many bytes of snapshots the leader has sent. restoring is how many
	// snapshots are being restored.
	received  atomic.Int64
	restoring atomic.Int32

	mu sync.Mutex
	// missing holds the leader's commit indexes that this node has not applied yet, the oldest first.
	missing []commitMark
}

// commitMark is a commit index of the leader and when this node learned of it.
type commitMark struct {
	index uint64
	at    time.Time
}

// maxCommitMarks limits the length of catchUp.missing. It covers a minute, because the leader sends its commit index once per second.
const maxCommitMarks = 64

// learn remembers a commit index that the leader has sent. Raft's own commit index can't be used instead: it never exceeds the
// end of this node's log, and that log lags if the disk is slow.
func (c *catchUp) learn(index uint64) {
	c.delay()
	applied, _ := c.machine.Applied()
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.missing); index > applied && n < maxCommitMarks && (n == 0 || index > c.missing[n-1].index) {
		c.missing = append(c.missing, commitMark{index, time.Now()})
	}
}

// delay returns for how long this node has lacked an entry that the leader has committed.
func (c *catchUp) delay() time.Duration {
	applied, _ := c.machine.Applied()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.missing = slices.DeleteFunc(c.missing, func(m commitMark) bool { return m.index <= applied })
	if len(c.missing) == 0 {
		return 0
	}
	return time.Since(c.missing[0].at)
}

// behindText is the reason why a node with this delay is not ready.
func behindText(delay time.Duration) string {
	return fmt.Sprintf("%s behind the leader", delay.Round(100*time.Millisecond))
}

const (
	// catchUpPoll is how often the node checks how far behind it is.
	catchUpPoll = 50 * time.Millisecond
	// steadyAfter applies to a node that is at most ReadyLag entries behind. If that node's lag has not shrunk for this long, the node counts as
	// caught up.
	steadyAfter = time.Second
)

// run returns when this node has caught up. Two conditions must hold:
//   - The node has applied everything that the leader had committed when run began.
//   - The node is so close to the leader that a read waits only briefly.
//
// run asks the leader for its commit index repeatedly, because the leader's log keeps growing. The node's own commit index is no
// substitute: after the node was down, that index advances only in steps.
func (c *catchUp) run(ctx context.Context, readIndex func(context.Context) (uint64, error), isRemoved func() bool, readyLag uint64) {
	var first uint64
	least, received := uint64(math.MaxUint64), int64(0)
	for {
		index, err := readIndex(ctx)
		if ctx.Err() != nil || isRemoved() {
			return
		}
		if err != nil {
			// This node can't write its log. Wait before retrying.
			select {
			case <-time.After(raftstore.FailureGrace):
			case <-ctx.Done():
			}
			continue
		}
		if first == 0 {
			first = index
		}
		applied, _ := c.machine.Applied()
		behind := index - min(applied, index)
		c.behind.Store(behind)
		distance, got := index-min(c.delivered.Load(), index), c.received.Load()
		if distance < least || got > received || c.restoring.Load() > 0 {
			now := time.Now()
			c.progress.Store(&now)
		}
		least, received = min(distance, least), got
		// A node that barely keeps up with the load may always be maxAppendEntries or more behind. So also accept a small
		// lag that has stopped shrinking.
		near := behind < maxAppendEntries || behind <= readyLag && time.Since(*c.progress.Load()) > steadyAfter
		if near && applied >= first {
			c.done.Store(true)
			return
		}
		select {
		case <-time.After(catchUpPoll):
		case <-ctx.Done():
			return
		}
	}
}

// why returns the not-ready reason for a node that is still catching up.
func (c *catchUp) why() string {
	if behind := c.behind.Load(); behind > 0 {
		return fmt.Sprintf("catching up after the start, %d entries behind", behind)
	}
	return "catching up after the start"
}

// redelivers reports whether raft is still replaying entries that the state already contained at startup.
func (c *catchUp) redelivers() bool {
	applied, _ := c.machine.Applied()
	return c.delivered.Load() < applied
}

// deliver records entries that raft gave to the state machine.
func (c *catchUp) deliver(logs []*raft.Log) {
	if len(logs) > 0 {
		c.delivered.Store(logs[len(logs)-1].Index)
	}
}
