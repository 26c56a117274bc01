package transport

import (
	"errors"
	"sync/atomic"
)

// errWithdrawn is returned for a request that this node must not send.
var errWithdrawn = errors.New("this node has given up its role")

// withdrawal takes a node out of the lead without raft's main loop, which may be waiting for the disk. For
// the others it is a partition in one direction, so it can't harm Raft's guarantees.
type withdrawal struct {
	resigned atomic.Uint64
	abstains atomic.Bool
}

// Resign ends all heartbeats and entries of a term for good. The followers elect another leader then,
// and raft steps down when its lease ends.
func (t *Transport) Resign(term uint64) {
	for was := t.withdrawal.resigned.Load(); was < term; was = t.withdrawal.resigned.Load() {
		t.withdrawal.resigned.CompareAndSwap(was, term)
	}
}

// SetCandidacy sets whether this node may ask for votes. It gives its own vote in either case.
func (t *Transport) SetCandidacy(may bool) { t.withdrawal.abstains.Store(!may) }

// hasResigned reports whether this node must not act as the leader of the term.
func (w *withdrawal) hasResigned(term uint64) bool {
	resigned := w.resigned.Load()
	return resigned > 0 && term <= resigned
}
