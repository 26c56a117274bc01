// Package middleware has the HTTP middleware that every request passes through.
package middleware

import (
	"context"
	"net/netip"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/cluster"
)

// RequestIDHeader carries the request ID, which is in all log lines about the request
// on every node.
const RequestIDHeader = "X-Request-Id"

const maxRequestIDBytes = 128

// request has the data of a request for the log and the metrics.
type request struct {
	client                      netip.Addr
	route, errorType, principal string
	mayBeSlow                   bool
	waited                      time.Duration
	slot                        slot
}

type requestKey struct{}

func requestOf(ctx context.Context) *request {
	if r, ok := ctx.Value(requestKey{}).(*request); ok {
		return r
	}
	return &request{}
}

// SetRoute stores the route's template.
func SetRoute(c *gin.Context, template string) { requestOf(c.Request.Context()).route = template }

// SetErrorType stores the type of the error that was sent.
func SetErrorType(c *gin.Context, errorType string) {
	requestOf(c.Request.Context()).errorType = errorType
}

// SetPrincipal stores the principal's ID and reports whether it differs from the stored one.
func SetPrincipal(c *gin.Context, id string) (changed bool) {
	r := requestOf(c.Request.Context())
	changed, r.principal = r.principal != id, id
	return changed
}

// Client returns the client's address from a request's context. The result is the zero Addr if the address is unknown.
func Client(ctx context.Context) netip.Addr { return requestOf(ctx).client }

// Identify determines the client address of each request (see Proxies.Client), and gives the request an ID. It uses the ID that
// the client sent if that ID is safe for headers and logs, and otherwise generates one. The response carries the ID.
func Identify(p Proxies) gin.HandlerFunc {
	return func(c *gin.Context) {
		id := c.Request.Header.Get(RequestIDHeader)
		if !saneRequestID(id) {
			id = uuid.NewString()
		}
		c.Header(RequestIDHeader, id)
		ctx := context.WithValue(c.Request.Context(), requestKey{}, &request{client: p.Client(c.Request)})
		c.Request = c.Request.WithContext(cluster.WithRequestID(ctx, id))
		c.Next()
	}
}

func saneRequestID(id string) bool {
	if id == "" || len(id) > maxRequestIDBytes {
		return false
	}
	for i := 0; i < len(id); i++ {
		switch b := id[i]; {
		case 'a' <= b && b <= 'z', 'A' <= b && b <= 'Z', '0' <= b && b <= '9':
		case b == '-', b == '_', b == '.', b == ':', b == '/', b == '+', b == '=', b == '@':
		default:
			return false
		}
	}
	return true
}
