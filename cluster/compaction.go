package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// logSizeCheck is how often the size of the log is checked.
const logSizeCheck = 250 * time.Millisecond

// startShare is the part of LogBytes that a start may have to read: 64 MB by default.
const startShare = 16

// compaction takes the snapshots and makes the cuts of the log that raft does not.
type compaction struct {
	store *raftstore.Store
	raft  interface {
		Snapshot() raft.SnapshotFuture
		LastIndex() uint64
	}
	machine  applier
	progress *catchUp
	logger   *slog.Logger

	// These are SnapshotThreshold, TrailingLogs, LogBytes and SnapshotInterval of Options.
	threshold, trailing uint64
	logBytes            int64
	interval            time.Duration
}

// snapshot takes a snapshot now, unless nothing was applied since the last one.
func (c *compaction) snapshot() error {
	if err := c.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("cluster: snapshot: %w", err)
	}
	return nil
}

// limitLog deletes obsolete entries, and keeps the log below logBytes, because raft only limits the
// number of its entries.
func (c *compaction) limitLog(ctx context.Context) {
	log, started := c.store.Log(), false
	var measured time.Time
	for pause := logSizeCheck; ; {
		select {
		case <-tick.After(pause):
		case <-log.TrimSoon():
		case <-ctx.Done():
			return
		}
		pause = logSizeCheck
		var err error
		if !started && c.progress.done.Load() && !c.progress.redelivers() {
			started = true
			err = c.replaceOldSnapshot()
		}
		if err == nil && started && time.Since(measured) >= c.interval {
			measured, err = time.Now(), c.snapshotBySize()
		}
		if err == nil {
			err = log.Trim()
		}
		if err == nil {
			err = log.Cut(c.logBytes, c.cover)
		}
		if err != nil && ctx.Err() == nil {
			c.logger.Error("truncating the Raft log failed; retrying later", "error", err)
			pause = c.interval
		}
	}
}

// replaceOldSnapshot takes a snapshot if the last one is older than raft allows. Raft checks that only
// every interval. A node that restarts more often would read a longer log each time.
func (c *compaction) replaceOldSnapshot() error {
	snapshots, err := c.store.Snapshots().List()
	if err != nil {
		return err
	}
	last := uint64(0)
	if len(snapshots) > 0 {
		last = snapshots[0].Index
	}
	// Not the entry that the state had at the start: after a crash that may be a much older one.
	if applied, _ := c.machine.Applied(); applied >= last+c.threshold {
		return c.snapshot()
	}
	// The node may have stopped before it had deleted all obsolete entries.
	if end := c.raft.LastIndex(); end > c.trailing && last > 0 {
		return c.store.Log().DeleteRange(0, min(last, end-c.trailing))
	}
	return nil
}

// snapshotBySize limits the entries since the last snapshot, which a start reads. Raft only counts them, and under load each has
// many transactions. It waits until they are larger than that snapshot, so that a large state is not written too often.
func (c *compaction) snapshotBySize() error {
	snapshots, err := c.store.Snapshots().List()
	if err != nil || c.progress.redelivers() {
		return err
	}
	last := &raft.SnapshotMeta{}
	if len(snapshots) > 0 {
		last = snapshots[0]
	}
	if size, err := c.store.Log().BytesAfter(last.Index); err != nil || size < max(c.logBytes/startShare, last.Size) {
		return err
	}
	return c.snapshot()
}

// cover reports whether a snapshot includes an entry. It takes one if the last one is too old.
func (c *compaction) cover(index uint64) (bool, error) {
	// Before raft has delivered the entry, a snapshot does not include it. None is taken while the state is ahead.
	if c.progress.delivered.Load() < index || c.progress.redelivers() {
		return false, nil
	}
	snapshots, err := c.store.Snapshots().List()
	if err == nil && (len(snapshots) == 0 || snapshots[0].Index < index) {
		err = c.snapshot()
	}
	return err == nil, err
}

// replaceDamaged takes a new snapshot after a damaged one was moved away. Without it, a
// leader could not help a node that needs older entries than the log has.
func (c *compaction) replaceDamaged(ctx context.Context) {
	for {
		select {
		case <-c.store.SnapshotLost():
		case <-ctx.Done():
			return
		}
		for {
			applied, _ := c.machine.Applied()
			err := c.raft.Snapshot().Error()
			if err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
				c.logger.Error("replacing the damaged snapshot failed; the next regular snapshot will replace it", "error", err)
			}
			if !errors.Is(err, raft.ErrNothingNewToSnapshot) || c.machine.WaitApplied(ctx, applied+1) != nil {
				break
			}
		}
	}
}
