package cluster

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/floeberg/floeberg/cluster/journal"
	"github.com/floeberg/floeberg/internal/base/disk"
)

const (
	logFile         = "raft.db"
	lockTimeout     = time.Second
	retainSnapshots = 2
	// bootstrapTerm is the term of the configuration that a cluster begins with.
	bootstrapTerm = 1
)

// logBucket is the bucket of bolt that has the log.
var logBucket = []byte("logs")

// keyTerm is the key of raft's term.
var keyTerm = []byte("CurrentTerm")

// store has raft's files: log, term and vote in one bolt file, and the snapshots.
type store struct {
	dir  string
	bolt *raftboltdb.BoltStore
	db   *bbolt.DB // the one in bolt
	// journal has the newest entries until they move to bolt. moving is held meanwhile, and moveSoon wakes mover.
	journal   journal.Journal
	moving    sync.Mutex
	moveSoon  chan struct{}
	mover     sync.WaitGroup
	snapshots raft.SnapshotStore
	files     *snapshotFiles
	// configuration is the last committed one.
	configuration *configuration
	catchUp       *catchUp
	events        *Events
	logger        *raftLogger
	// sealedFrom is the first entry that must have a seal; 0 until it is known.
	sealedFrom uint64
	damage     damage
	// appliedBefore is the last entry that the state had when the node started.
	appliedBefore uint64
	// obsolete is the last entry that the log no longer needs; 0 if none is left to delete. trimSoon
	// wakes limitLog to delete some.
	obsolete atomic.Uint64
	// spare is how many bytes in free pages new entries need.
	spare    atomic.Int64
	trimSoon chan struct{}
	// updating is held during each write to bolt.
	updating sync.Mutex
	// replacing is set from the deletion of the log's end until the entries that replace it are written.
	replacing atomic.Bool
	// applied returns the last entry that raft has applied; nil until raft runs.
	applied atomic.Pointer[func() uint64]
	writes  *logWrites
	closed  chan struct{}
	once    sync.Once
}

// openStore opens the files. It calls damaged once if damage is found while raft runs.
func openStore(opts *Options, logger *raftLogger, damaged func(error)) (_ *store, err error) {
	opts.Events.setDefaults()
	s := &store{
		dir: opts.Dir, events: &opts.Events, logger: logger, closed: make(chan struct{}),
		configuration: newConfiguration(), catchUp: new(catchUp), writes: new(logWrites), trimSoon: make(chan struct{}, 1),
		moveSoon: make(chan struct{}),
	}
	s.damage.onFound = damaged
	s.spare.Store(minSpare)
	if err := os.MkdirAll(opts.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cluster: data folder: %w", err)
	}
	if err := checkStopped(opts.Dir); err != nil {
		return nil, err
	}
	if err := s.openLog(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	if err := s.recoverJournal(); err != nil {
		return nil, logError(err)
	}
	if err := s.seal(); err != nil {
		return nil, logError(err)
	}
	// After openLog: its lock makes sure that no other process writes snapshots.
	if err := removePartialSnapshots(opts.Dir); err != nil {
		return nil, fmt.Errorf("cluster: snapshots in %s: %w", opts.Dir, err)
	}
	if s.files, err = openSnapshots(opts.Dir, logger); err != nil {
		return nil, fmt.Errorf("cluster: snapshots in %s: %w", opts.Dir, err)
	}
	s.snapshots = &watchedSnapshots{SnapshotStore: s.files, store: s}
	// After a power loss a synced file can lack its name. So sync the folders that have the
	// names of the log, the snapshots and this folder.
	if err := errors.Join(disk.SyncParent(filepath.Join(opts.Dir, logFile)), disk.SyncParent(opts.Dir)); err != nil {
		return nil, fmt.Errorf("cluster: data folder: %w", err)
	}
	return s, nil
}

func (s *store) openLog() error {
	err := s.guard(func() (err error) {
		s.bolt, err = raftboltdb.New(raftboltdb.Options{
			Path: s.path(),
			// The map makes finding free pages cheap in a file that was cut often.
			BoltOptions: &bbolt.Options{Timeout: lockTimeout, FreelistType: bbolt.FreelistMapType},
		})
		if err == nil {
			s.db = (*bbolt.DB)(reflect.ValueOf(s.bolt).Elem().FieldByName("conn").UnsafePointer())
		}
		return err
	})
	var refused *fs.PathError
	var failed syscall.Errno
	switch {
	case err == nil:
		return nil
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("%w: %s", ErrInUse, s.path())
	case errors.Is(err, ErrDamaged):
		return err
	case errors.As(err, &refused), errors.As(err, &failed):
		return fmt.Errorf("cluster: raft log %s: %w", s.path(), err)
	}
	// Bolt has found damage in the file's first pages.
	return s.damage.report(s.path(), err)
}

func logError(err error) error {
	if errors.Is(err, ErrDamaged) {
		return err // it has the path
	}
	return fmt.Errorf("cluster: raft log: %w", err)
}

// removePartialSnapshots removes snapshots that a crash has interrupted. Raft ignores them
// and never removes them.
func removePartialSnapshots(dir string) error {
	dir = filepath.Join(dir, snapshotFolder)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), partialSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}

