// Package budget divides a node's request slots and memory among its clients.
package budget

import (
	"net/netip"
	"sync"
)

// Owner identifies a client: by its principal, or by its address if it has none.
type Owner struct {
	Principal string
	Address   netip.Prefix
}

// Pool divides a resource among owners. A quarter of the pool is called the reserve. An owner may acquire more only if enough stays free
// afterwards: at least the owner's new share or the reserve, whichever is smaller. So the first busy owner gets three quarters, the second an
// eighth, and the third a sixteenth. Some of the resource is always left for a new owner.
type Pool struct {
	reserve int64

	mu   sync.Mutex
	free int64
	held map[Owner]int64
}

// NewPool returns a pool that is sized so that a single owner can hold up to the given amount.
func NewPool(most int64) *Pool {
	reserve := max(2, most/3)
	return &Pool{reserve: reserve, free: most + reserve, held: make(map[Owner]int64)}
}

// Acquire adds n to an owner's share if enough of the pool stays free (see Pool), and reports whether it did. It never waits: a queue would
// only hide the overload from clients.
func (p *Pool) Acquire(o Owner, n int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	held := p.held[o] + n
	if p.free-n < min(held, p.reserve) {
		return false
	}
	p.free, p.held[o] = p.free-n, held
	return true
}

// overdrawn reports whether an owner holds more than Acquire would grant it now.
func (p *Pool) overdrawn(o Owner) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	held := p.held[o]
	return held > 0 && p.free < min(held, p.reserve)
}

// Release returns n of an owner's share to the pool.
func (p *Pool) Release(o Owner, n int64) { p.add(o, -n) }

// add changes an owner's share by n, without checking how much of the pool stays free.
func (p *Pool) add(o Owner, n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free -= n
	if held := p.held[o] + n; held == 0 {
		delete(p.held, o)
	} else {
		p.held[o] = held
	}
}
