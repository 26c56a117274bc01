package serve

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// AgeHeader is set on responses to bounded and stale reads. Its value is the number of seconds since the node's state was last known to be
// current, or "unknown". The standard header Age is not used, because Age would mean that the response came from a cache.
const AgeHeader = "Floeberg-Age"

// Ledger is the part of ledger.Ledger that bounded and stale reads need.
type Ledger interface {
	// AwaitAcknowledged briefly waits until this node has applied the changes that it has acknowledged.
	AwaitAcknowledged(ctx context.Context)
	// View returns a view of the state with the requested consistency.
	View(ctx context.Context, read ledger.Read) (*state.View, error)
	// NowMs returns the replicated time.
	NowMs() uint64
}

// acceptsOldState reports whether the call is a bounded or stale read.
func (c *Call) acceptsOldState() bool {
	return c.Read.Consistency != cluster.Linearizable && !c.Route.Operates && c.server.opts.Ledger != nil
}

// beginOldRead prepares a bounded or stale read. It waits briefly until the node has applied the changes that it has acknowledged, so that a
// client sees its own last change.
//
// The call is authenticated before the wait. The wait then occupies one of the principal's request slots, and not a slot of the client's
// address, which many clients may share. The call is authenticated again after the wait, because an awaited change may have revoked the key.
//
// beginOldRead also records when the node's state was last known to be current. It must record this time before the state is read. Otherwise
// the response could report an age that is too low.
func (s *server) beginOldRead(g *gin.Context, c *Call) (err error) {
	if !c.acceptsOldState() {
		return nil
	}
	ctx := g.Request.Context()
	if c.Principal, err = s.authenticate(g, ctx); err == nil && !s.shares.takeSlot(ctx, c) {
		err = s.authorize(g, c) // this may get a slot reserved for administration
	}
	if err == nil {
		s.opts.Ledger.AwaitAcknowledged(ctx)
	}
	c.currentAt = s.opts.CurrentAt()
	return err
}

// renewReadIndex gets a new read index if the last one is too old for a bounded read. The handler's own read would also renew the index,
// but too late: c.currentAt is already set by then, so the response would report the age of the old index.
func (s *server) renewReadIndex(ctx context.Context, c *Call) error {
	if !c.acceptsOldState() || c.Read.Consistency != cluster.Bounded || time.Since(c.currentAt) <= c.Read.MaxStaleness {
		return nil
	}
	v, err := s.opts.Ledger.View(ctx, c.Read)
	if err != nil {
		return err
	}
	v.Close()
	c.currentAt = s.opts.CurrentAt()
	return nil
}

// outdatedAfter is the age at which a node's state is considered outdated. It is much longer than an election. It is much shorter than the age
// that an orphan file must reach before an engine deletes the file.
const outdatedAfter = time.Minute

// MayBeOutdated reports whether this is a stale read on a node that has long been without a leader.
func (c *Call) MayBeOutdated() bool {
	return c.acceptsOldState() && c.Read.Consistency == cluster.Stale && time.Since(c.currentAt) > outdatedAfter
}

// setAge sets the age of a bounded or stale response, rounded up to milliseconds. Error responses have the header too, because a
// 404 may be out of date.
func (c *Call) setAge(h http.Header) {
	if !c.acceptsOldState() {
		return
	}
	age := "unknown"
	if !c.currentAt.IsZero() {
		age = strconv.FormatFloat((time.Since(c.currentAt) + time.Millisecond - 1).Truncate(time.Millisecond).Seconds(), 'f', 3, 64)
	}
	h.Set(AgeHeader, age)
}
