package ledger

import (
	"bytes"
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"
)

const (
	// busyFor is how long after a conflict the changes of an entity take turns.
	busyFor = 10 * time.Second
	// A lease ends a turn that its node does not give back. It doubles each time that a change loses in spite of its turn.
	firstLease, longestLease = time.Second, 4 * time.Second
	// lockTimeout ends the wait for a change's turns.
	lockTimeout = 5 * time.Second
	// firstGrace is the time for refused clients to come back. It doubles with each turn that a node could not use.
	firstGrace, longestGrace = 10 * time.Millisecond, 640 * time.Millisecond
)

// entityLocks lets the nodes change a busy entity one after the other, so that a loser is refused before it writes files. A turn
// only saves work: without one, the preconditions decide as always. DESIGN.md has the rules.
type entityLocks struct {
	// send takes a request to the leader's desk.
	send func(context.Context, lockRequest) error

	mu   sync.Mutex
	busy map[string]*busyEntity // by name
}

// busyEntity is an entity that has had a conflict. Only the change that is first in the entity's queue on this node uses
// the fields after forget.
type busyEntity struct {
	name   []byte
	forget *time.Timer

	lockID string // its id
	grace  time.Duration
	// keepUntil is set by the first refusal in a turn. kept gives the turn back then, unless a change has taken it over.
	keepUntil time.Time
	kept      *time.Timer
}

// noteConflict makes an entity busy.
func (t *entityLocks) noteConflict(name []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.busy[string(name)]; e != nil {
		e.forget.Reset(busyFor)
		return
	}
	t.busy[string(name)] = &busyEntity{name: name, grace: firstGrace, forget: time.AfterFunc(busyFor, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.busy, string(name))
	})}
}

// heldLocks are the turns of one change.
type heldLocks struct {
	locks    *entityLocks
	names    [][]byte
	entities []*busyEntity // whose turns the change has
	lease    time.Duration
}

// take waits for the turns of the busy entities, and reports whether there are any. It gives back those of the last attempt
// first, and asks in the order of the names, so that two changes can't wait for each other.
func (h *heldLocks) take(ctx context.Context) bool {
	h.end(ctx, false)
	h.locks.mu.Lock()
	for _, name := range h.names {
		if e := h.locks.busy[string(name)]; e != nil && !slices.Contains(h.entities, e) {
			h.entities = append(h.entities, e)
		}
	}
	h.locks.mu.Unlock()
	if len(h.entities) == 0 {
		return false
	}
	slices.SortFunc(h.entities, func(a, b *busyEntity) int { return bytes.Compare(a.name, b.name) })
	h.lease = min(max(2*h.lease, firstLease), longestLease)
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for _, e := range h.entities {
		if e.kept != nil && e.kept.Stop() {
			continue
		}
		e.lockID, e.keepUntil = rand.Text(), time.Time{}
		// The leader may be gone or run an older program. The change goes on without a turn then.
		_ = h.locks.send(ctx, lockRequest{Name: e.name, ID: e.lockID, LeaseMs: h.lease.Milliseconds()})
	}
	return true
}

func (h *heldLocks) end(ctx context.Context, conflict bool) {
	for _, e := range h.entities {
		h.locks.end(ctx, e, conflict)
	}
	h.entities = nil
}

// end gives a turn back. After a conflict, the node keeps it a little for its next change: otherwise the clients of the
// node that hears of a change first would always win.
func (t *entityLocks) end(ctx context.Context, e *busyEntity, conflict bool) {
	switch {
	case !conflict:
		e.grace, e.keepUntil = firstGrace, time.Time{}
	case e.keepUntil.IsZero():
		e.grace, e.keepUntil = min(2*e.grace, longestGrace), time.Now().Add(e.grace)
	}
	back := lockRequest{ID: e.lockID}
	giveBack := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), firstLease)
		defer cancel()
		_ = t.send(ctx, back) // The lease ends the turn otherwise.
	}
	if left := time.Until(e.keepUntil); left > 0 {
		e.kept = time.AfterFunc(left, giveBack)
		return
	}
	e.kept = nil
	go giveBack()
}
