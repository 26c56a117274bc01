package listener

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
)

// errorLog writes the lines of net/http to the node's log. A TCP health check of a TLS port connects and closes, which net/http
// reports as a failed handshake. Those lines get the debug level.
type errorLog struct{ server *Server }

// Write implements io.Writer. Each call has one line.
func (l errorLog) Write(p []byte) (int, error) {
	line := strings.TrimSuffix(string(p), "\n")
	level := slog.LevelInfo
	if l.namesHealthCheck(line) {
		level = slog.LevelDebug
	}
	l.server.opts.Logger.Log(context.Background(), level, line)
	return len(p), nil
}

// namesHealthCheck reports whether a line has the address of a connection that the client closed before its first byte.
// The address is the only link between an error of net/http and its connection.
func (l errorLog) namesHealthCheck(line string) bool {
	for key := range l.server.fresh.Range {
		conn := underlying(key.(net.Conn))
		if conn.closedEmpty.Load() && strings.Contains(line, " "+conn.RemoteAddr().String()+":") {
			return true
		}
	}
	return false
}

// underlying returns the connection below TLS.
func underlying(c net.Conn) *limitedConn {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return c.(*limitedConn)
}

// Read implements net.Conn, and sets closedEmpty.
func (c *limitedConn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	if n > 0 {
		c.received.Store(true)
	}
	closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	if closed && !c.received.Load() {
		c.closedEmpty.Store(true)
	}
	return n, err
}
