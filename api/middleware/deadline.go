package middleware

import (
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/gin-gonic/gin"
)

// writePart is the number of bytes that a client must read to restart the stall timeout of BoundWrites.
const writePart = 128 << 10

// BoundWrites sets two timeouts for a response. The client must read the entire response within the duration "whole", and each block of
// writePart bytes within the duration "stalled". A client that stops reading, or reads a byte now and then, must not occupy its connection and
// buffers for long.
func BoundWrites(whole, stalled time.Duration) gin.HandlerFunc {
	return func(c *gin.Context) {
		w := &boundWriter{
			ResponseWriter: c.Writer, control: http.NewResponseController(c.Writer),
			end: time.Now().Add(whole), stalled: stalled,
		}
		if err := w.control.SetWriteDeadline(w.end); !usable(err) {
			Fail(c, err)
			return
		}
		c.Writer = w
		c.Next()
	}
}

// boundWriter writes in parts, each with a deadline.
type boundWriter struct {
	gin.ResponseWriter
	control *http.ResponseController
	end     time.Time // deadline for the whole response
	stalled time.Duration
}

// Unwrap gives http.ResponseController access to the original writer.
func (w *boundWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Write implements io.Writer.
func (w *boundWriter) Write(p []byte) (n int, err error) {
	for {
		if err := w.control.SetWriteDeadline(sooner(w.end, w.stalled)); !usable(err) {
			return n, err
		}
		part, err := w.ResponseWriter.Write(p[n:min(len(p), n+writePart)])
		if n += part; err != nil || n == len(p) {
			return n, err
		}
	}
}

// WriteString implements io.StringWriter.
func (w *boundWriter) WriteString(s string) (int, error) { return w.Write([]byte(s)) }

// sooner returns the earlier of two times: the parameter end, and the current time plus the given duration.
func sooner(end time.Time, while time.Duration) time.Time {
	if next := time.Now().Add(while); next.Before(end) {
		return next
	}
	return end
}

// unreadBody limits how long the server drains a request body that no handler has read. After that time, it sends the response and closes
// the connection. Draining is needed because many clients read the response only after they have sent the whole body.
const unreadBody = 2 * time.Second

// BoundReads sets two timeouts for a request body. The entire body must arrive within the duration "whole". No pause may exceed the duration
// "stalled". When the body ends, BoundReads removes the read deadline. The HTTP server keeps reading the connection to detect a disconnect,
// and would mistake an expired deadline for a disconnect.
func BoundReads(whole, stalled time.Duration) gin.HandlerFunc {
	return func(c *gin.Context) {
		if c.Request.Body == nil || c.Request.Body == http.NoBody {
			c.Next()
			return
		}
		body := &boundBody{
			ReadCloser: c.Request.Body, control: http.NewResponseController(c.Writer),
			end: time.Now().Add(whole), stalled: stalled,
		}
		if err := body.setDeadline(body.end); err != nil {
			Fail(c, err)
			return
		}
		c.Request.Body = body
		c.Next()
		if body.ended {
			return
		}
		// The error is harmless: the previous, later deadline then still applies.
		_ = body.setDeadline(time.Now().Add(unreadBody))
	}
}

// boundBody removes its deadline when the body ends.
type boundBody struct {
	io.ReadCloser
	control *http.ResponseController
	end     time.Time // deadline for the whole body
	stalled time.Duration
	ended   bool
}

func (b *boundBody) setDeadline(t time.Time) error {
	if err := b.control.SetReadDeadline(t); !usable(err) {
		return err
	}
	return nil
}

func (b *boundBody) Read(p []byte) (int, error) {
	if b.ended {
		return b.ReadCloser.Read(p)
	}
	if err := b.setDeadline(sooner(b.end, b.stalled)); err != nil {
		return 0, err
	}
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.ended = true
		if deadlineErr := b.setDeadline(time.Time{}); deadlineErr != nil {
			return n, deadlineErr
		}
	}
	return n, err
}

// usable reports whether the result of setting a deadline is acceptable: either the call succeeded, or deadlines are unsupported
// because there is no connection to protect.
func usable(err error) bool { return err == nil || errors.Is(err, http.ErrNotSupported) }
