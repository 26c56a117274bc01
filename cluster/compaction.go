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

// startShare limits how much of the log a node reads at startup: about LogBytes/startShare, which is 64 MB by default.
const startShare = 16

// compaction supplements raft's own log compaction. It takes additional snapshots, and truncates the log by size.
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

// limitLog deletes obsolete entries, and keeps the log smaller than logBytes. Raft itself limits only the number of entries.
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

// replaceOldSnapshot runs after a start. It takes a snapshot if at least c.threshold entries were applied since the last snapshot.
// Raft checks this threshold too, but only periodically. A node that always restarts before raft's check would read a longer log at
// each start.
func (c *compaction) replaceOldSnapshot() error {
	snapshots, err := c.store.Snapshots().List()
	if err != nil {
		return err
	}
	last := uint64(0)
	if len(snapshots) > 0 {
		last = snapshots[0].Index
	}
	// Use the current applied index. The index at startup may be much lower after a crash.
	if applied, _ := c.machine.Applied(); applied >= last+c.threshold {
		return c.snapshot()
	}
	// The node may have stopped before it had deleted all obsolete entries.
	if end := c.raft.LastIndex(); end > c.trailing && last > 0 {
		return c.store.Log().DeleteRange(0, min(last, end-c.trailing))
	}
	return nil
}

// snapshotBySize takes a snapshot if the total size of the entries since the last snapshot is too large, because a node reads all
// these entries at startup. Raft limits only the number of entries, but under load each entry holds many transactions. To avoid
// writing a large state too often, snapshotBySize also waits until the entries are larger than the last snapshot.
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

// cover makes sure that a snapshot includes the entry at index, and takes a new snapshot if needed. It returns false if no snapshot can
// include the entry yet.
func (c *compaction) cover(index uint64) (bool, error) {
	// A snapshot can't include an entry that raft has not delivered yet. No snapshot can be taken while raft replays old entries.
	if c.progress.delivered.Load() < index || c.progress.redelivers() {
		return false, nil
	}
	snapshots, err := c.store.Snapshots().List()
	if err == nil && (len(snapshots) == 0 || snapshots[0].Index < index) {
		err = c.snapshot()
	}
	return err == nil, err
}

// replaceDamaged takes a new snapshot whenever a damaged snapshot was moved aside. A leader needs a snapshot to catch up a follower
// whose missing entries were already compacted away.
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
