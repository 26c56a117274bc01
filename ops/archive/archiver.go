package archive

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/background"
)

// Entries are the committed entries of this node's log.
type Entries interface {
	// Leads reports whether this node is the leader.
	Leads() bool
	// CommitIndex returns the last entry that this node knows to be committed.
	CommitIndex() uint64
	// Committed returns committed entries in order, starting at from.
	Committed(from uint64, maxEntries, maxBytes int) ([]fsm.Entry, error)
}

// Bases are the snapshots to which the archived log is applied.
type Bases interface {
	// Bases returns the oldest and the newest kept snapshot. ok is false if there is none.
	Bases(ctx context.Context) (oldest, newest Position, ok bool, err error)
	// Request requests a new snapshot soon, without waiting for it.
	Request(reason string)
}

// ArchiverOptions configure an Archiver.
type ArchiverOptions struct {
	// Archive returns the archive to write to, or an error while the destination is unknown. The Archiver calls it after reading
	// the entries and before each write. Each call may return an archive in a different location. Required.
	Archive func(context.Context) (*Archive, error)
	// Log is this node's log. Required.
	Log Entries
	// Bases lists and requests the snapshots that are stored next to the archive. Required.
	Bases Bases
	// LogCut is the error that Log returns for entries that it no longer has. Required.
	LogCut error
	// Interval is how often new entries are archived. If all machines are lost at once, the entries of the last interval are lost
	// too. Default: 5 s.
	Interval time.Duration
	// PruneInterval is how often segments that no snapshot needs are deleted. Default: 10 min.
	PruneInterval time.Duration
	// Logger receives what operators should see. Default: slog.Default().
	Logger *slog.Logger
}

// Gap is a range of entries that will never be archived. Later entries can be restored only from a snapshot that was taken after the gap.
type Gap struct{ From, To uint64 }

// Status is the state of the archive, as known by the node that writes it.
type Status struct {
	// Active reports whether this node writes the archive now.
	Active bool
	// Known reports whether this node has read the archive since it began to lead. Until then, Archived may be too low, Pending may
	// be too high, and Gap may miss a gap.
	Known bool
	// Archived is the last archived entry.
	Archived uint64
	// Pending is the number of committed entries that are not archived yet.
	Pending uint64
	// Failures is the number of consecutive failed attempts, LastError the error of the last one.
	Failures  int
	LastError error
	// Gap is a range of entries that the archive lacks, or nil. It is cleared once there is a snapshot from after the gap.
	Gap *Gap
	// Entries and Bytes count the entries and bytes that this node has archived since it started. Failed counts the failed attempts.
	Entries, Bytes, Failed uint64
}

// Archiver archives the log while this node leads.
type Archiver struct {
	opts   ArchiverOptions
	cancel context.CancelFunc
	ended  chan struct{}

	// mu guards the status, which is read while an attempt waits for a slow store.
	mu     sync.Mutex
	status Status

	// flushing is held during an attempt. It guards the following fields.
	flushing sync.Mutex
	// next is the next entry to archive, or 0 if it is unknown. prevTerm is the term of the entry before it, or 0.
	next, prevTerm uint64
	folder         string // of the archive to which next refers
	based          bool   // there is a snapshot to which the archived entries can be applied
	gap            *Gap
	failures       int
	pruned         time.Time
}

const (
	defaultInterval = 5 * time.Second
	defaultPrune    = 10 * time.Minute
	// segmentEntries and segmentBytes limit a segment.
	segmentEntries = 16 << 10
	segmentBytes   = 4 << 20
	// finalFlushTimeout limits the last attempt of a stopping node.
	finalFlushTimeout = 5 * time.Second
)

// StartArchiver starts archiving in the background.
func StartArchiver(opts ArchiverOptions) (*Archiver, error) {
	if opts.Archive == nil || opts.Log == nil || opts.Bases == nil || opts.LogCut == nil {
		return nil, errors.New("archive: Archive, Log, Bases or LogCut is missing")
	}
	if opts.Interval == 0 {
		opts.Interval = defaultInterval
	}
	if opts.PruneInterval == 0 {
		opts.PruneInterval = defaultPrune
	}
	if opts.Logger == nil {
		opts.Logger = slog.Default()
	}
	a := &Archiver{opts: opts, ended: make(chan struct{}), pruned: time.Now()}
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel = cancel
	go func() {
		defer close(a.ended)
		background.Run(ctx, opts.Logger, a.run)
	}()
	return a, nil
}

