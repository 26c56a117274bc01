package fsm

import (
	"fmt"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// store is an open database. Restore replaces the store while views of it may still be in use. So a store counts its
// references, and closes when the last reference is released.
type store struct {
	db *pebble.DB
	// name is the name of the store's subdirectory in the machine's directory.
	name string
	refs atomic.Int64
	// closed is called with the result of closing the database.
	closed  func(error)
	machine *Machine
	recent  recent
}

func (m *Machine) openStore(name string) (*store, error) {
	dir := m.opts.FS.PathJoin(m.opts.Dir, name)
	opts := m.engineOptions()
	if opts.FS == vfs.Default {
		// Leave FS unset, because Pebble adds its own detection of slow disks only in that case.
		opts.FS = nil
	}
	db, err := openEngine(dir, opts)
	if err != nil {
		return nil, m.openError(dir, err)
	}
	s := &store{db: db, name: name, machine: m, recent: recent{values: make(map[string]recentValue)}}
	s.refs.Store(1)
	return s, nil
}

// openError returns the error for a state that can't be opened.
func (m *Machine) openError(dir string, err error) error {
	if pebble.IsCorruptionError(err) {
		return fmt.Errorf("%w: damaged file in %s: %w; %s", ErrCorrupt, dir, err, rebuildHint(m.opts.Dir))
	}
	return fmt.Errorf("fsm: open the state in %s: %w; if a file there is missing or damaged, %s", dir, err, rebuildHint(m.opts.Dir))
}

// retain adds a reference. The caller must ensure that the store still has at least one reference.
func (s *store) retain() { s.refs.Add(1) }

func (s *store) release() {
	if s.refs.Add(-1) > 0 {
		return
	}
	err := s.db.Close()
	if s.closed != nil {
		s.closed(err)
	}
}

// flush makes everything applied so far durable. It returns early if the machine halts, because the engine retries
// forever on a full disk.
func (s *store) flush() error {
	done, err := s.db.AsyncFlush()
	if err != nil {
		return fmt.Errorf("fsm: flush: %w", err)
	}
	select {
	case <-done:
		return nil
	case <-s.machine.halted:
		return fmt.Errorf("fsm: flush: %w", s.machine.Failure())
	}
}
