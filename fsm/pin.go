package fsm

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/state"
)

// pinnedState is an unchanging state. It consists of a snapshot of the store and the snapshot's position in the log. A pinnedState is
// reference-counted.
type pinnedState struct {
	store *store
	snap  *pebble.Snapshot
	pos   appliedState
	// The field from points to the machine's position at the time of pinning. If a concurrent write may have made the snapshot differ from that
	// position, the field is nil.
	from *appliedState
	refs atomic.Int64
	// unpin is the release method as a function value, which views call when they are closed.
	unpin func()
}

func (h *pinnedState) release() {
	if h.refs.Add(-1) > 0 {
		return
	}
	// Closing a snapshot only fails if it was closed before.
	_ = h.snap.Close()
	h.store.release()
}

// retain adds a reference. It returns false if the reference count has already dropped to zero.
func (h *pinnedState) retain() bool {
	for {
		n := h.refs.Load()
		if n == 0 {
			return false
		}
		if h.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// pinState returns a fixed state. It never blocks, not even on a batch that is being written or on a full disk.
func (m *Machine) pinState() (*pinnedState, error) {
	// Load m.commits first, so that the check below detects a restore that happens between these steps.
	before := m.commits.Load()
	pos := m.pos.Load()
	s, err := m.acquire()
	if err != nil {
		return nil, err
	}
	h := &pinnedState{store: s, snap: s.db.NewSnapshot()}
	h.unpin = h.release
	h.refs.Store(1)
	if before%2 == 0 && m.commits.Load() == before {
		h.pos, h.from = *pos, pos
		return h, nil
	}
	h.pos, err = readAppliedState(h.snap)
	if err != nil {
		h.release()
		return nil, err
	}
	h.pos.at = pos.at
	return h, nil
}

// View returns the current state. The caller must close it. All views of the same state share
// one snapshot of the store, because opening and closing one costs more than most reads.
func (m *Machine) View() (*state.View, error) {
	if h := m.shared.Load(); h != nil && h.from == m.pos.Load() && h.retain() {
		return h.view(), nil
	}
	h, err := m.pinState()
	if err != nil {
		return nil, err
	}
	m.share(h)
	return h.view(), nil
}

// share publishes a pinned state, so that later calls of View can reuse it.
func (m *Machine) share(h *pinnedState) {
	if h.from == nil || !h.retain() {
		return
	}
	if !m.shared.CompareAndSwap(nil, h) {
		h.release()
		return
	}
	// The machine may have applied an entry or been closed since h was pinned. In that case, stop sharing h.
	m.current.RLock()
	closed := m.closed
	m.current.RUnlock()
	if closed || m.pos.Load() != h.from {
		m.stopSharing()
	}
}

// stopSharing releases the pinned state that new views would share. Call it whenever the machine's position changes, so
// that the store need not retain an old state.
func (m *Machine) stopSharing() {
	if h := m.shared.Swap(nil); h != nil {
		h.release()
	}
}

// view returns a view of the pinned state. Closing the view releases one reference.
func (h *pinnedState) view() *state.View {
	v := state.NewView(h, h.pos.index, h.pos.replicatedMs(), h.unpin)
	v.CommandVersion, v.PermissionsVersion, v.Caches = h.pos.version, h.pos.permissionsVersion, h.pos.caches
	v.Revision, v.History, v.Calendar = h.pos.revision, h.pos.past, h.pos.calendar
	return v
}
