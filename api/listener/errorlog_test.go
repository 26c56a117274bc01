package listener

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

func newTLSServer(t *testing.T, log *output.Buffer) *Server {
	t.Helper()
	dir := t.TempDir()
	if _, err := certs.MakeCA(certs.CAOptions{Dir: dir, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	ca, err := certs.OpenCA(dir, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Issue(certs.NodeOptions{Dir: dir, ID: "n1", Hosts: []string{"localhost"}, Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(t.Context(), Options{
		Address: "127.0.0.1:0", NodeID: "n1", Logger: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		TLS:    &TLS{Files: tlsfiles.Files{Cert: files.Certificate, Key: files.Key}, MinVersion: tls.VersionTLS12},
		Limits: Limits{Connections: 1000, Refused: func(string) {}},
		Failed: func(err error) { t.Errorf("failed: %v", err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestTCPChecksAreLoggedAtDebugLevel(t *testing.T) {
	t.Parallel()
	const connections = 200
	for name, test := range map[string]struct {
		beforeClose func(*net.TCPConn) error
		level       string
	}{
		"close": {func(*net.TCPConn) error { return nil }, "level=DEBUG"},
		"reset": {func(c *net.TCPConn) error { return c.SetLinger(0) }, "level=DEBUG"},
		"one byte": {func(c *net.TCPConn) error {
			_, err := c.Write([]byte{22})
			return err
		}, "level=INFO"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var log output.Buffer
			s := newTLSServer(t, &log)
			for range connections {
				conn, err := net.Dial("tcp", s.Addr())
				if err != nil {
					t.Fatal(err)
				}
				if err := errors.Join(test.beforeClose(conn.(*net.TCPConn)), conn.Close()); err != nil {
					t.Fatal(err)
				}
			}
			await.True(t, "a line for each connection", func() bool { return strings.Count(log.String(), "handshake") == connections })
			if got := strings.Count(log.String(), test.level); got != connections {
				t.Errorf("%d of %d lines have %s:\n%s", got, connections, test.level, log.String())
			}
		})
	}
}
