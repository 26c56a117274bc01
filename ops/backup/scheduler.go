package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/storage"
)

// SchedulerOptions configure a Scheduler.
type SchedulerOptions struct {
	// Store and Root are the destination of the snapshots. Required. Keys are optional, and encrypt the snapshots.
	Store Store
	Root  string
	Keys  *Keys
	// ClusterID returns the cluster's id, or "" while the node does not know it. Required.
	ClusterID func() string
	// Source is this node's state. Revision returns the revision of its last change. Required.
	Source   Source
	Revision func() (uint64, error)
	// Log and Reverted are passed to the Repository; see Options.
	Log      Log
	Reverted func(context.Context, Revert) error
	// KeepsAbandoned returns the present value of Retention.Abandoned. It may be nil.
	KeepsAbandoned func() bool
	// ReadOnly reports whether the cluster refuses changes until an upgrade is final. Meanwhile no backup is deleted. It may be nil.
	ReadOnly func() bool
	// About describes this node and its cluster for the manifests. Required.
	About func() About
	// Leading reports whether this node writes snapshots now. Required.
	Leading func() bool
	// LeaderID returns the leader's id, or "" if none is known. Required.
	LeaderID func() string
	// Peers reaches the schedulers of the other nodes. Required.
	Peers Peers
	// Now returns replicated time. Required.
	Now func() time.Time
	// Calendar returns the offset and the gaps of replicated time. Optional.
	Calendar func() calendar.Calendar
	// Interval is how often the leader writes a snapshot. Required.
	Interval time.Duration
	// Retention selects the snapshots to keep.
	Retention Retention
	// Scratch is the directory for test restores of snapshots. Required.
	Scratch string
	// Room returns the free bytes in Scratch. Verify refuses a test restore that could fill the disk, because the node needs disk
	// space for its log. If Room is nil, there is no such check.
	Room func() (int64, error)
	// ExtraProblems returns health problems of related components, which Status then includes. It may be nil.
	ExtraProblems func() []health.Problem
	// Logger receives the messages for operators. Required.
	Logger *slog.Logger
	// Observer receives events.
	Observer Observer
	// PollInterval is how often the scheduler checks for work. Default 2 s.
	PollInterval time.Duration
	// RetryAfter is the pause after a failed upload. It doubles with each further failure, up to five minutes.
	// Default 5 s.
	RetryAfter time.Duration
}

// Observer receives events for metrics. Its functions may be nil.
type Observer struct {
	// Uploaded is called after each snapshot that was written and checked.
	Uploaded func(took time.Duration, bytes int64)
	// UploadFailed is called after each failed snapshot.
	UploadFailed func()
}

const (
	// refreshEvery is how often nodes list the store.
	refreshEvery = time.Minute
	maxRetry     = 5 * time.Minute
)

// Scheduler manages the backup snapshots on one node. The leader's scheduler writes a snapshot at each interval. The schedulers of the other
// nodes only observe the store. A scheduler never delays the Raft log, because it runs in its own goroutines and reads a snapshot of the
// state.
type Scheduler struct {
	opts SchedulerOptions
	ops  *operations

	mu         sync.Mutex
	repository *Repository
	started    time.Time // when the scheduler started
	// newest is the newest snapshot that is not known to be damaged. damage is set if there is a newer one, which is damaged.
	newest *Manifest
	damage error
	// offsetMs is the highest Calendar.OffsetMs seen since this node's last backup. A lower offset means that replicated
	// time was set back.
	offsetMs int64
	// listed is when the store was last listed, by this machine's clock. listFailed is the error of that attempt.
	listed     time.Time
	listFailed error
	// failures is the number of consecutive failed uploads. failed is the last upload's error, and retry is the time of
	// the next attempt.
	failures int
	pauses   backoff.Pauses
	failed   error
	retry    time.Time
	writing  bool

	comparisons comparisons
}