// Stop stops the archiver. If the node still leads, Stop archives the new entries first.
func (a *Archiver) Stop(ctx context.Context) error {
	a.cancel()
	<-a.ended
	ctx, cancel := context.WithTimeout(ctx, finalFlushTimeout)
	defer cancel()
	if err := a.Flush(ctx); err != nil {
		a.opts.Logger.Warn("archiving the last log entries before the stop failed; the next leader archives them", "error", err)
	}
	return nil
}

// Status returns the state of the archive.
func (a *Archiver) Status() Status {
	a.mu.Lock()
	s := a.status
	a.mu.Unlock()
	if s.Active = a.opts.Log.Leads(); !s.Active {
		return Status{Entries: s.Entries, Bytes: s.Bytes, Failed: s.Failed}
	}
	if commit := a.opts.Log.CommitIndex(); commit > s.Archived {
		s.Pending = commit - s.Archived
	}
	return s
}

func (a *Archiver) updateStatus(change func(*Status)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.status)
}

func (a *Archiver) run(ctx context.Context) {
	ticker := time.NewTicker(a.opts.Interval)
	defer ticker.Stop()
	// Even with a long interval, a new leader reads the archive soon. Until it has done so, its status counts all entries as pending.
	var sooner <-chan time.Time
	if a.opts.Interval > defaultInterval {
		sooner = time.Tick(defaultInterval)
	}
	for {
		select {
		case <-ticker.C:
		case <-sooner:
			if s := a.Status(); !s.Active || s.Known {
				continue
			}
		case <-ctx.Done():
			return
		}
		// Flush records a failure in the status, and the next tick tries again.
		if err := a.Flush(ctx); err == nil && time.Since(a.pruned) >= a.opts.PruneInterval {
			a.prune(ctx)
		}
	}
}

// Flush archives all committed entries that are not archived yet, if this node leads.
func (a *Archiver) Flush(ctx context.Context) error {
	a.flushing.Lock()
	defer a.flushing.Unlock()
	if !a.opts.Log.Leads() {
		// The next leader finds out by itself which entries are archived.
		a.next, a.gap, a.failures = 0, nil, 0
		a.updateStatus(func(s *Status) {
			*s = Status{Archived: s.Archived, Entries: s.Entries, Bytes: s.Bytes, Failed: s.Failed}
		})
		return nil
	}
	err := a.flush(ctx)
	switch {
	case err == nil && a.failures > 0:
		a.opts.Logger.Info("archiving the log works again", "archived", a.next-1)
		a.failures = 0
	case err != nil && a.failures == 0:
		a.opts.Logger.Warn("archiving the log failed; retrying", "error", err)
		fallthrough
	case err != nil:
		a.failures++
	}
	a.updateStatus(func(s *Status) {
		s.Failures, s.LastError, s.Gap = a.failures, err, a.gap
		if err != nil {
			s.Failed++
		}
	})
	return err
}

func (a *Archiver) flush(ctx context.Context) error {
	if a.next == 0 || !a.based {
		to, err := a.opts.Archive(ctx)
		if err == nil {
			err = a.findNextEntry(ctx, to)
		}
		if err != nil {
			return err
		}
	}
	for {
		entries, err := a.opts.Log.Committed(a.next, segmentEntries, segmentBytes)
		if errors.Is(err, a.opts.LogCut) {
			if err := a.skipMissing(); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return a.closeGap(ctx)
		}
		if err := a.write(ctx, entries); err != nil {
			return err
		}
	}
}

// write archives entries. If the destination has changed, it writes nothing, and instead finds the next entry that the new destination needs.
func (a *Archiver) write(ctx context.Context, entries []fsm.Entry) error {
	to, err := a.opts.Archive(ctx)
	if err != nil {
		return err
	}
	if to.folder() != a.folder {
		return a.findNextEntry(ctx, to)
	}
	s, size, err := to.Write(ctx, a.prevTerm, entries)
	if err != nil {
		return err
	}
	a.next, a.prevTerm = s.Last+1, s.Term
	a.updateStatus(func(status *Status) {
		status.Archived = s.Last
		status.Entries += uint64(len(entries))
		status.Bytes += uint64(size)
	})
	return nil
}