// check returns an error if the state machine does not match log and snapshots. noRestore
// is set if raft can start without restoring a snapshot.
func (s *store) check(machine Machine) (noRestore bool, err error) {
	first, last, err := (&logs{s}).bounds()
	if err != nil {
		return false, err
	}
	snapshot, err := s.usable(machine)
	if err != nil {
		return false, fmt.Errorf("cluster: snapshots: %w", err)
	}
	if last == 0 && snapshot == 0 {
		if err := s.resetBootstrap(); err != nil {
			return false, err
		}
	}
	if first > snapshot+1 {
		return false, fmt.Errorf("%w: %s begins with entry %d, and there is no undamaged snapshot of what came before; %s",
			ErrLogLost, s.path(), first, repairHint)
	}
	s.appliedBefore, _ = machine.Applied()
	if applied := s.appliedBefore; applied > max(last, snapshot) {
		return false, fmt.Errorf("%w: entry %d is applied, but log and snapshots end at %d. "+
			"%s was lost or replaced by an older copy. Put the right one back, or %s", ErrLogLost, applied, max(last, snapshot), s.path(), repairHint)
	}
	return !machine.NeedsRestore(snapshot), nil
}

// usable returns the index of the snapshot that raft will start from; 0 if there is none.
// If the state must be restored, it opens the snapshot before raft does: otherwise raft
// could silently use an older one.
func (s *store) usable(machine Machine) (index uint64, err error) {
	for {
		snaps, err := s.snapshots.List()
		if err != nil || len(snaps) == 0 {
			return 0, err
		}
		index = snaps[0].Index
		s.configuration.update(snaps[0].ConfigurationIndex, snaps[0].Configuration.Servers)
		if !machine.NeedsRestore(index) {
			return index, nil
		}
		_, stream, err := s.snapshots.Open(snaps[0].ID)
		if err == nil {
			return index, stream.Close()
		}
		if !errors.Is(err, ErrDamaged) {
			return 0, err
		}
	}
}

// resetBootstrap undoes a bootstrap that was interrupted. Raft writes the term and then the
// configuration. With the term alone, it takes the node for a member, and the node could
// never bootstrap again. No node votes or leads in that term, so it can be reset.
func (s *store) resetBootstrap() error {
	term, err := s.getUint64(keyTerm)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) || err == nil && term != bootstrapTerm {
		return nil
	}
	if err == nil {
		err = (&stable{s}).SetUint64(keyTerm, 0)
	}
	if err != nil {
		return logError(err)
	}
	return nil
}

// closeTimeout bounds the closing of a damaged file: a panic in bolt may have left a lock
// that is never released.
const closeTimeout = time.Second

func (s *store) close() error {
	s.release()
	done := make(chan error, 1)
	go func() {
		done <- catchPanic(func() error {
			s.mover.Wait()
			return errors.Join(s.closeJournal(), s.bolt.Close())
		})
	}()
	if s.damage.err() == nil {
		return <-done
	}
	select {
	case err := <-done:
		return err
	case <-time.After(closeTimeout):
		return nil // the lock ends with the process
	}
}

// release ends the retries of failed writes, so that raft can stop.
func (s *store) release() { s.once.Do(func() { close(s.closed) }) }

// watchedSnapshots reports the duration and size of snapshots to Events, and takes over
// their configuration. The configuration in a snapshot is always committed.
type watchedSnapshots struct {
	raft.SnapshotStore
	store *store
}

// Create implements raft.SnapshotStore.
func (t *watchedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	t.store.configuration.update(configurationIndex, configuration.Servers)
	start := time.Now()
	sink, err := t.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	// A snapshot of a later entry than raft has applied here comes from the leader.
	if applied := t.store.applied.Load(); applied != nil && index > (*applied)() {
		sink = &receivedSink{sink, t.store.catchUp}
	}
	return &timedSink{SnapshotSink: sink, start: start, events: t.store.events}, nil
}

type timedSink struct {
	raft.SnapshotSink
	start  time.Time
	bytes  int64
	events *Events
}

var _ io.Writer = (*timedSink)(nil)

// Write implements io.Writer.
func (s *timedSink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	s.bytes += int64(n)
	return n, err
}

// Close implements raft.SnapshotSink.
func (s *timedSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil {
		s.events.SnapshotTaken(time.Since(s.start), s.bytes)
	}
	return err
}