// StartScheduler starts a node's scheduler.
func StartScheduler(opts SchedulerOptions) (*Scheduler, error) {
	switch {
	case opts.Store == nil, opts.Root == "", opts.ClusterID == nil, opts.Source == nil, opts.Revision == nil, opts.About == nil,
		opts.Leading == nil, opts.LeaderID == nil, opts.Peers == nil, opts.Now == nil, opts.Interval <= 0, opts.Scratch == "", opts.Logger == nil:
		return nil, errors.New("backup: the scheduler's options are incomplete")
	}
	opts.PollInterval = cmp.Or(opts.PollInterval, 2*time.Second)
	opts.RetryAfter = cmp.Or(opts.RetryAfter, 5*time.Second)
	k := &Scheduler{opts: opts, ops: newOperations(opts.About().Node, time.Now, opts.Logger), started: time.Now()}
	k.offsetMs = k.calendar().OffsetMs
	compared := make(chan struct{})
	k.comparisons = comparisons{ended: compared, end: sync.OnceFunc(func() { close(compared) })}
	k.ops.group.Go(func() { background.Run(k.ops.ctx, opts.Logger, k.run) })
	return k, nil
}

// Stop cancels all work, and waits until it has ended or ctx is done. An interrupted upload leaves no snapshot.
func (k *Scheduler) Stop(ctx context.Context) error { return k.ops.close(ctx) }

func (k *Scheduler) run(ctx context.Context) {
	for {
		k.poll(ctx)
		select {
		case <-tick.After(k.opts.PollInterval):
		case <-ctx.Done():
			return
		}
	}
}

// poll starts a snapshot if one is due.
func (k *Scheduler) poll(ctx context.Context) {
	v, err := k.Repository()
	if err != nil {
		return // The node does not know its cluster yet.
	}
	newLine := k.compare(ctx, v)
	k.mu.Lock()
	// While no snapshot is known, list the store more often. If the store becomes unreachable later, the node needs a known snapshot to report
	// the age of the last backup.
	unknown := k.listFailed != nil || k.newest == nil
	stale := newLine || time.Since(k.listed) >= refreshEvery || unknown && time.Since(k.listed) >= k.opts.RetryAfter
	k.mu.Unlock()
	if stale {
		k.refresh(ctx, v)
	}
	if !k.opts.Leading() {
		k.mu.Lock()
		k.failures, k.failed = 0, nil // the leader writes the backups now, and reports its own failures
		k.mu.Unlock()
		return
	}
	if !k.due(time.Now()) {
		return
	}
	// Another leader may have written a snapshot since the store was last listed.
	if !stale {
		k.refresh(ctx, v)
	}
	if !k.due(time.Now()) {
		return
	}
	err = k.ops.exclusive(ctx, func(ctx context.Context) error {
		if !k.due(time.Now()) {
			return nil // A manually requested snapshot was written meanwhile.
		}
		_, err := k.write(ctx, v, nil)
		return err
	})
	if err != nil && ctx.Err() == nil {
		k.opts.Logger.Warn("writing a backup failed; retrying", "error", err)
	}
}

// Repository returns the cluster's repository once the node knows its cluster.
func (k *Scheduler) Repository() (*Repository, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	id := k.opts.ClusterID()
	switch {
	case id == "":
		return nil, fmt.Errorf("%w: this node does not know its cluster yet", ErrNotNow)
	case k.repository != nil && k.repository.ClusterID() == id:
		return k.repository, nil
	}
	v, err := Open(Options{
		Store: k.opts.Store, Root: k.opts.Root, ClusterID: id, Others: k.opts.About().Predecessors, Keys: k.opts.Keys, Now: k.opts.Now, Logger: k.opts.Logger,
		Log: k.opts.Log, Reverted: k.opts.Reverted,
	})
	if err != nil {
		return nil, err
	}
	k.repository = v
	return v, nil
}

