package middleware

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/internal/base/budget"
)

// ErrBusy is returned when a client has used up its share of concurrent requests. Nothing was done.
var ErrBusy = errors.New("too many requests are under way")

// slot is a request's reservation in a pool that limits concurrent requests. pool is nil if the request has no slot.
type slot struct {
	pool  *budget.Pool
	owner budget.Owner
}

func (s slot) release() {
	if s.pool != nil {
		s.pool.Release(s.owner, 1)
	}
}

// rejectionTimeout is the time in which an HTTP/2 client must read the response to a request that got no slot.
const rejectionTimeout = 250 * time.Millisecond

// Admit gives a request a slot in the pool of its client address. The request holds the slot until MoveSlot replaces the slot or the
// response is sent. If no slot is free, the request still continues, because it may have a valid API key and get a slot from another pool.
// While it has no slot, the request must not wait for anything: see HasSlot.
func Admit(byAddress *budget.Pool) gin.HandlerFunc {
	return func(c *gin.Context) {
		r := requestOf(c.Request.Context())
		MoveSlot(c.Request.Context(), byAddress, budget.Owner{Address: Block(r.client)})
		defer func() { r.slot.release() }()
		c.Next()
		if c.Request.ProtoMajor < 2 || c.Writer.Size() <= 0 {
			return
		}
		// Flush now, while the request still holds its slot. Otherwise the server would send the end of the response after the handler has
		// returned. A client that stops reading could then block one goroutine per stream without using any slot.
		if r.slot.pool == nil {
			// If this fails, the usual deadline stays.
			_ = http.NewResponseController(c.Writer).SetWriteDeadline(time.Now().Add(rejectionTimeout))
		}
		c.Writer.Flush()
	}
}

// MoveSlot exchanges a request's slot for a slot in another pool. If the owner has used up its share of that pool, MoveSlot
// returns false, and the request keeps its old slot.
func MoveSlot(ctx context.Context, to *budget.Pool, owner budget.Owner) bool {
	r, next := requestOf(ctx), slot{to, owner}
	if r.slot == next {
		return true
	}
	if !to.Acquire(owner, 1) {
		return false
	}
	r.slot.release()
	r.slot = next
	return true
}

// HasSlot reports whether a request has a slot.
func HasSlot(ctx context.Context) bool { return requestOf(ctx).slot.pool != nil }

// RequireSlot refuses a request without a slot. It is for routes without authentication.
func RequireSlot(c *gin.Context) {
	if !HasSlot(c.Request.Context()) {
		Fail(c, ErrBusy)
	}
}
