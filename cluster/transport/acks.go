package transport

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// acks remembers, for each peer, the last request that the peer accepted from this node as leader. It stores the request's term and
// send time. The time comes from a logical clock, which counts requests.
type acks struct {
	count atomic.Uint64

	mu   sync.Mutex
	last map[raft.ServerID]ack
}

type ack struct {
	term, sent uint64
	at         time.Time // when the response arrived; for status only
}

func newAcks() *acks { return &acks{last: make(map[raft.ServerID]ack)} }

// mark returns the current value of the logical clock. Requests that are sent later get higher values.
func (a *acks) mark() uint64 { return a.count.Add(1) }

func (a *acks) accepted(peer raft.ServerID, term, sent uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	was := a.last[peer]
	if term > was.term || term == was.term && sent > was.sent {
		a.last[peer] = ack{term: term, sent: sent, at: time.Now()}
	}
}

// lastContact returns when a peer last accepted a request of the term; zero if never.
func (a *acks) lastContact(peer raft.ServerID, term uint64) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	if got := a.last[peer]; got.term == term {
		return got.at
	}
	return time.Time{}
}

// since reports whether a peer has accepted a request that was sent in the given term and after the given mark. A mark is a value of the
// logical clock.
func (a *acks) since(peer raft.ServerID, term, mark uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	got := a.last[peer]
	return got.term == term && got.sent > mark
}
