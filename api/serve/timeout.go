package serve

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/budget"
)

// lazyTimeout is like the context of context.WithTimeout, but starts its timer when something first
// waits for its end. Most reads never wait, and a timer costs them more than their lookup.
type lazyTimeout struct {
	context.Context // the parent
	end             time.Time
	account         *budget.Account // of the request, see budget.Of
	once            sync.Once
	started         atomic.Pointer[context.Context]
	stop            context.CancelFunc // set before started
}

func (l *lazyTimeout) start() context.Context {
	l.once.Do(func() {
		ctx, cancel := context.WithDeadline(l.Context, l.end)
		l.stop = cancel
		l.started.Store(&ctx)
	})
	return *l.started.Load()
}

func (l *lazyTimeout) cancel() {
	if l.started.Load() != nil {
		l.stop()
	}
}

func (l *lazyTimeout) Deadline() (time.Time, bool) { return l.end, true }
func (l *lazyTimeout) Done() <-chan struct{}       { return l.start().Done() }
func (l *lazyTimeout) Err() error                  { return l.start().Err() }

// Value lets package context find the started context, so that its children need no goroutine.
func (l *lazyTimeout) Value(key any) any {
	if key == (budget.ContextKey{}) {
		return l.account
	}
	if started := l.started.Load(); started != nil {
		return (*started).Value(key)
	}
	return l.Context.Value(key)
}
