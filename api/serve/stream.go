package serve

import (
	"bytes"
	"context"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// streamBuffer is the size up to which a body is buffered and sent in one piece.
const streamBuffer = 32 << 10

// stream sends a body while it is produced.
func (s *server) stream(g *gin.Context, c *Call, rep *Reply) {
	account := s.shares.memory.Open(c.owner())
	defer account.Close()
	w := &streamWriter{begin: func() (compressor, func(), error) {
		e := c.accepted.best
		if e != encodingNone {
			// Without memory for a compressor the response is sent uncompressed, if the client allows that.
			if err := account.Grow(compressorBytes); err != nil && c.accepted.only {
				return nil, func() {}, err
			} else if err != nil {
				e = encodingNone
			}
		}
		s.writeHeaders(g, rep, e)
		g.Writer.WriteHeader(rep.Status)
		to, release := s.packer.compressor(e, g.Writer)
		return to, release, nil
	}, release: func() {}}
	defer func() { w.release() }()
	start := time.Now()
	trace.Of(g.Request.Context()).StartResponse(start)
	err := rep.Stream(w)
	if err == nil {
		err = w.finish()
	}
	switch {
	case err == nil && w.to == nil:
		s.writeBody(g, c, &Reply{Status: rep.Status, Body: [][]byte{w.held.Bytes()}, ContentType: rep.ContentType, ETag: rep.ETag, Index: rep.Index})
	case err != nil:
		if w.failed {
			s.logWriteError(g.Request.Context(), start, err)
		} else if w.to != nil {
			s.logAborted(g.Request.Context(), err)
		}
		middleware.Fail(g, err)
	}
}

func (s *server) logAborted(ctx context.Context, err error) {
	s.opts.Logger.WarnContext(ctx, "response aborted after a part of it was sent",
		"request_id", cluster.RequestID(ctx), "error", err)
}

// streamWriter buffers the start of a body and sends everything once the buffer is
// full.
type streamWriter struct {
	held    bytes.Buffer
	begin   func() (to compressor, release func(), err error)
	to      compressor
	release func()
	failed  bool // writing to the client failed
}

// Write implements io.Writer.
func (w *streamWriter) Write(p []byte) (int, error) {
	n, _ := w.held.Write(p) // never returns an error
	if w.held.Len() < streamBuffer {
		return n, nil
	}
	return n, w.flush()
}

func (w *streamWriter) flush() (err error) {
	if w.to == nil {
		if w.to, w.release, err = w.begin(); err != nil {
			return err
		}
	}
	_, err = w.to.Write(w.held.Bytes())
	w.failed = err != nil
	w.held.Reset()
	return err
}

// finish sends the rest of the buffer and ends the body. It does nothing if no part of the response has been sent yet.
func (w *streamWriter) finish() error {
	if w.to == nil {
		return nil
	}
	if err := w.flush(); err != nil {
		return err
	}
	err := w.to.Close()
	w.failed = err != nil
	return err
}
