package budget

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
)

var (
	// ErrBusy is returned when other requests hold the memory that a request needs.
	ErrBusy = errors.New("the memory for requests is in use")
	// ErrTooLarge is returned when a request needs more memory than the limit for a single request.
	ErrTooLarge = errors.New("the request is too large for this node's memory")
)

// Limits are the sizes of a Memory, in bytes.
type Limits struct {
	// Total is the memory for all requests.
	Total int64
	// Request is the limit for a single request. The default and the minimum are two thirds of Total. Even a larger request counts as only two
	// thirds of Total against the budget. This amount is enough to block other large requests.
	Request int64
}

// Unlimited holds the limits for a node that has no configured memory limit. They are high enough for the largest request body and the largest
// metadata file, unless the input is crafted to expand in memory.
var Unlimited = Limits{Total: 768 << 20, Request: 4 << 30}

// Memory is the memory for requests: their bodies, the work on them, and their responses.
type Memory struct {
	limits Limits
	pool   *Pool
	// mostHeld is the highest charge for one request. It is below the limit for one owner, so that an owner can run small requests
	// together with a large one.
	mostHeld int64

	mu      sync.Mutex
	sending map[*byte]*piece // pieces of responses in flight, by the address of their first byte
}

// NewMemory returns a Memory of the given sizes.
func NewMemory(l Limits) *Memory {
	mostHeld := l.Total * 2 / 3
	l.Request = max(l.Request, mostHeld)
	return &Memory{limits: l, pool: NewPool(l.Total * 3 / 4), mostHeld: mostHeld, sending: make(map[*byte]*piece)}
}

func (m *Memory) busy() error {
	return fmt.Errorf("%w: this client has its share of the %d MB that --memory-mb leaves for them; nothing was changed, try again", ErrBusy, m.limits.Total>>20)
}

// Open returns the account of a new request. The caller closes it.
func (m *Memory) Open(o Owner) *Account { return &Account{memory: m, owner: o} }

// Account counts the memory that one request needs. It is safe for concurrent use. A nil Account
// has no limits. A zero Account can only be closed.
type Account struct {
	memory *Memory
	owner  Owner

	mu     sync.Mutex
	needed int64
	closed bool
}

// Limit returns the most that one request may need.
func (a *Account) Limit() int64 {
	if a == nil {
		return math.MaxInt64
	}
	return a.memory.limits.Request
}

// Check returns ErrTooLarge if n bytes exceed the limit for a single request.
func (a *Account) Check(n int64) error {
	if n <= a.Limit() {
		return nil
	}
	return fmt.Errorf("%w: it needs at least %d MB, and --memory-mb leaves %d MB for one request; raise that setting, or make the request smaller",
		ErrTooLarge, (n+1<<20-1)>>20, a.Limit()>>20)
}

// Grow adds n bytes to the account. It returns ErrBusy if they are not free now. Unlike Check, it does not enforce the
// limit for a single request, so that an existing table can always be read and made smaller.
func (a *Account) Grow(n int64) error {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return nil
	}
	if more := a.held(a.needed+n) - a.held(a.needed); more > 0 && !a.memory.pool.Acquire(a.owner, more) {
		return a.memory.busy()
	}
	a.needed += n
	return nil
}

// Shrink undoes a Grow.
func (a *Account) Shrink(n int64) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.shrink(min(n, a.needed))
}

// Close releases all memory of the request. Later calls of any method have no effect.
func (a *Account) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.shrink(a.needed)
	a.closed = true
}

func (a *Account) shrink(n int64) {
	if n == 0 {
		return
	}
	if less := a.held(a.needed) - a.held(a.needed-n); less > 0 {
		a.memory.pool.Release(a.owner, less)
	}
	a.needed -= n
}

func (a *Account) held(needed int64) int64 { return min(needed, a.memory.mostHeld) }

// ContextKey is the key under which a context has the *Account of its request.
type ContextKey struct{}

// Of returns the account of a request's context, or nil for work that belongs to no request.
func Of(ctx context.Context) *Account {
	a, _ := ctx.Value(ContextKey{}).(*Account)
	return a
}
