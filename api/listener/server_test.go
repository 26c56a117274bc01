package listener

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func newServer(t *testing.T, address string, returning bool) *Server {
	t.Helper()
	s, err := New(t.Context(), Options{
		Address: address, Returning: returning, NodeID: "n1", Logger: slog.New(slog.DiscardHandler),
		Limits: Limits{Connections: 10, Refused: func(string) {}},
		Failed: func(err error) { t.Errorf("failed: %v", err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// A restarted node refuses connections until it is ready, and then serves normally.
func TestReturningNodeRefusesConnections(t *testing.T) {
	t.Parallel()
	address := port.Address(t)
	s := newServer(t, address, true)
	if s.Addr() != address {
		t.Errorf("its address is %s, not %s", s.Addr(), address)
	}
	for range 3 {
		if _, err := net.DialTimeout("tcp", address, time.Minute); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("a connection before the node is ready: %v", err)
		}
	}
	s.Handle(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "hello") }))
	asked := 0
	ready := func() error {
		if asked++; asked < 3 {
			return errors.New("not yet")
		}
		return nil
	}
	for range 2 {
		if err := s.AwaitReady(t.Context(), ready, time.Now); err != nil {
			t.Fatal(err)
		}
	}
	if asked != 3 {
		t.Errorf("asked %d times whether it is ready", asked)
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for range 3 {
		res, err := client.Get(s.URL())
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(res.Body)
		if err := errors.Join(err, res.Body.Close()); err != nil || string(body) != "hello" {
			t.Errorf("%q, %v", body, err)
		}
	}
}

// A new node accepts connections at once, and so does a restarted node that listens on port 0.
func TestNodeAcceptsConnectionsAtOnce(t *testing.T) {
	t.Parallel()
	for _, s := range []*Server{newServer(t, "127.0.0.1:0", true), newServer(t, port.Address(t), false)} {
		conn, err := net.Dial("tcp", s.Addr())
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
	}
}

// A node whose startup makes no progress accepts connections, although it is not ready.
func TestNodeWithoutProgressAcceptsConnections(t *testing.T) {
	t.Parallel()
	s := newServer(t, port.Address(t), true)
	never := errors.New("no leader")
	if err := s.AwaitReady(t.Context(), func() error { return never }, func() time.Time { return time.Time{} }); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", s.Addr())
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

func TestServerThatNeverAccepts(t *testing.T) {
	t.Parallel()
	closed := newServer(t, port.Address(t), true)
	for range 2 {
		if err := closed.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := closed.AwaitReady(t.Context(), func() error { return nil }, time.Now); err != nil {
		t.Errorf("after Close: %v", err)
	}
	if _, err := net.Dial("tcp", closed.Addr()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a connection after Close: %v", err)
	}

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := newServer(t, port.Address(t), true).AwaitReady(cancelled, func() error { return errors.New("not yet") }, time.Now); err != nil {
		t.Errorf("asked to stop before it was ready: %v", err)
	}

	// Another process has taken the port, either before the node starts or later.
	taken := newServer(t, port.Address(t), true)
	other, err := net.Listen("tcp", taken.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := taken.AwaitReady(t.Context(), func() error { return nil }, time.Now); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("accepts beside another program: %v", err)
	}
	if _, err := New(t.Context(), Options{Address: taken.Addr(), Returning: true, Logger: slog.New(slog.DiscardHandler)}); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("started beside another program: %v", err)
	}
}

func TestShutdownServesAcceptedConnections(t *testing.T) {
	t.Parallel()
	s := newServer(t, port.Address(t), false)
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", s.Addr())
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	expectResponse := func(conn net.Conn) {
		defer conn.Close()
		fmt.Fprint(conn, "GET /health HTTP/1.0\r\n\r\n")
		if response, err := io.ReadAll(conn); !strings.Contains(string(response), "200 OK") {
			t.Errorf("got %q, %v", response, err)
		}
	}
	early := dial()
	expectResponse(dial()) // connections are accepted in order
	stopped := make(chan error, 1)
	go func() { stopped <- s.Shutdown(t.Context()) }()
	await.True(t, "the port to close", func() bool {
		conn, err := net.Dial("tcp", s.Addr())
		if err == nil {
			conn.Close()
		}
		return err != nil
	})
	expectResponse(early)
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
