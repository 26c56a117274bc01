package middleware

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/cluster"
)

// ErrPanic is the error of a request whose handler panicked.
var ErrPanic = errors.New("panic")

// Recover logs a panic with its stack and ends the request with an error. If a part of the response was sent already,
// it closes the connection instead, so that the client does not treat a truncated response as complete.
func Recover(logger *slog.Logger, events Events) gin.HandlerFunc {
	return func(c *gin.Context) {
		defer func() {
			v := recover()
			if v == nil {
				return
			}
			if err, ok := v.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(http.ErrAbortHandler)
			}
			ctx := c.Request.Context()
			logger.ErrorContext(ctx, "panic while handling a request",
				"request_id", cluster.RequestID(ctx),
				"method", knownMethod(c.Request.Method),
				"path", c.Request.URL.EscapedPath(),
				"panic", v,
				"stack", string(debug.Stack()))
			if events.Panicked != nil {
				events.Panicked()
			}
			if c.Writer.Written() {
				panic(http.ErrAbortHandler)
			}
			Fail(c, fmt.Errorf("%w: %v", ErrPanic, v))
		}()
		c.Next()
	}
}
