package listener

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
)

// JoinWrites calls the function write, buffers its output, and passes the output to the operating system in one piece. The caller must
// limit the output's size.
//
// Without JoinWrites, net/http would send the first 4 KiB early. If the node were killed just after that, the load balancer would have half
// a response, and could no longer retry the request. HTTP/2 responses are not buffered, because they share a connection.
func JoinWrites(w http.ResponseWriter, r *http.Request, write func() error) (err error) {
	c, ok := r.Context().Value(connKey{}).(*joiningConn)
	if !ok || r.ProtoMajor != 1 {
		return write()
	}
	c.hold()
	defer func() { err = errors.Join(err, c.send()) }()
	if err := write(); err != nil {
		return err
	}
	return http.NewResponseController(w).Flush()
}

type connKey struct{}

// withConn lets JoinWrites find the connection of a request.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, &underlying(c).joiningConn)
}

var joinBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// joiningConn collects the writes between hold and send.
type joiningConn struct {
	*net.TCPConn

	mu   sync.Mutex // TLS also writes while it reads or closes
	held *bytes.Buffer
}

// Write implements net.Conn.
func (c *joiningConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.held != nil {
		return c.held.Write(p)
	}
	return c.TCPConn.Write(p)
}

func (c *joiningConn) hold() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held = joinBuffers.Get().(*bytes.Buffer)
	c.held.Reset()
}

// send writes the collected output, and closes the connection if the write fails. Otherwise the HTTP server, which considers the
// response sent, would append the next response to a partial one.
func (c *joiningConn) send() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, err := c.TCPConn.Write(c.held.Bytes())
	joinBuffers.Put(c.held)
	c.held = nil
	if err != nil {
		return errors.Join(err, c.Close())
	}
	return nil
}
