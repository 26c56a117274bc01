package middleware

import (
	"errors"
	"net/http"

	"github.com/gin-gonic/gin"
)

// ErrHeaders is returned when a request has too many header fields.
var ErrHeaders = errors.New("too many header fields")

// SecureHeaders sets headers that keep browsers from rendering, running, framing or sniffing a response. A handler that
// serves a page sets its own Content-Security-Policy. If encrypted is true, SecureHeaders also enables HSTS, because an
// attacker could redirect an initial plain HTTP request.
func SecureHeaders(h http.Header, encrypted bool) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	if encrypted {
		h.Set("Strict-Transport-Security", "max-age=31536000")
	}
}

// BoundHeaders rejects requests with more than n header fields. The HTTP server limits
// their total size.
func BoundHeaders(n int) gin.HandlerFunc {
	return func(c *gin.Context) {
		fields := 0
		for _, values := range c.Request.Header {
			fields += len(values)
		}
		if fields > n {
			Fail(c, ErrHeaders)
			return
		}
		c.Next()
	}
}