// refresh lists the store.
func (k *Scheduler) refresh(ctx context.Context, v *Repository) {
	l, err := v.List(ctx)
	if ctx.Err() != nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if err == nil && k.listFailed != nil {
		k.retry = time.Now() // the store is back, so don't wait for the next attempt
	}
	k.listed, k.listFailed = time.Now(), err
	if err != nil {
		return
	}
	k.damage = l.newestDamage()
	before := k.newest
	if k.newest = l.Newest(); k.newest == nil {
		return
	}
	if before == nil || before.ID != k.newest.ID {
		// Another node was able to write a snapshot, so reset the failures.
		k.failures, k.failed = 0, nil
	}
}

// due reports whether a snapshot should be written now.
func (k *Scheduler) due(now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.failures > 0 {
		return !now.Before(k.retry)
	}
	// A point-in-time restore needs a new backup each time that replicated time was set back.
	offset := k.calendar().OffsetMs
	if k.offsetMs = max(k.offsetMs, offset); k.newest == nil || offset < k.offsetMs {
		return true
	}
	age := k.opts.Now().Sub(k.newest.Time)
	return (age >= k.opts.Interval || age < -calendar.MaxStepMs*time.Millisecond) && k.changed(k.newest)
}

func (k *Scheduler) calendar() calendar.Calendar {
	if k.opts.Calendar == nil {
		return calendar.Calendar{}
	}
	return k.opts.Calendar()
}

func (k *Scheduler) readOnly() bool { return k.opts.ReadOnly != nil && k.opts.ReadOnly() }

// changed reports whether the state has changed since a snapshot.
func (k *Scheduler) changed(since *Manifest) bool {
	revision, err := k.opts.Revision()
	return err != nil || revision != since.Revision
}

// write creates a snapshot and records the result.
func (k *Scheduler) write(ctx context.Context, v *Repository, progress Progress) (*Manifest, error) {
	k.mu.Lock()
	k.writing = true
	k.mu.Unlock()
	started := time.Now()
	m, err := k.create(ctx, v, progress)
	took := time.Since(started)
	k.recordResult(ctx, m, err)
	if err != nil {
		return nil, err
	}
	if k.opts.Observer.Uploaded != nil {
		k.opts.Observer.Uploaded(took, m.Bytes)
	}
	k.opts.Logger.Info("backup written and checked", "id", m.ID,
		"index", m.Index, "bytes", m.Bytes, "took", took)
	if k.readOnly() {
		return m, nil
	}
	keep := k.opts.Retention
	keep.Gaps = k.calendar().Gaps
	keep.Abandoned = k.opts.KeepsAbandoned != nil && k.opts.KeepsAbandoned()
	gone, err := v.Prune(ctx, keep)
	if err != nil && ctx.Err() == nil {
		// Only log the error, because the deletion is retried after the next snapshot.
		k.opts.Logger.Warn("deleting old backups failed; the next backup triggers a retry", "error", err)
	}
	if len(gone) > 0 {
		k.opts.Logger.Info("old backups deleted", "ids", gone)
	}
	return m, nil
}

// create creates a snapshot. A panic is a failed attempt.
func (k *Scheduler) create(ctx context.Context, v *Repository, progress Progress) (m *Manifest, err error) {
	defer background.Recover(k.opts.Logger, &err)
	m, err = v.Create(ctx, k.opts.Source, k.opts.About(), progress)
	if errors.Is(err, storage.ErrConflict) {
		return v.Create(ctx, k.opts.Source, k.opts.About(), progress)
	}
	return m, err
}

func (k *Scheduler) recordResult(ctx context.Context, m *Manifest, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.writing = false
	switch {
	case err == nil:
		k.newest, k.failures, k.failed, k.offsetMs = m, 0, nil, k.calendar().OffsetMs
		k.listed, k.listFailed, k.damage = time.Now(), nil, nil
	case ctx.Err() == nil: // Don't count a cancellation at shutdown as a failure.
		k.failed = err
		if k.failures == 0 {
			k.pauses = backoff.Pauses{First: k.opts.RetryAfter, Longest: maxRetry}
		}
		k.retry = time.Now().Add(k.pauses.Next())
		k.failures++
		if k.opts.Observer.UploadFailed != nil {
			k.opts.Observer.UploadFailed()
		}
	}
}
