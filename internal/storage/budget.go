package storage

import (
	"sync"
	"sync/atomic"
	"time"
)

// Budget is the time left for one attempt.
type Budget struct {
	runner   *Runner
	expire   func()
	overload atomic.Int64           // the pause that an overloaded store asks for, in nanoseconds
	address  atomic.Pointer[string] // of the connection; nil if there is none

	mu    sync.Mutex
	timer *time.Timer
	// shared is the time that is left after the timer has fired, if the attempt has the link to itself. Only a patient runner sets it.
	shared time.Duration
}

type budgetKey struct{} // of the budget in an attempt's context

// newBudget starts the timeout of an attempt that transfers the given number of bytes. It calls expire when the time is up.
func newBudget(l *Runner, bytes int64, expire func()) *Budget {
	b := &Budget{runner: l, expire: expire}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer = time.AfterFunc(l.timeouts.Attempt+transferTime(bytes, l.timeouts.Throughput), b.tick)
	return b
}

// Extend restarts the attempt's timeout, and adds time to transfer the given number of bytes. An attempt calls Extend when the
// transfer begins: before it sends an object, or when the store has responded and the size is known.
func (b *Budget) Extend(bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.runner.timeouts
	transfer := transferTime(bytes, t.Throughput)
	if b.runner.patient {
		b.shared, transfer = transfer, 0
	}
	b.timer.Reset(t.Attempt + transfer)
}

// tick ends the attempt, or gives it up to another second. While n attempts run, a second uses up only 1/n s of the shared time.
func (b *Budget) tick() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shared == 0 {
		b.expire()
		return
	}
	n := time.Duration(max(b.runner.running.Load(), 1))
	used := min(b.shared, time.Second/n)
	b.shared -= used
	b.timer.Reset(used * n)
}

func (b *Budget) stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.shared = 0
	b.timer.Stop()
}

func transferTime(bytes, throughput int64) time.Duration {
	if bytes <= 0 {
		return 0
	}
	return time.Duration(float64(bytes) / float64(throughput) * float64(time.Second))
}
