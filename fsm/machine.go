package fsm

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// Machine is the replicated state of one node. Applying entries, taking snapshots and restoring must happen on a single
// goroutine, as they do in raft. All other methods may be called concurrently at any time.
type Machine struct {
	opts   Options
	cache  *pebble.Cache
	folder *folder

	// applying must be locked to change the state, or to block changes to it.
	applying sync.Mutex
	// nextExpiry is a lower bound for the earliest time in the expiry index. Sweeping waits until this time, and starts its scan
	// there, which skips the rows that were deleted long ago.
	nextExpiry uint64

	// shared is the newest state for views, or nil; see View.
	shared atomic.Pointer[pinnedState]

	// current guards the store, which Restore replaces and Close removes.
	current sync.RWMutex
	store   *store
	closed  bool

	// pos is the current position in the log. The counter commits is a sequence lock: it is odd while a batch is being written. A reader
	// loads the counter before and after it takes a snapshot of the store. If both values are equal and even, pos matches that snapshot.
	pos     atomic.Pointer[appliedState]
	commits atomic.Uint64

	history history
	waiters waiters
	failed  atomic.Pointer[error]
	halted  chan struct{} // closed once failed is set
	closing atomic.Bool
}

var _ raft.BatchingFSM = (*Machine)(nil)

// appliedState is a position of the state and the time at which this node reached it.
type appliedState struct {
	position
	counters
	// version is the command version in use.
	version uint32
	// past describes the history, from command.HistoryVersion on.
	past state.History
	// calendar relates replicated time to steady time.
	calendar calendar.Calendar
	// permissionsVersion increases on this node whenever a record that affects permissions changes. 0 means unknown.
	permissionsVersion uint64
	caches             state.Caches
	at                 time.Time
}

// Open opens the state in a directory, or creates a new one.
func Open(opts Options) (_ *Machine, err error) {
	opts, err = opts.withDefaults()
	if err != nil {
		return nil, err
	}
	f, name, err := openFolder(opts.FS, opts.Dir)
	if err != nil {
		return nil, err
	}
	m := &Machine{opts: opts, folder: f, cache: pebble.NewCache(opts.CacheBytes), halted: make(chan struct{})}
	m.pos.Store(&appliedState{})
	defer func() {
		if err != nil {
			m.closing.Store(true)
			m.cache.Unref()
			err = errors.Join(err, f.close())
		}
	}()
	s, err := m.openStore(name)
	if err != nil {
		return nil, err
	}
	pos, err := readAppliedState(s.db)
	if err != nil {
		err = m.openError(f.path(name), err)
	} else {
		err = m.checkVersion(pos)
	}
	if err != nil {
		s.release()
		return nil, err
	}
	pos.at, pos.permissionsVersion, pos.caches = opts.Now(), 1, state.NewCaches()
	m.store = s
	m.pos.Store(&pos)
	m.history.add(pos.position)
	return m, nil
}

// readAppliedState reads the position from a store. A new store has the zero position.
func readAppliedState(r pebble.Reader) (appliedState, error) {
	var out appliedState
	err := readRow(r, positionKey, func(raw []byte) (err error) {
		out.position, err = parsePosition(raw)
		return err
	})
	if err != nil {
		return out, err
	}
	err = readRow(r, countersKey, func(raw []byte) (err error) {
		out.counters, err = parseCounters(raw)
		return err
	})
	if err != nil {
		return out, err
	}
	err = readRow(r, pastKey, func(raw []byte) (err error) {
		out.past, err = parsePast(raw)
		return err
	})
	if err != nil {
		return out, err
	}
	err = readRow(r, calendarKey, func(raw []byte) (err error) {
		out.calendar, err = parseCalendar(raw)
		return err
	})
	if err != nil {
		return out, err
	}
	out.version = command.FirstVersion
	return out, readRow(r, versionKey, func(raw []byte) (err error) {
		out.version, err = parseVersion(raw)
		return err
	})
}

// checkVersion returns an error if the state uses a newer command version than this machine supports: the next entry
// might have such a command.
func (m *Machine) checkVersion(pos appliedState) error {
	if pos.version <= m.opts.NewestCommand {
		return nil
	}
	return fmt.Errorf("%w: version %d is in use, this binary supports versions up to %d: install a newer one",
		ErrNewerCommands, pos.version, m.opts.NewestCommand)
}

// Applied returns the last applied entry.
func (m *Machine) Applied() (index, term uint64) {
	p := m.pos.Load()
	return p.index, p.term
}

// CommandVersions returns the command version in use in the cluster and the newest one that this machine supports.
func (m *Machine) CommandVersions() (inUse, newest uint32) {
	return m.pos.Load().version, m.opts.NewestCommand
}

// TimeMs returns the replicated time of the last command.
func (m *Machine) TimeMs() uint64 { return m.pos.Load().replicatedMs() }

// SteadyMs returns the steady time of the last command, and the time on this node's clock at which it was applied.
func (m *Machine) SteadyMs() (steady uint64, appliedAt time.Time) {
	p := m.pos.Load()
	return p.steadyMs, p.at
}

// Calendar returns the relation of replicated time to steady time.
func (m *Machine) Calendar() calendar.Calendar { return m.pos.Load().calendar }

// NeedsRestore reports whether the state on disk is lost or older than the latest snapshot. If so, the node must restore that snapshot. The
// caller must check this at each start, because both an unnecessary restore and a missing one would lose data.
func (m *Machine) NeedsRestore(latestSnapshotIndex uint64) bool {
	return m.pos.Load().index < latestSnapshotIndex
}

// Flush makes everything applied so far durable. Without it, a restart applies the end of the log again.
func (m *Machine) Flush() error {
	s, err := m.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	return s.flush()
}

// acquire returns the store. The caller must release it.
func (m *Machine) acquire() (*store, error) {
	m.current.RLock()
	defer m.current.RUnlock()
	if m.closed {
		return nil, ErrClosed
	}
	m.store.retain()
	return m.store, nil
}

// Close flushes and closes the state. Open views stay readable; the store is closed and the directory is unlocked when the last
// view is closed. A second call does nothing.
func (m *Machine) Close() error {
	m.applying.Lock()
	defer m.applying.Unlock()
	m.current.Lock()
	s, was := m.store, m.closed
	m.closed = true
	m.current.Unlock()
	if was {
		return nil
	}
	m.stopSharing()
	m.waiters.fail(ErrClosed)
	// A halted machine may have a batch that must not be flushed. The Raft log still has all entries of that batch.
	var err error
	if m.Failure() == nil {
		err = s.flush()
	}
	m.closing.Store(true)
	var closeErr error
	done := make(chan struct{})
	s.closed = func(err error) {
		m.cache.Unref()
		closeErr = errors.Join(err, m.folder.close())
		if closeErr != nil {
			m.opts.Logger.Error("closing the state failed", "error", closeErr)
		}
		close(done)
	}
	s.release()
	select {
	case <-done:
		return errors.Join(err, closeErr)
	default:
		m.opts.Logger.Warn("the state stays open until its last views are closed", "views", s.refs.Load())
		return err
	}
}
