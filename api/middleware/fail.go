package middleware

import (
	"net/http"

	"github.com/gin-gonic/gin"
)

// Fail ends a request with an error. HandleErrors then sends the error to the client.
func Fail(c *gin.Context, err error) {
	_ = c.Error(err) // returns its argument, wrapped
	c.Abort()
}

// HandleErrors calls respond with the error that a request ended with, so that one function decides the form of all
// errors. If a part of the response was sent already, it closes the connection instead, so that the client does not
// treat a truncated response as complete.
func HandleErrors(respond func(*gin.Context, error)) gin.HandlerFunc {
	return func(c *gin.Context) {
		c.Next()
		last := c.Errors.Last()
		switch {
		case last == nil:
		case c.Writer.Written():
			panic(http.ErrAbortHandler)
		default:
			respond(c, last.Err)
		}
	}
}
