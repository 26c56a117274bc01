package middleware

import (
	"errors"
	"net/http"

	"github.com/gin-gonic/gin"
)

// ErrOrigin is returned when a page of another origin tries to make a change.
var ErrOrigin = errors.New("requests from pages of other origins are not allowed")

// These are the values of the CORS response headers for allowed origins. Browsers cache the result of a preflight request for corsMaxAge
// seconds.
const (
	corsMethods = "GET, HEAD, POST, PUT, PATCH, DELETE"
	corsHeaders = "Authorization, Content-Encoding, Content-Type, Floeberg-Consistency, Floeberg-Expected-Metadata, Floeberg-Expected-Uuid, Floeberg-Lift-Restrictions, Floeberg-Rebase-Appends, Idempotency-Key, If-None-Match, X-Api-Key, X-Iceberg-Access-Delegation, X-Iceberg-Client-Capabilities, X-Request-Id"
	corsExposed = "ETag, Floeberg-Age, Floeberg-Index, Floeberg-Node, Idempotency-Key-Used, RateLimit, RateLimit-Policy, Retry-After, WWW-Authenticate, X-Request-Id"
	corsMaxAge  = "600"
)

// Origins decides which web pages may use this node from a browser. Pages of allowed origins may do everything that other clients may do.
// Pages of other origins can't make changes, whatever credentials the browser has. Without this rule, any web page could make changes
// through a visitor's browser if authentication is off or the visitor's network is trusted. Origins does not allow the CORS credentials
// mode, because the API uses no cookies.
func Origins(allowed []string, p Proxies) gin.HandlerFunc {
	known := make(map[string]bool, len(allowed))
	for _, origin := range allowed {
		known[origin] = true
	}
	return func(c *gin.Context) {
		h := c.Writer.Header()
		if len(known) > 0 {
			h.Add("Vary", "Origin")
		}
		origin := c.Request.Header.Get("Origin")
		switch {
		case known[origin]:
			h.Set("Access-Control-Allow-Origin", origin)
			if c.Request.Method == http.MethodOptions && c.Request.Header.Get("Access-Control-Request-Method") != "" {
				h.Set("Access-Control-Allow-Methods", corsMethods)
				h.Set("Access-Control-Allow-Headers", corsHeaders)
				h.Set("Access-Control-Max-Age", corsMaxAge)
				c.Writer.WriteHeader(http.StatusNoContent)
				c.Writer.WriteHeaderNow()
				c.Abort()
				return
			}
			h.Set("Access-Control-Expose-Headers", corsExposed)
		case p.CrossOrigin(c.Request):
			Fail(c, ErrOrigin)
			return
		}
		c.Next()
	}
}

var originProtection = http.NewCrossOriginProtection()

// CrossOrigin reports whether a request uses a modifying method, such as POST, and comes from a web page of another origin.
func (p Proxies) CrossOrigin(r *http.Request) bool {
	if originProtection.Check(r) == nil {
		return false
	}
	// Over plain HTTP, originProtection compares the Origin header with the Host header. A proxy may have replaced Host, so check again with the
	// host that the client used.
	public, err := p.Public(r)
	if err != nil {
		return true
	}
	seen := *r
	seen.Host = public.Host
	return originProtection.Check(&seen) != nil
}
