package transport

import (
	"errors"
	"sync/atomic"
)

// errWithdrawn is returned for a request that this node must not send.
var errWithdrawn = errors.New("this node has given up its role")

// withdrawal lets a node give up leadership without raft's main loop, which may be blocked on the disk. To the other nodes a
// withdrawal looks like a one-way partition, so a withdrawal can't violate Raft's guarantees.
type withdrawal struct {
	resigned atomic.Uint64
	abstains atomic.Bool
}

// Resign permanently stops this node from sending heartbeats and entries in the given term. The followers then elect another
// leader, and raft steps down when its lease ends.
func (t *Transport) Resign(term uint64) {
	for was := t.withdrawal.resigned.Load(); was < term; was = t.withdrawal.resigned.Load() {
		t.withdrawal.resigned.CompareAndSwap(was, term)
	}
}

// SetCandidacy sets whether this node may ask for votes. In either case it still votes for other candidates.
func (t *Transport) SetCandidacy(may bool) { t.withdrawal.abstains.Store(!may) }

// hasResigned reports whether this node must not act as the leader of the term.
func (w *withdrawal) hasResigned(term uint64) bool {
	resigned := w.resigned.Load()
	return resigned > 0 && term <= resigned
}
