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
	// busyFor is how long an entity remains busy after a conflict. Changes of a busy entity must acquire its lock.
	busyFor = 10 * time.Second
	// A lock expires after its lease if its node does not release it. The lease doubles each time that a change has a
	// conflict despite holding the lock.
	firstLease, longestLease = time.Second, 4 * time.Second
	// lockTimeout bounds how long a change waits for its locks.
	lockTimeout = 5 * time.Second
	// firstGrace is the initial grace period. After a conflict, a node keeps its lock for the grace period, so that the node's refused clients
	// can retry first. Each time that the period ends without a successful change, the period doubles, up to longestGrace.
	firstGrace, longestGrace = 10 * time.Millisecond, 640 * time.Millisecond
)

// entityLocks serializes the changes of a busy entity across nodes. A change that would lose a conflict is then refused before it
// has written any files. The locks are advisory and only save work: the preconditions still ensure correctness. DESIGN.md has the
// rules.
type entityLocks struct {
	// send sends a request to the leader's lock queue.
	send func(context.Context, lockRequest) error

	mu   sync.Mutex
	busy map[string]*busyEntity // by name
}

// busyEntity is an entity that has had a conflict. The fields from lockID on need no mutex. Only one change uses them at a time:
// the change at the front of the entity's queue on this node.
type busyEntity struct {
	name   []byte
	forget *time.Timer

	lockID string // identifies the lock that this node holds
	grace  time.Duration
	// keepUntil is the end of the grace period, during which this node keeps the lock after a conflict. The first conflict under the lock sets
	// keepUntil. When the period ends, the timer "kept" releases the lock, unless another change on this node has reused the lock.
	keepUntil time.Time
	kept      *time.Timer
}

// noteConflict marks an entity as busy for the next busyFor.
func (l *entityLocks) noteConflict(name []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.busy[string(name)]; e != nil {
		e.forget.Reset(busyFor)
		return
	}
	l.busy[string(name)] = &busyEntity{name: name, grace: firstGrace, forget: time.AfterFunc(busyFor, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.busy, string(name))
	})}
}

// heldLocks are the locks that one change holds.
type heldLocks struct {
	locks    *entityLocks
	names    [][]byte
	entities []*busyEntity // the entities that the change has locked
	lease    time.Duration
}

// take acquires the locks of the busy entities, and reports whether there are any. It first releases the locks of the
// previous attempt, and then locks in name order, so that two changes can't deadlock.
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
		// The leader may be gone. The change goes on without a lock then.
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

// end releases a lock. After a conflict it delays the release briefly, so that this node's next change can reuse the lock. Without
// the delay, the node that is first to learn of each change would win every conflict.
func (l *entityLocks) end(ctx context.Context, e *busyEntity, conflict bool) {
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
		_ = l.send(ctx, back) // If this fails, the lock expires with its lease.
	}
	if left := time.Until(e.keepUntil); left > 0 {
		e.kept = time.AfterFunc(left, giveBack)
		return
	}
	e.kept = nil
	go giveBack()
}