// findNextEntry finds the next entry to archive. Archiving continues after the last segment that matches this node's log. If no
// segment matches, archiving continues after the oldest snapshot.
func (a *Archiver) findNextEntry(ctx context.Context, to *Archive) error {
	segments, err := to.List(ctx)
	if err != nil {
		return err
	}
	oldest, newest, ok, err := a.opts.Bases.Bases(ctx)
	if err != nil {
		return err
	}
	var end Segment
	for _, s := range slices.Backward(segments) {
		if s.Last <= end.Last {
			continue
		}
		same, err := a.logContains(Position{s.Last, s.Term})
		if err != nil {
			return err
		}
		// Skip a segment whose last entry is no longer in the log: it can be neither compared nor continued.
		if same {
			end = s
		}
	}
	switch {
	case end.Last > 0:
		a.next, a.prevTerm = end.Last+1, end.Term
	case ok:
		a.next, a.prevTerm = oldest.Index+1, oldest.Term
	default:
		// There is no snapshot yet. Start at the first entry, because the first snapshot may turn out to be older than the current
		// commit index. Starting later could leave a gap after that snapshot.
		a.next, a.prevTerm = 1, 0
	}
	a.folder, a.gap = to.folder(), nil
	if a.based = ok; ok {
		a.gap = findGap(segments, newest.Index, a.next)
	} else {
		a.opts.Bases.Request("the log archive needs a first backup")
	}
	a.updateStatus(func(s *Status) { s.Known, s.Archived, s.Gap = true, a.next-1, a.gap })
	return nil
}

// findGap returns the last range of entries that no segment contains, or nil. It considers only the indexes between the parameters
// snapshot and next. next is the index of the next entry to archive.
func findGap(segments []Segment, snapshot, next uint64) (gap *Gap) {
	reached := snapshot
	for _, s := range append(slices.Clone(segments), Segment{First: next, Last: next}) {
		if s.First > reached+1 && s.First <= next {
			gap = &Gap{reached + 1, s.First - 1}
		}
		reached = max(reached, s.Last)
	}
	return gap
}

// logContains reports whether this node's log has an entry with the index and term in p.
func (a *Archiver) logContains(p Position) (bool, error) {
	entries, err := a.opts.Log.Committed(p.Index, 1, 0)
	if errors.Is(err, a.opts.LogCut) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return len(entries) == 1 && entries[0].Term == p.Term, nil
}

// skipMissing continues at the first entry that the log still has, and records the gap.
func (a *Archiver) skipMissing() error {
	from := a.next
	to := a.opts.Log.CommitIndex()
	// The log is truncated at the front, so a binary search finds its first entry.
	low, high := from, to+1
	for low < high {
		middle := low + (high-low)/2
		switch _, err := a.opts.Log.Committed(middle, 1, 0); {
		case err == nil:
			high = middle
		case errors.Is(err, a.opts.LogCut):
			low = middle + 1
		default:
			return err
		}
	}
	a.next, a.prevTerm = low, 0
	if !a.based {
		return nil // no snapshot needs the missing entries
	}
	gap := Gap{from, low - 1}
	if a.gap != nil {
		gap.From = a.gap.From
	}
	a.gap = &gap
	a.opts.Logger.Warn("log entries were truncated before they were archived: point-in-time restore is impossible from the first of them until the next backup",
		"from", gap.From, "to", gap.To)
	return nil
}

// closeGap clears the gap if a newer snapshot exists. Otherwise it requests such a snapshot.
func (a *Archiver) closeGap(ctx context.Context) error {
	if a.gap == nil {
		return nil
	}
	_, newest, ok, err := a.opts.Bases.Bases(ctx)
	if err != nil {
		return err
	}
	if !ok || newest.Index < a.gap.To {
		a.opts.Bases.Request(fmt.Sprintf("entries %d to %d are missing in the log archive", a.gap.From, a.gap.To))
		return nil
	}
	a.opts.Logger.Info("a new backup closed the gap in the log archive", "from", a.gap.From, "to", a.gap.To, "snapshot", newest.Index)
	a.gap = nil
	return nil
}

// prune deletes segments that no snapshot needs. After a failure it waits for the next interval.
func (a *Archiver) prune(ctx context.Context) {
	if !a.opts.Log.Leads() {
		return
	}
	a.pruned = time.Now()
	to, err := a.opts.Archive(ctx)
	var gone int
	if err == nil {
		var oldest Position
		var ok bool
		if oldest, _, ok, err = a.opts.Bases.Bases(ctx); err == nil && ok {
			gone, err = to.Prune(ctx, oldest.Index)
		}
	}
	switch {
	case err != nil:
		a.opts.Logger.Warn("deleting old log segments failed; retrying at the next interval", "error", err)
	case gone > 0:
		a.opts.Logger.Info("deleted log segments that no backup needs", "segments", gone)
	}
}
