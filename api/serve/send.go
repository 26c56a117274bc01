package serve

import (
	"bufio"
	"io"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/listener"
)

// A body between minJoined and maxJoined bytes long is copied, so that it can be sent with its headers in one system
// call. Smaller bodies are already buffered by net/http, and larger ones seldom fit into the socket buffer.
const minJoined, maxJoined = 2 << 10, 128 << 10

// send writes a body of size bytes. It copies a medium-sized body into one buffer, to save system calls. If there is no memory for that copy,
// send writes the body piece by piece.
func (s *server) send(g *gin.Context, c *Call, body [][]byte, size int) error {
	write := func() error { return writePieces(g.Writer, body) }
	if size < minJoined || size > maxJoined {
		return write()
	}
	if size >= minHeldResponse {
		account := s.shares.memory.Open(c.owner())
		defer account.Close()
		if account.Grow(int64(size)) != nil {
			return write()
		}
	}
	return listener.JoinWrites(g.Writer, g.Request, write)
}

// writePieces joins many small pieces, such as those of a compressed document, because each write can be a system call.
func writePieces(w io.Writer, body [][]byte) error {
	flush := func() error { return nil }
	if len(body) > 16 {
		joined := bufio.NewWriterSize(w, 32<<10)
		w, flush = joined, joined.Flush
	}
	for _, piece := range body {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return flush()
}
